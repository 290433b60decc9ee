// These tests run the DC's controller, the scheduler and the nodes' workers in one goroutine, on a simulated clock.
// They check the order of operations. tests/cluster adds membership, raft and the network.
package controller_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/history"
	"github.com/holdfast-ha/holdfast/crmd/planner"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/internal/version"
	"github.com/holdfast-ha/holdfast/vitals/throttle"
)

// simulation is the controller of n1, the scheduler and the workers of three nodes. Time, the network and the agents are
// the test's: nothing runs beside it.
type simulation struct {
	t       rapid.TB
	m       *controller.Machine // of the DC
	dc      string
	view    api.View
	term    uint64
	doc     *cibxml.Element // the configuration
	now     time.Time
	workers map[string]*worker.Worker
	epoch   int
	options string          // nvpairs of the cluster
	active  map[string]bool // "RSC@NODE"
	// promoted are those of them that are; clones may be active on several nodes.
	promoted, clones map[string]bool
	calls            int
	// maintained is the node in maintenance.
	maintained string

	// holds says which orders are still on their way, late are those; lasts says which operations go on running, running are those.
	holds   func(node string, o api.Order) bool
	late    []controller.Send
	lasts   func(o api.Order) bool
	running []submitted
	// refuses is what an agent answers without doing anything; OK lets it do its work. nil is OK.
	refuses func(o api.Order) lrm.RC
	// agent says which parameters can be reloaded.
	agent history.Parameters
	// hung monitors take their time to die when they are cancelled.
	hung  bool
	dying []worker.Cancel
	// thinks: the scheduler takes its time, and plan is what it works on.
	thinks bool
	plan   *controller.Plan
	// skew is how far each node's clock is ahead.
	skew map[string]time.Duration
	// fences are the requests that have no answer yet.
	fences  []api.FenceRequest
	records map[string]*runDirectory // by node
}

type submitted struct {
	node  string
	order api.Order
}

func simulate(t rapid.TB, configuration string) *simulation {
	s := &simulation{t: t, dc: "n1", term: 1, now: time.Unix(1000000, 0), workers: make(map[string]*worker.Worker), active: make(map[string]bool),
		promoted: make(map[string]bool), clones: make(map[string]bool), records: make(map[string]*runDirectory),
		holds: func(string, api.Order) bool { return false }, lasts: func(api.Order) bool { return false }}
	s.m = s.machine()
	v := api.View{Ring: api.RingID{Rep: 1, Seq: 1}, Local: 1, Cluster: "shop", Token: 1000, TokenInterval: 200, Quorum: api.Quorum{Quorate: true}}
	names := []string{"n1", "n2", "n3"}
	for i, n := range names {
		s.bootWorker(n)
		v.Nodes = append(v.Nodes, api.ConfiguredNode{ID: api.NodeID(i + 1), Name: n, Votes: 1})
		v.Members = append(v.Members, api.Member{ID: api.NodeID(i + 1), Name: n, Incarnation: 1, Votes: 1})
	}
	s.configure(configuration)
	s.view = v
	s.leads()
	s.step(controller.ViewChanged{View: v})
	return s
}

func newUUID() string { return fmt.Sprintf("00000000-0000-4000-8000-%012x", rand.Uint64N(1<<48)) }

// machine is a new controller for the node that is the DC.
func (s *simulation) machine() *controller.Machine {
	return controller.New(controller.Config{Node: s.dc, ID: api.NodeID(s.dc[1] - '0'), UUID: newUUID(), Version: version.Number, FeatureSet: cib.FeatureSet,
		Throttle: controller.ThrottleChanged{All: throttle.Default()}, Times: controller.DefaultTimes()})
}

func (s *simulation) leads() {
	s.step(controller.RaftChanged{State: controller.RaftState{Leader: s.dc, Voters: []string{"n1", "n2", "n3"}, Epoch: 1, Term: s.term, Started: true}})
}

func (s *simulation) changeView(members []api.Member, departed ...api.Departed) {
	s.view.Ring.Seq++
	s.view.Members, s.view.Departed = members, departed
	s.thinks = true // so that no action overtakes a join
	s.step(controller.ViewChanged{View: s.view})
	s.thinks = false
	s.decide()
}

// takeOver makes another node the DC. What is under way goes on.
func (s *simulation) takeOver(node string) {
	s.log("%s takes over", node)
	doc, attributes, old := s.m.Document(), s.m.AllAttrs(), s.dc
	s.dc, s.term = node, s.term+1
	s.m = s.machine()
	s.step(controller.ConfigChanged{Doc: s.doc})
	s.step(controller.ViewChanged{View: s.view})
	s.step(controller.Mirrored{DC: old, Status: doc.Child("status"), NumUpdates: cib.VersionOf(doc).NumUpdates})
	s.step(controller.AttrReceived{Entries: attributes})
	s.leads()
}

func (s *simulation) configure(configuration string) {
	s.epoch++
	text := fmt.Sprintf(`<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="%d" num_updates="0" admin_epoch="0"><configuration>`+
		`<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="a" name="have-watchdog" value="false"/>`+
		`<nvpair id="b" name="dc-version" value="%s"/><nvpair id="c" name="cluster-infrastructure" value="corosync"/>`+
		`<nvpair id="d" name="cluster-name" value="shop"/>%s<nvpair id="e" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>`+
		`<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes>%s</configuration></cib>`, s.epoch, version.Number, s.options, configuration)
	text = strings.Replace(text, `uname="`+s.maintained+`"/>`, `uname="`+s.maintained+`"><instance_attributes id="n">`+
		`<nvpair id="n-m" name="maintenance" value="true"/></instance_attributes></node>`, 1)
	doc, err := cibxml.Parse(text)
	if err != nil {
		s.t.Fatal(err)
	}
	s.doc = doc
	s.step(controller.ConfigChanged{Doc: doc})
}

