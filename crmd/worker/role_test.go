package worker

import (
	"strconv"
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

// The scheduler compares the digest of the last record with the configuration, to find what it has to restart.
func TestPromotion_KeepsTheDigestOfTheStart(t *testing.T) {
	w := enlisted(t)
	var digests []string
	for i, task := range []string{"start", "promote"} {
		o := op(i+1, task, 0)
		o.Params = map[string]string{"port": strconv.Itoa(5432 + i)}
		submitted := give(t, w, o)[0].(Submit).Order
		if submitted.Params["port"] != o.Params["port"] {
			t.Errorf("the %s got %v, want the configured parameters", task, submitted.Params)
		}
		w.Result(Result{Order: submitted, CallID: i + 1, Status: lrm.Done})
		digests = append(digests, lrm.ParseOp(w.hist.Element("d1").Find("lrm_rsc_op", "d1_last_0")).Digest)
	}
	if digests[0] == "" || digests[1] != digests[0] {
		t.Errorf("the start and the promotion have the digests %q", digests)
	}
}
