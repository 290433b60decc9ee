package readme

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite docs/reference/metrics.md")

// metricSources are the files that declare metrics, by the heading of their table.
var metricSources = []struct {
	heading  string
	patterns []string
}{
	{"crmd, port 9664", []string{"crmd/*.go", "crmd/metrics/*.go"}},
	{"corosyncd, port 9665", []string{"corosyncd/*.go"}},
	{"fenced, port 9666", []string{"fenced/*.go"}},
	{"Every daemon", []string{"internal/scrape/*.go"}},
}

var (
	metricCall        = regexp.MustCompile(`\.(Gauge|Counter)\(`)
	metricDeclaration = regexp.MustCompile(`\.(Gauge|Counter)\(\s*"(\w+)",\s*"([^"]*)"\)`)
)

// listMetrics returns a table row for each metric that the files declare.
func listMetrics(t *testing.T, patterns []string) (rows []string) {
	for _, pattern := range patterns {
		files, _ := filepath.Glob(root + pattern) // the patterns are valid
		for _, file := range slices.DeleteFunc(files, func(f string) bool { return strings.HasSuffix(f, "_test.go") }) {
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			found := metricDeclaration.FindAllSubmatch(source, -1)
			if len(found) != len(metricCall.FindAll(source, -1)) {
				t.Errorf("%s: the name and the help text of a metric must be string literals", file)
			}
			for _, m := range found {
				rows = append(rows, fmt.Sprintf("| `%s` | %s | %s |\n", m[2], strings.ToLower(string(m[1])), m[3]))
			}
		}
	}
	if len(rows) == 0 {
		t.Errorf("no metrics in %v", patterns)
	}
	slices.Sort(rows)
	return slices.Compact(rows)
}

func TestMetricsReference_IsUpToDate(t *testing.T) {
	const page, command = "docs/reference/metrics.md", "go test ./tests/readme -run MetricsReference -update"
	text := "<!-- Generated from the daemons' source: " + command + " -->\n# Metrics reference\n\n" +
		"[Monitoring](../monitoring.md#prometheus) shows how to enable the metrics.\n"
	for _, source := range metricSources {
		text += "\n## " + source.heading + "\n| metric | type | meaning |\n|---|---|---|\n" +
			strings.Join(listMetrics(t, source.patterns), "")
	}
	if *update {
		if err := os.WriteFile(root+page, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if have, err := read(page); err != nil || have != text {
		t.Errorf("%s is out of date (%v): %s", page, err, command)
	}
}
