package readme

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// retiredWords have a standard term in CONTRIBUTING.md.
var retiredWords = regexp.MustCompile(`(?i)\b(enlist\w*|couriers?|under way|shoots?|shot|head start|proven|` +
	`management cards?|stands? still|stood still|standstill|starved|goodbyes?|rule for commits|` +
	`takes? back|taken back|neighbours?|anew|for ever|has not got|one after the other)\b`)

// listProse returns the handwritten pages of the manual and the design documents.
func listProse(t *testing.T) []string {
	pages := append(manual(t), "ARCHITECTURE.md")
	for _, pattern := range []string{"*/DESIGN.md", "*/*/DESIGN.md"} {
		found, _ := filepath.Glob(root + pattern) // the patterns are valid
		for _, path := range found {
			pages = append(pages, strings.TrimPrefix(path, root))
		}
	}
	return pages
}

// identifiers are code, quoted output, and the lists of packages in ARCHITECTURE.md.
var identifiers = regexp.MustCompile("`[^`]+`|, (neighbours|starved)\\b")

func TestPages_UseStandardTerms(t *testing.T) {
	const maxLines = 260
	for _, page := range listProse(t) {
		text, err := read(page)
		if err != nil {
			t.Fatal(err)
		}
		prose := identifiers.ReplaceAllString(fenced.ReplaceAllString(text, ""), "")
		if found := retiredWords.FindAllString(prose, -1); found != nil {
			t.Errorf("%s has %q; CONTRIBUTING.md lists the standard terms", page, found)
		}
		if strings.Contains(prose, "\n| | |") {
			t.Errorf("%s has a table without a header", page)
		}
		if lines := strings.Count(text, "\n"); lines > maxLines {
			t.Errorf("%s has %d lines; split it below %d", page, lines, maxLines)
		}
	}
}

func TestPages_AreFoundByTheirTopics(t *testing.T) {
	for term, page := range map[string]string{
		"split brain": "concepts", "fence race": "two-nodes", "WAL": "databases", "rolling upgrade": "upgrade",
		"throttle": "throttle", "volume group": "agents", "stickiness": "resources", "backoff": "timeouts",
	} {
		text, err := read("docs/" + page + ".md")
		if err != nil || !strings.Contains(strings.ToLower(text), strings.ToLower(term)) {
			t.Errorf("docs/%s.md does not mention %q (%v)", page, term, err)
		}
	}
}

// keyNames removes the keys of the cluster file and the import path that contain a retired word.
var keyNames = strings.NewReplacer(`\fBstarved\fR`, "", "`starved`", "", "`vitals/starved`", "")

// The man pages and references are generated from the help texts and the option tables, so they cover those too.
func TestHelp_UsesStandardTerms(t *testing.T) {
	for _, pattern := range []string{"conf/man/*", "docs/reference/*.md", "conf/*.toml", "conf/prometheus/*.yml"} {
		paths, _ := filepath.Glob(root + pattern) // the patterns are valid
		if len(paths) == 0 {
			t.Errorf("no file matches %s", pattern)
		}
		for _, path := range paths {
			name := strings.TrimPrefix(path, root)
			text, err := read(name)
			if err != nil {
				t.Fatal(err)
			}
			unwrapped := strings.Join(strings.Fields(keyNames.Replace(text)), " ")
			if found := retiredWords.FindAllString(unwrapped, -1); found != nil {
				t.Errorf("%s has %q; CONTRIBUTING.md lists the standard terms", name, found)
			}
		}
	}
}
