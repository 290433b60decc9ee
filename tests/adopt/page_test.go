package adopt

import (
	"os"
	"regexp"
	"testing"
)

// typed finds the lines of a page that are typed on a node.
var typed = regexp.MustCompile(`(?m)^(n[1-3])# (.*)$`)

// An administrator who follows the page comes to Holdfast and back, and no service notices it. After each change a
// node reboots into the right stack.
func TestPage_EveryStepWorks(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/adopt.md")
	if err != nil {
		t.Fatal(err)
	}
	steps := typed.FindAllStringSubmatch(string(page), -1)
	if len(steps) < 4 {
		t.Fatalf("the page has %d steps", len(steps))
	}
	x := start(t, 3, withDefaultSBD(t))
	for _, step := range steps {
		x.undisturbed(step[1], "sh", "-c", step[2])
		for command, w := range map[string]way{"hcs cluster adopt --yes": there, "hcs cluster return --yes": back} {
			if step[2] == command {
				x.checkHosts(w)
				if w.name == there.name {
					x.checkRestartWithSBD()
				}
				x.rebootAndCheck(w, x.appNode())
			}
		}
	}
	x.charge("Pacemaker")
}
