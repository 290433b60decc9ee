package worker

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// begin gives an order, and returns its operation without running it.
func (n *node) begin(task string) (submitted api.Order) {
	n.n++
	o := op(n.n, task, 0)
	o.Type, o.Meta = "Dummy", map[string]string{"promoted_max": "1"}
	for _, x := range n.w.order(o) {
		if s, ok := x.(Submit); ok {
			submitted = s.Order
		} else {
			n.act([]Output{x})
		}
	}
	return submitted
}

func (n *node) end(o api.Order, status lrm.Status, rc lrm.RC) {
	n.act(n.w.Result(Result{Order: o, CallID: n.n, Status: status, RC: rc}))
}

func (n *node) refresh() { n.act(n.w.order(api.Order{Kind: api.OrderDelete, Rsc: "d1"})) }

func TestProbe_IsEvidenceOnlyAfterCompletedOperations(t *testing.T) {
	type step func(*node)
	ends := func(task string, status lrm.Status, rc lrm.RC) step {
		return func(n *node) { n.end(n.begin(task), status, rc) }
	}
	crashes := func(task string) step { return func(n *node) { n.begin(task); n.restart() } }
	start, stop := ends("start", lrm.Done, lrm.RCOK), ends("stop", lrm.Done, lrm.RCOK)
	stopFails, stopTimesOut := ends("stop", lrm.Done, lrm.RCError), ends("stop", lrm.Timeout, lrm.RCError)
	findsNothing, findsIt := ends("monitor", lrm.Done, lrm.RCNotRunning), ends("monitor", lrm.Done, lrm.RCOK)
	restart, refresh := (*node).restart, (*node).refresh
	neverRan := func(n *node) { ends("start", lrm.Done, lrm.RCError)(n); stopFails(n); refresh(n); findsNothing(n) }
	const running, stopped, failed, missing = lrm.RCOK, lrm.RCNotRunning, lrm.RCError, lrm.RCNotInstalled
	for name, c := range map[string]struct {
		steps        []step
		answer, want lrm.RC
	}{
		"restart while it runs":    {[]step{start, restart}, running, running},
		"it dies during a restart": {[]step{start, restart}, stopped, stopped},
		"interrupted start":        {[]step{crashes("start")}, stopped, failed},
		"half-started":             {[]step{crashes("start")}, running, failed},
		"half-started, cleaned up": {[]step{crashes("start"), findsIt, refresh, findsIt, restart}, running, running},
		"interrupted promotion":    {[]step{start, crashes("promote")}, lrm.RCPromoted, lrm.RCFailedPromoted},
		"half-promoted, refreshed": {[]step{start, crashes("promote"), findsIt, refresh}, running, failed},
		"interrupted stop":         {[]step{start, crashes("stop")}, stopped, failed},
		"and a refresh":            {[]step{start, crashes("stop"), findsNothing, refresh}, stopped, failed},
		"and another restart":      {[]step{start, crashes("stop"), findsNothing, restart}, stopped, failed},
		"and a completed stop":     {[]step{start, crashes("stop"), findsNothing, stop, restart}, stopped, stopped},
		"stop timeout, refresh":    {[]step{start, stopTimesOut, refresh}, stopped, failed},
		"failed stop, restart":     {[]step{start, stopFails, restart}, stopped, failed},
		"failed stop, cleanup":     {[]step{start, stopFails, refresh, restart}, stopped, stopped},
		"start and stop fail":      {[]step{neverRan, refresh}, stopped, failed},
		"the next stop succeeds":   {[]step{neverRan, stop, refresh}, stopped, stopped},
		"the next stop fails too":  {[]step{neverRan, stopFails, refresh}, stopped, stopped},
		"refused start":            {[]step{ends("start", lrm.Done, missing), restart}, missing, missing},
		"agent removed":            {[]step{start, refresh}, missing, failed},
		"agent removed after stop": {[]step{start, stop, refresh}, missing, missing},
		"agent never installed":    {nil, missing, missing},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t)
			for _, do := range c.steps {
				do(n)
			}
			n.end(n.begin("monitor"), lrm.Done, c.answer)
			got := lrm.ParseOp(n.w.hist.Element("d1").Find("lrm_rsc_op", "d1_last_0"))
			if got.RC != c.want || (got.Origin == lrm.OriginInconclusive) != (c.want != c.answer) {
				t.Errorf("recorded %q from %s (%s), want %q", got.RC, got.Origin, got.ExitReason, c.want)
			}
		})
	}
}

func TestDelete_WaitsForTheStart(t *testing.T) {
	n := newNode(t)
	start := n.begin("start")
	if n.refresh(); !slices.Contains(n.w.hist.Known(), "d1") {
		t.Fatal("the history was deleted during the start")
	}
	n.end(start, lrm.Done, lrm.RCOK)
	if known, kept := n.w.hist.Known(), n.kept["d1"]; len(known) > 0 || kept.Resource == "" || kept.Unfinished != "" {
		t.Errorf("after the start, the history has %v and the record is %+v", known, kept)
	}
}

func TestOrders_AReplacedMonitorIsReportedAsCancelled(t *testing.T) {
	n, old := newNode(t), op(1, "monitor", 1000)
	give(t, n.w, old)
	give(t, n.w, op(2, "monitor", 1000))
	if !slices.ContainsFunc(n.w.Unsent().Updates,
		func(u api.NodeUpdate) bool { return u.Event != nil && u.Event.Key == old.Key && u.Event.Cancelled }) {
		t.Error("the DC still waits for the first monitor")
	}
}
