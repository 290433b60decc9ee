package readme

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/hcs"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/tools"
)

// listPages returns the pages of docs/ and docs/reference/, and the README first.
func listPages(t *testing.T) []string {
	t.Helper()
	pages := []string{"README.md"}
	for _, pattern := range []string{"docs/*.md", "docs/reference/*.md"} {
		found, err := filepath.Glob(root + pattern)
		if err != nil || len(found) == 0 {
			t.Fatalf("no page matches %s: %v", pattern, err)
		}
		for _, path := range found {
			pages = append(pages, strings.TrimPrefix(path, root))
		}
	}
	return pages
}

// manual is the README and every page under docs/ that is written by hand.
func manual(t *testing.T) []string {
	t.Helper()
	return slices.DeleteFunc(listPages(t), func(page string) bool {
		return strings.HasPrefix(mustRead(t, page), "<!-- Generated")
	})
}

func mustRead(t *testing.T, page string) string {
	t.Helper()
	text, err := read(page)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// known tells why hcs would refuse the words of a command line, "" if it would not.
func known(line string) string {
	args := strings.Fields(line)
	if i := slices.Index(args, "COMMAND"); i >= 0 { // any command
		args = args[:i]
	}
	root := hcs.Root(&session.Session{In: strings.NewReader(""), Out: io.Discard, Err: io.Discard, Getenv: os.Getenv, Now: time.Now})
	var cmd *cobra.Command
	cmd, rest, err := root.Find(verb.Shield(args))
	if err == nil {
		cmd.InitDefaultVersionFlag()
		err = cmd.ParseFlags(rest)
	}
	if err == nil && cmd.HasSubCommands() && cmd.Use == cmd.Name() { // else it takes arguments of its own
		err = verb.Unknown(cmd, cmd.Flags().Args())
	}
	if err != nil && !errors.Is(err, pflag.ErrHelp) {
		return err.Error()
	}
	return ""
}

// others are programs that pages name and that are not ours.
var others = []string{"systemctl", "pcs", "apt", "runuser", "mv"}

// TestPages_KnowTheirCommands checks what no lab runs: commands for hardware, and those within sentences.
func TestPages_KnowTheirCommands(t *testing.T) {
	checked := 0
	check := func(where, line string) {
		line = strings.TrimSpace(strings.ReplaceAll(line, "…", ""))
		words := strings.Fields(line)
		if len(words) == 0 || words[0] != "hcs" {
			return
		}
		checked++
		if why := known(strings.Join(words[1:], " ")); why != "" {
			t.Errorf("%s: %s: %s", where, line, why)
		}
	}
	for _, page := range manual(t) {
		text, err := read(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, span := range spans(text) {
			check(page, span)
		}
		list, err := blocks(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range list {
			switch b.info {
			case "console", "", "mermaid", "sql":
			case "haproxy", "ini": // tests/databases runs them
			case "toml":
				if _, err := clusterfile.Parse(b.at(0), []byte(preface+strings.Join(b.lines, "\n"))); err != nil {
					t.Errorf("%s: %v", b.at(0), err)
				}
			case "console hardware":
				for _, s := range b.listSteps() {
					_, command, ok := strings.Cut(s.line, "# ")
					if first, _, _ := strings.Cut(command, " "); !ok || first != "hcs" && !slices.Contains(others, first) && tools.Links()[first] == "" {
						t.Errorf("%s: %s: this is not a command of a machine that is known", s.at, s.line)
					}
					check(s.at, command)
				}
			default:
				t.Errorf("%s: a block of kind %q is not checked by anything", b.at(-1), b.info)
			}
		}
	}
	if checked < 50 {
		t.Errorf("only %d commands were found", checked)
	}
}

var ofHCS = regexp.MustCompile(`^(?:\s*|Exec\w+=/usr/sbin/)hcs ([^|&;\n]*)`)

// TestInstalledFiles_KnowTheirCommands checks the commands of the units and of the packages' scripts, which run when nobody looks.
func TestInstalledFiles_KnowTheirCommands(t *testing.T) {
	checked := 0
	for _, pattern := range []string{"conf/systemd/*", "conf/packages/*"} {
		files, _ := filepath.Glob(root + pattern) // the patterns are valid
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for line := range strings.Lines(string(text)) {
				if found := ofHCS.FindStringSubmatch(line); found != nil {
					checked++
					if why := known(found[1]); why != "" {
						t.Errorf("%s: hcs %s: %s", file, found[1], why)
					}
				}
			}
		}
	}
	if checked < 3 {
		t.Errorf("only %d commands were found", checked)
	}
}

// preface makes a cluster file of a part of one.
const preface = "[cluster]\nname = \"shop\"\n\n[[node]]\nname = \"n1\"\nid = 1\nlinks = [\"10.0.0.1\"]\n\n"

// TestPages_AreListedInTheIndex finds a page that nobody would find.
func TestPages_AreListedInTheIndex(t *testing.T) {
	const index = "docs/README.md"
	if !strings.Contains(mustRead(t, "README.md"), "("+index+")") {
		t.Errorf("README.md has no link to %s", index)
	}
	text := mustRead(t, index)
	for _, page := range listPages(t)[1:] {
		if page != index && !strings.Contains(text, "("+strings.TrimPrefix(page, "docs/")+")") {
			t.Errorf("%s has no link to %s", index, page)
		}
	}
}

func TestAlertRules_LinkToTheirRunbookEntries(t *testing.T) {
	entries := anchors(mustRead(t, "docs/runbook.md"))
	rules := strings.Split(mustRead(t, "conf/prometheus/holdfast.rules.yml"), "- alert: ")[1:]
	if len(rules) == 0 {
		t.Fatal("no alert rules were found")
	}
	for _, rule := range rules {
		name, _, _ := strings.Cut(rule, "\n")
		anchor := strings.ToLower(name)
		if !slices.Contains(entries, anchor) {
			t.Errorf("docs/runbook.md has no entry for %s", name)
		}
		if !regexp.MustCompile(`(?m)runbook_url: \S+/docs/runbook\.md#` + anchor + `$`).MatchString(rule) {
			t.Errorf("%s has no runbook_url that leads to its entry", name)
		}
	}
}

var (
	link    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading = regexp.MustCompile(`(?m)^#+ (.*)$`)
	dropped = regexp.MustCompile(`[^\p{L}\p{N}\- _]`)
)

// anchors are the names that headings of a page get, as GitHub makes them.
func anchors(text string) []string {
	var out []string
	for _, m := range heading.FindAllStringSubmatch(fenced.ReplaceAllString(text, ""), -1) {
		out = append(out, strings.ReplaceAll(dropped.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	return out
}

// TestLinks_LeadSomewhere follows every link between files of the repository.
func TestLinks_LeadSomewhere(t *testing.T) {
	followed := 0
	err := filepath.WalkDir(root, func(path string, d os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && path != root && (strings.HasPrefix(d.Name(), ".") || d.Name() == "bin" || d.Name() == "testdata") {
			return filepath.SkipDir
		}
		if filepath.Ext(path) != ".md" {
			return nil
		}
		raw, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		for _, m := range link.FindAllStringSubmatch(fenced.ReplaceAllString(string(raw), ""), -1) {
			file, anchor, _ := strings.Cut(m[1], "#")
			if strings.Contains(file, "://") {
				continue
			}
			followed++
			to := path
			if file != "" {
				to = filepath.Join(filepath.Dir(path), file)
			}
			if _, err := os.Stat(to); err != nil {
				t.Errorf("%s: %s leads nowhere", path, m[1])
				continue
			}
			if anchor == "" {
				continue
			}
			target, err := os.ReadFile(to)
			if err != nil {
				return err
			}
			if !slices.Contains(anchors(string(target)), anchor) {
				t.Errorf("%s: %s has no heading %q", path, to, anchor)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if followed < 20 {
		t.Errorf("only %d links were found", followed)
	}
}

// TestCONTRIBUTING_NamesFilesThatExist keeps the recipes true when packages move.
func TestCONTRIBUTING_NamesFilesThatExist(t *testing.T) {
	text, err := read("CONTRIBUTING.md")
	if err != nil {
		t.Fatal(err)
	}
	seen := 0
	for _, span := range spans(text) {
		first, _, isPath := strings.Cut(span, "/")
		if !isPath || strings.ContainsAny(span, " .") && !strings.HasSuffix(span, ".go") && !strings.HasSuffix(span, ".md") || first == "testing" || strings.Contains(span, "NOUN") {
			continue
		}
		seen++
		if _, err := os.Stat(root + span); err != nil {
			t.Errorf("CONTRIBUTING.md names %s, which is not there", span)
		}
	}
	if seen < 20 {
		t.Errorf("only %d paths were found", seen)
	}
}
