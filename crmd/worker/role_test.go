package worker

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/lrm"
)

func TestFailedProbe_KeepsTheLastKnownRole(t *testing.T) {
	for steps, want := range map[string]bool{
		"start refresh":                      false,
		"start promote refresh":              true,
		"start promote restart":              true,
		"start promote reload restart":       true,
		"start promoting restart":            true,
		"start promote demoting restart":     true,
		"found-promoted restart":             true,
		"start promote demote restart":       false,
		"start promote stop refresh":         false,
		"start promote stop start restart":   false,
		"start promote refresh monitor":      false,
		"start promote stop monitor restart": false,
	} {
		for _, status := range []lrm.Status{lrm.Done, lrm.Timeout} {
			n := newNode(t)
			for step := range strings.FieldsSeq(steps) {
				switch step {
				case "refresh":
					n.refresh()
				case "restart":
					n.restart()
				case "promoting":
					n.begin("promote")
				case "demoting":
					n.begin("demote")
				case "found-promoted":
					n.end(n.begin("monitor"), lrm.Done, lrm.RCPromoted)
				default:
					n.end(n.begin(step), lrm.Done, lrm.RCOK)
				}
			}
			n.end(n.begin("monitor"), status, lrm.RCError)
			if got := n.w.Promoted("d1"); got != want {
				t.Errorf("after %q and a probe with status %v: promoted is %t", steps, status, got)
			}
		}
	}
}
