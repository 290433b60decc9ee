package worker

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

func TestStop_DisownedByOurOwnAgentIsNoReasonToFence(t *testing.T) {
	for provider, want := range map[string]bool{"holdfast": true, "heartbeat": false} {
		n := newNode(t)
		from := func(o *api.Order) { o.Provider = provider }
		n.run("start", "script", "wrong", from)
		n.refuses["stop"] = lrm.RCNotConfigured
		n.run("stop", "script", "wrong", from)
		op := lrm.ParseOp(n.w.hist.Element("d1").Find("lrm_rsc_op", "d1_last_0"))
		if got := op.Origin == lrm.OriginNeverRan; got != want {
			t.Errorf("provider %s: blocked instead of fenced = %v, want %v", provider, got, want)
		}
		if want {
			if got := n.run("monitor", "script", "corrected", from); got != "monitor script corrected" {
				t.Errorf("the probe after the correction ran %q", got)
			}
		}
	}
}
