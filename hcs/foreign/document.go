package foreign

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/crmshell"
)

var (
	document = regexp.MustCompile(`<(?:cib|cluster|configuration)[\s>]`)
	tag      = regexp.MustCompile(`<[^<>]*>`)
	// continued is a backslash with which somebody has broken a tag into lines.
	continued = regexp.MustCompile(`(?m)\\[ \t]*$`)
	comment   = regexp.MustCompile(`(?s)<!--.*?-->`)
	// omission stands for lines that were not published.
	omission = regexp.MustCompile(`(?m)^[ \t]*\[?(?:\.{3,}|…)\]?[ \t]*$`)
	sections = regexp.MustCompile(`(?m)^[ \t]*(?:totem|nodelist)\s*\{`)
	// typed is what editors and web pages make of the quotes and spaces of a tag.
	typed = strings.NewReplacer("“", `"`, "”", `"`, "„", `"`, "″", `"`, "\u00a0", " ")
)

// split takes the XML out of the text in which somebody has published it. Both parts keep their lines. xml is empty when there is none.
func split(text string) (xml, rest string) {
	if strings.HasPrefix(strings.TrimSpace(text), "<") && !strings.HasPrefix(strings.TrimSpace(text), "<http") {
		if _, err := cibxml.Parse(text); err == nil {
			return text, ""
		}
	}
	at := document.FindStringIndex(text)
	if at == nil {
		return "", text
	}
	name, end := strings.TrimRight(text[at[0]+1:at[1]], "> \t\r\n"), len(text)
	if i := strings.LastIndex(text, "</"+name+">"); i > at[0] {
		end = i + len("</"+name+">")
	}
	return blank(text[:at[0]]) + text[at[0]:end], text[:at[0]] + blank(text[at[0]:end]) + text[end:]
}

// blank keeps only the ends of lines.
func blank(text string) string { return strings.Repeat("\n", strings.Count(text, "\n")) }

// cut is the line of a configuration at which somebody has left a part out, 0 when there is none.
func cut(text string) int {
	text, _, _ = strings.Cut(text, "</configuration>")
	// Skip the slow expressions if there is no ellipsis, not even one that a comment splits.
	if !strings.Contains(text, "..") && !strings.Contains(text, "…") && !strings.Contains(text, ">.") {
		return 0
	}
	text = comment.ReplaceAllStringFunc(text, blank)
	if at := omission.FindStringIndex(text); at != nil {
		return 1 + strings.Count(text[:at[0]], "\n")
	}
	return 0
}

// mended returns XML that can be read, with the lines that it had: in the tags of a web page are other quotes and spaces. Of a CIB
// whose state alone is broken the configuration is left; note says so. What stays broken is returned as it is.
func mended(text string) (whole, note string) {
	_, err := cibxml.Parse(text)
	if err == nil {
		return text, ""
	}
	whole = tag.ReplaceAllStringFunc(text, func(tag string) string { return continued.ReplaceAllString(typed.Replace(tag), "") })
	if _, again := cibxml.Parse(whole); again == nil {
		return whole, ""
	}
	const end = "</configuration>"
	conf, _, ended := strings.Cut(whole, end)
	if _, again := cibxml.Parse(conf + end + "</cib>"); ended && again == nil {
		return conf + end + "</cib>", "The status section is invalid, and was ignored: " + err.Error() + "."
	}
	return text, ""
}

// objects makes a CIB of what a text has for crmsh: all of it, or what somebody has published with other lines around it. Then a note
// names those. Without any object all results are nil.
func objects(path, text string) (doc *cibxml.Element, notes []string, err error) {
	if crmshell.Like(text) {
		if doc, err = crmshell.Parse(path, text); err == nil {
			return doc, nil, nil
		}
	}
	part, others := crmshell.Published(text)
	if part == "" {
		return nil, nil, err
	}
	if doc, err = crmshell.Parse(path, part); err != nil {
		return nil, nil, err
	}
	if len(others) > 0 {
		notes = append(notes, fmt.Sprintf("These lines of %s are not configuration, and were ignored: %s.",
			path, ranges(others, part)))
	}
	return doc, notes, nil
}

// ranges writes the numbers of lines as 1-4, 7. Blank lines between two of them in the text do not part them.
func ranges(numbers []int, text string) string {
	lines := strings.Split(text, "\n")
	var list []string
	for i := 0; i < len(numbers); {
		first := numbers[i]
		last := first
		for i++; i < len(numbers) && strings.TrimSpace(strings.Join(lines[last:numbers[i]-1], "")) == ""; i++ {
			last = numbers[i]
		}
		if last == first {
			list = append(list, strconv.Itoa(first))
		} else {
			list = append(list, fmt.Sprintf("%d-%d", first, last))
		}
	}
	return strings.Join(list, ", ")
}
