package worker

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

func TestBlock_OutlastsARestartUntilItEnds(t *testing.T) {
	monitor := func(n *node, onFail string) {
		n.run("monitor", "Dummy", "", func(o *api.Order) {
			o.Key, o.Interval, o.Meta["on_fail"] = op(n.n, "monitor", 10000).Key, 10000, onFail
		})
	}
	order := func(kind string) func(*node) {
		return func(n *node) { n.act(n.w.order(api.Order{Kind: kind, Rsc: "d1"})) }
	}
	for name, c := range map[string]struct {
		onFail    string
		then      func(*node)
		isBlocked bool
	}{
		"nothing":          {"block", func(*node) {}, true},
		"upper case":       {"Block", func(*node) {}, true},
		"another policy":   {"restart", func(*node) {}, false},
		"a cleanup":        {"block", order(api.OrderDelete), false},
		"a cleared record": {"block", order(api.OrderClearFail), false},
		"a clean shutdown": {"block", order(api.OrderShutdown), false},
		"a restart by the cluster": {"block", func(n *node) {
			n.run("stop", "Dummy", "")
			n.run("start", "Dummy", "")
		}, false},
		"the monitor succeeds again": {"block", func(n *node) {
			clear(n.refuses)
			monitor(n, "block")
		}, false},
	} {
		for _, isRestored := range []bool{false, true} {
			n := newNode(t)
			n.run("start", "Dummy", "")
			n.refuses["monitor"] = lrm.RCError
			if monitor(n, c.onFail); isRestored {
				n.restart()
			}
			c.then(n)
			n.restart()
			failure := lrm.ParseOp(n.w.hist.Element("d1").Find("lrm_rsc_op", "d1_last_failure_0"))
			if got := failure.Key == "d1_monitor_10000" && failure.RC == lrm.RCError; got != c.isBlocked {
				t.Errorf("%s, restored before: %t: the failure is %+v", name, isRestored, failure)
			}
		}
	}
}