func (s *simulation) log(format string, a ...any) {
	s.t.Logf("%8.3fs  %s", s.now.Sub(time.Unix(1000000, 0)).Seconds(), fmt.Sprintf(format, a...))
}

func (s *simulation) step(in controller.Input) {
	for _, o := range s.m.Step(s.now, in) {
		switch o := o.(type) {
		case controller.Enlist:
			a, err := s.workers[o.Node].Enlist(api.Enlist{DC: s.dc, Generation: o.Generation})
			s.step(controller.EnlistResult{Node: o.Node, Answer: a, Err: err})
		case controller.Send:
			if s.holds(o.Node, o.Order) {
				s.late = append(s.late, o)
			} else {
				s.deliver(o)
			}
		case controller.Plan:
			if s.plan = &o; !s.thinks {
				s.decide()
			}
		case controller.Fence:
			s.fences = append(s.fences, o.Request)
		case controller.Note:
			s.log("%s", o.Text)
		}
	}
}

// decide has the scheduler answer, if it was asked.
func (s *simulation) decide() {
	asked := s.plan
	if s.plan = nil; asked == nil {
		return
	}
	p := planner.Schedule(asked.Doc, s.now)
	if p.Err != nil {
		s.t.Fatal(p.Err)
	}
	s.step(p.Answer(asked.Run))
}

func (s *simulation) deliver(o controller.Send) {
	out, err := s.workers[o.Node].Orders(api.Orders{DC: s.dc, Generation: o.Generation, Orders: []api.Order{o.Order}})
	if err != nil {
		s.t.Fatal(err)
	}
	for _, x := range s.records[o.Node].store(out) {
		switch x := x.(type) {
		case worker.Cancel:
			s.dying = append(s.dying, x)
			if !s.hung {
				s.die(o.Node)
			}
		case worker.Submit:
			op := submitted{o.Node, x.Order}
			busy := slices.ContainsFunc(s.running, func(r submitted) bool { return r.node == op.node && r.order.Rsc == op.order.Rsc })
			if busy || s.lasts(x.Order) {
				s.running = append(s.running, op)
			} else {
				s.finish(op)
			}
		}
	}
	s.report(o.Node)
}

// die ends the monitors of a node that are to be cancelled.
func (s *simulation) die(node string) {
	for _, c := range s.dying {
		s.workers[node].Result(worker.Result{Order: api.Order{Rsc: c.Rsc, Task: c.Task, Interval: c.Interval}, Status: lrm.Cancelled})
	}
	s.dying = nil
	s.report(node)
}

func (s *simulation) finish(op submitted) {
	s.calls++
	key, rc := op.order.Rsc+"@"+op.node, lrm.RCOK
	if s.refuses != nil {
		rc = s.refuses(op.order)
	}
	switch task := op.order.Task; {
	case rc != lrm.RCOK:
	case task == "start":
		s.active[key] = true
		if on := s.where(op.order.Rsc); len(on) > 1 && !s.clones[op.order.Rsc] {
			s.t.Errorf("%s runs on %v at the same time", op.order.Rsc, on)
		}
	case task == "migrate_from":
		s.active[key] = true
		delete(s.active, op.order.Rsc+"@"+op.order.Meta["migrate_source"])
	case task == "stop":
		delete(s.active, key)
		delete(s.promoted, key)
	case task == "promote":
		s.promoted[key] = true
	case task == "demote":
		delete(s.promoted, key)
	case task == "monitor":
		if rc = lrm.RCNotRunning; s.promoted[key] {
			rc = lrm.RCPromoted
		} else if s.active[key] {
			rc = lrm.RCOK
		}
	}
	s.log("%s of %s on %s: %s", op.order.Task, op.order.Rsc, op.node, rc)
	result := worker.Result{Order: op.order, CallID: s.calls, Status: lrm.Done, RC: rc,
		LastChange: s.now.Add(s.skew[op.node]).Unix(), Agent: s.agent}
	for _, again := range s.records[op.node].store(s.workers[op.node].Result(result)) {
		if x, ok := again.(worker.Submit); ok {
			s.finish(submitted{op.node, x.Order})
		}
	}
	s.report(op.node)
}

func (s *simulation) report(node string) {
	up := s.workers[node].Unsent()
	if n := len(up.Updates); n > 0 && s.m.Takes(node, up.Session) {
		s.workers[node].Sent(up.Updates[n-1].Seq)
		s.step(controller.NodeReported{Updates: up})
	}
}

// pass lets time go by, with the controller awake when it wants to be.
func (s *simulation) pass(d time.Duration) {
	until := s.now.Add(d)
	for at := s.m.Deadline(); !at.IsZero() && !at.After(until); at = s.m.Deadline() {
		s.now = at
		s.step(controller.Wake{})
	}
	s.now = until
	s.step(controller.Wake{})
}

func (s *simulation) where(rsc string) []string {
	var out []string
	for k := range s.active {
		if n, ok := strings.CutPrefix(k, rsc+"@"); ok {
			out = append(out, n)
		}
	}
	slices.Sort(out)
	return out
}
