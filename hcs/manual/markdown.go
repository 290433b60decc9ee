package manual

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// generatedNote begins each reference.
const generatedNote = "<!-- Generated from the source of the man pages: go test ./hcs/manual -update -->\n"

// References returns the man pages of hcs and of the cluster file as Markdown, by file name.
func References(root *cobra.Command) map[string]string {
	pages := Pages(root)
	commands := convertPage(pages["hcs.8"], "##")
	var contents []string
	for _, name := range slices.Sorted(maps.Keys(pages)) {
		if noun, ok := strings.CutPrefix(strings.TrimSuffix(name, ".8"), "hcs-"); ok {
			contents = append(contents, "["+noun+"](#hcs-"+noun+")")
			commands += "\n## hcs " + noun + "\n" + convertPage(pages[name], "###")
		}
	}
	return map[string]string{
		"hcs.md":          generatedNote + "# hcs reference\n\n" + strings.Join(contents, " ·\n") + "\n" + commands,
		"cluster-file.md": generatedNote + "# Cluster file reference\n" + convertPage(pages["cluster.toml.5"], "##"),
	}
}

// omittedSections repeat what the reference says elsewhere.
var omittedSections = []string{"NAME", "SYNOPSIS", "OPTIONS OF EVERY COMMAND", "SEE ALSO"}

var (
	fontChange     = regexp.MustCompile(`\\f[BIR]`)
	unescapeRoff   = strings.NewReplacer(`\e`, `\`, `\-`, "-", `\&`, "")
	escapeMarkdown = strings.NewReplacer(`\`, `\\`, "*", `\*`, "<", `\<`, "`", "\\`", "](", `]\(`)
)

// convertPage converts the roff requests that this package writes. level is the marker of its section headings.
func convertPage(page, level string) string {
	var b strings.Builder
	omitted, literal, isTerm := true, false, false
	indent := "" // of the current list item
	for line := range strings.Lines(page) {
		line = strings.TrimSuffix(line, "\n")
		request, argument, _ := strings.Cut(line, " ")
		if request == ".SH" {
			omitted = slices.Contains(omittedSections, argument)
		}
		switch text := removeMarkup(line); {
		case omitted:
		case request == ".SH" && (argument == "DESCRIPTION" || argument == "COMMANDS" && level != "##"):
			indent = ""
			b.WriteString("\n")
		case request == ".SH":
			indent = ""
			b.WriteString("\n" + level + " " + formatHeading(argument) + "\n")
		case request == ".SS":
			indent = ""
			title := strings.ReplaceAll(argument[1:len(argument)-1], `""`, `"`)
			b.WriteString("\n### " + escapeMarkdown.Replace(removeMarkup(title)) + "\n")
		case request == ".TP":
			if indent == "" {
				b.WriteString("\n")
			}
			indent, isTerm = "  ", true
		case request == ".PP":
			indent = ""
			b.WriteString("\n")
		case request == ".nf", request == ".fi":
			literal = request == ".nf"
			b.WriteString("```\n")
		case literal:
			b.WriteString(strings.TrimPrefix(text, "  ") + "\n")
		case isTerm:
			isTerm = false
			b.WriteString("- `" + text + "`:\n")
		default:
			b.WriteString(indent + escapeMarkdown.Replace(text) + "\n")
		}
	}
	return b.String()
}

func removeMarkup(line string) string {
	return unescapeRoff.Replace(fontChange.ReplaceAllString(line, ""))
}

// formatHeading turns EXIT STATUS into Exit status, and sets the name of a TOML section as code.
func formatHeading(title string) string {
	if strings.HasPrefix(title, "[") {
		return "`" + title + "`"
	}
	return title[:1] + strings.ToLower(title[1:])
}
