package scheduler

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/internal/testcorpus"
)

// newerCases lists the cases of Pacemaker 3.0.2 that are checked, by name.
const newerCases = "testdata/pacemaker-3.txt"

var comment = regexp.MustCompile(`(?m)^#.*$`)

// The graph is what counts: the texts stay those of 2.1.5.
func TestCases_AreDecidedAsPacemaker3Does(t *testing.T) {
	testcorpus.Scheduler3.Require(t)
	newer := testcorpus.Scheduler3.Dir()
	for _, name := range strings.Fields(comment.ReplaceAllString(read(t, newerCases), "")) {
		input := filepath.Join(newer, "xml", name+".xml")
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			drawing := filepath.Join(t.TempDir(), "dot")
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(present))
				command(t, []string{"-x", input, "-S", "-D", drawing})
			})
			if d := cmp.Diff(drawn(read(t, newer+"/dot/"+name+".dot")), drawn(read(t, drawing))); d != "" {
				t.Errorf("(-Pacemaker +Holdfast)\n%s", d)
			}
		})
	}
}

// drawn returns the nodes and edges of a drawing.
func drawn(text string) []string {
	var out []string
	for line := range strings.Lines(text) {
		if strings.Contains(line, `"`) {
			out = append(out, strings.Join(strings.Fields(line), " "))
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}
