package controller_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/planner"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// replans is a cluster whose operations take their time, in which something changes at any moment: each change makes a new plan
// beside what still runs.
type replans struct {
	*simulation
	rscs   []*randomResource
	orders []randomOrder
	begun  map[string]bool // keys of the orders that have begun
	load   int
	// told are the instances that were told of an operation beforehand, with the nodes where it was to happen; owed are those of them that have to
	// be told afterwards: "RSC@NODE TASK".
	told map[string]string
	owed map[string]bool
}

type randomResource struct {
	id                string
	clone, promotable bool
	notify            bool
	disabled          bool
	migrates          bool
	avoid             string          // node
	next              *randomResource // second member of its group
	member            bool            // it is that
}

// randomOrder is "FIRST then THEN", with promote instead of start where that is said.
type randomOrder struct {
	first, then       *randomResource
	promote, promotes bool
}

func (r *replans) apply() {
	var rscs, rules strings.Builder
	for _, x := range r.rscs {
		nv := func(name string, value any) string {
			return fmt.Sprintf(`<nvpair id="%s-%s" name="%s" value="%v"/>`, x.id, name, name, value)
		}
		role := map[bool]string{true: "Stopped", false: "Started"}[x.disabled]
		if x.promotable && !x.disabled {
			role = "Promoted"
		}
		meta := nv("target-role", role) + nv("allow-migrate", x.migrates)
		prim := fmt.Sprintf(`<primitive id="%s" class="ocf" provider="pacemaker" type="Stateful"><operations><op id="%s-m" name="monitor" interval="10s"/>`, x.id, x.id)
		if x.promotable {
			prim += fmt.Sprintf(`<op id="%s-p" name="monitor" interval="11s" role="Promoted"/>`, x.id)
		}
		prim += `</operations>%s</primitive>`
		if x.next != nil {
			fmt.Fprintf(&rscs, `<group id="%s-group">`, x.id)
		}
		top := x.id
		if x.clone {
			top += "-clone"
			fmt.Fprintf(&rscs, `<clone id="%s"><meta_attributes id="%s-meta">%s%s%s</meta_attributes>%s</clone>`, top, x.id, meta, nv("promotable", x.promotable), nv("notify", x.notify), fmt.Sprintf(prim, ""))
		} else {
			fmt.Fprintf(&rscs, prim, fmt.Sprintf(`<meta_attributes id="%s-meta">%s</meta_attributes>`, x.id, meta))
		}
		if x.member {
			rscs.WriteString("</group>")
		}
		if x.avoid != "" {
			fmt.Fprintf(&rules, `<rsc_location id="l-%s" rsc="%s" node="%s" score="-INFINITY"/>`, x.id, top, x.avoid)
		}
	}
	name := func(x *randomResource) string { return x.id + map[bool]string{true: "-clone"}[x.clone] }
	action := map[bool]string{true: "promote", false: "start"}
	for i, o := range r.orders {
		if o.first.next == o.then {
			continue // the group says it
		}
		fmt.Fprintf(&rules, `<rsc_order id="o%d" first="%s" first-action="%s" then="%s" then-action="%s"/>`, i, name(o.first), action[o.promote], name(o.then), action[o.promotes])
	}
	r.configure("<resources>" + rscs.String() + "</resources><constraints>" + rules.String() + "</constraints>")
}

// first are the operations that run: of those of a resource on a node the oldest.
func (r *replans) first() []submitted {
	var out []submitted
	seen := make(map[string]bool)
	for _, op := range r.running {
		if key := op.order.Rsc + "@" + op.node; !seen[key] {
			seen[key] = true
			out = append(out, op)
		}
	}
	return out
}

// idle tells whether a resource is disabled, or waits for one that is.
func (r *replans) idle(x *randomResource) bool {
	return x.disabled || slices.ContainsFunc(r.orders, func(o randomOrder) bool { return o.then == x && r.idle(o.first) })
}

// forgets tells whether Pacemaker's scheduler, and ours, lets go of an order: it forgets a promotion when the clone before it is stopped.
func (r *replans) forgets(o randomOrder) bool {
	return o.promote && !o.first.disabled && r.idle(o.first)
}

// check looks at what has begun.
func (r *replans) check() {
	now := r.first()
	last := make(map[string]string) // task that was ordered last, by "RSC@NODE"
	for _, op := range r.running {
		last[op.order.Rsc+"@"+op.node] = op.order.Task
	}
	under := func(rsc, task string) bool { // one that will be taken back at once does not count
		return slices.ContainsFunc(now, func(op submitted) bool {
			return op.order.Rsc == rsc && op.order.Task == task && last[op.order.Rsc+"@"+op.node] == task
		})
	}
	up := func(x *randomResource, promoted bool) bool {
		in := r.active
		if promoted {
			in = r.promoted
		}
		for key := range in {
			if strings.HasPrefix(key, x.id+"@") {
				return true
			}
		}
		return false
	}
	for _, op := range now {
		if r.begun[op.order.Key] {
			continue
		}
		r.begun[op.order.Key] = true
		task, rsc, at := op.order.Task, op.order.Rsc, op.order.Rsc+"@"+op.node
		r.log("%s of %s begins on %s", task, rsc, op.node)
		if task == "start" && r.active[at] {
			r.t.Errorf("%s is started on %s, where it runs", rsc, op.node)
		}
		if task == "promote" {
			for key := range r.promoted {
				if strings.HasPrefix(key, rsc+"@") {
					r.t.Errorf("%s is promoted on %s while it is promoted: %s", rsc, op.node, key)
				}
			}
		}
		for _, o := range r.orders {
			begin := map[bool]string{true: "promote", false: "start"}
			end := map[bool]string{true: "demote", false: "stop"}
			if rsc == o.then.id && task == begin[o.promotes] {
				if !r.forgets(o) && (under(o.first.id, begin[o.promote]) || !up(o.first, o.promote)) {
					r.t.Errorf("%s of %s begins before %s of %s is over", task, rsc, begin[o.promote], o.first.id)
				}
			}
			// The scheduler lets a clone lose some of its instances, as Pacemaker's does. After a migration nothing is left to stop.
			if rsc == o.first.id && task == end[o.promote] && !o.first.clone && r.active[at] && up(o.then, o.promotes) {
				r.t.Errorf("%s of %s begins before %s of %s is over", task, rsc, end[o.promotes], o.then.id)
			}
		}
	}
}

func (r *replans) end(op submitted) {
	r.running = slices.DeleteFunc(r.running, func(x submitted) bool { return x.order.Key == op.order.Key })
	about := " " + op.order.Meta["notify_operation"]
	switch key := op.order.Rsc + "@" + op.node + about; op.order.Meta["notify_type"] {
	case "pre":
		nodes := op.order.Meta["notify_"+op.order.Meta["notify_operation"]+"_uname"]
		if delete(r.told, key); about != " stop" || !slices.Contains(strings.Fields(nodes), op.node) { // who is to stop itself is told nothing more
			r.told[key] = nodes
		}
	case "post":
		delete(r.told, key)
		delete(r.owed, key)
	}
	for key, nodes := range r.told {
		if rsc, _, _ := strings.Cut(key, "@"); rsc == op.order.Rsc && strings.HasSuffix(key, " "+op.order.Task) && slices.Contains(strings.Fields(nodes), op.node) {
			r.owed[key] = true
		}
	}
	if at := op.order.Rsc + "@" + op.node + " "; op.order.Task == "stop" { // nobody is there any more to be told
		maps.DeleteFunc(r.told, func(key, _ string) bool { return strings.HasPrefix(key, at) })
		maps.DeleteFunc(r.owed, func(key string, _ bool) bool { return strings.HasPrefix(key, at) })
	}
	r.finish(op)
}

func (s *simulation) attribute(node, name, value string) {
	s.step(controller.AttrRequest{Update: api.AttrUpdate{Op: "update", Name: name, Node: node, Value: value, Dampen: -1}})
}

// Whatever is under way when a new plan is made: every `then` comes after its `first`, nothing is started or promoted twice, and in the
// end everything runs.
func TestReplan_KeepsEveryOrderAndStartsNothingTwice(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := &replans{simulation: simulate(t, noResources), begun: make(map[string]bool), told: make(map[string]string), owed: make(map[string]bool)}
		r.lasts = func(o api.Order) bool { return o.Task != "monitor" }
		nodes := []string{"n1", "n2", "n3"}
		for i := range rapid.IntRange(2, 4).Draw(t, "resources") {
			x := &randomResource{id: string(rune('a' + i))}
			switch rapid.SampledFrom([]string{"primitive", "clone", "promotable"}).Draw(t, "kind") {
			case "promotable":
				x.promotable = true
				for k := range nodes {
					r.attribute(nodes[(i+k)%3], "master-"+x.id, fmt.Sprint(15-5*k))
				}
				fallthrough
			case "clone":
				x.clone, x.notify = true, rapid.Bool().Draw(t, "notify")
			}
			r.clones[x.id] = x.clone
			x.migrates = !x.clone && rapid.Bool().Draw(t, "migrates")
			if i > 0 && !x.clone {
				if before := r.rscs[i-1]; !before.clone && !before.member && rapid.Bool().Draw(t, "group") {
					before.next, x.member = x, true
					r.orders = append(r.orders, randomOrder{first: before, then: x})
				}
			}
			for _, first := range r.rscs {
				if first.next != x && rapid.IntRange(0, 2).Draw(t, "ordered") > 0 {
					r.orders = append(r.orders, randomOrder{first, x, first.promotable && rapid.Bool().Draw(t, "promote"), false})
					x.migrates = x.migrates && !first.clone // the plan would be a circle when an instance of the clone moves, with Pacemaker as well
				}
			}
			r.rscs = append(r.rscs, x)
		}
		r.apply()
		r.check()
		taken, refreshed := false, false
		failures := 1 // a second one may leave a resource no node
		if slices.ContainsFunc(r.orders, func(o randomOrder) bool { return o.promote }) {
			failures = 0 // Pacemaker's scheduler, and ours, forgets the promotion when the clone before it fails as well
		}
		for range rapid.IntRange(1, 25).Draw(t, "steps") {
			switch what := rapid.IntRange(0, 14).Draw(t, "what"); {
			case what < 3:
				if ops := r.first(); len(ops) > 0 {
					op := ops[rapid.IntRange(0, len(ops)-1).Draw(t, "op")]
					if failures > 0 && op.order.Task != "stop" && rapid.Bool().Draw(t, "fails") {
						failures--
						r.refuses = func(api.Order) lrm.RC { return lrm.RCError }
					}
					r.end(op)
					r.refuses = nil
				}
			case what < 6:
				r.load++
				r.attribute("n1", "load", fmt.Sprint(r.load))
			case what < 8:
				r.pass(time.Duration(rapid.IntRange(1, 30).Draw(t, "ds")) * 100 * time.Millisecond)
			case what == 8:
				x := rapid.SampledFrom(r.rscs).Draw(t, "rsc")
				x.disabled = !x.disabled
				r.apply()
			case what == 11:
				x := rapid.SampledFrom(r.rscs).Draw(t, "rsc")
				r.log("%s is refreshed", x.id)
				refreshed = true
				r.step(controller.Cleanup{Request: api.CleanupRequest{Resource: x.id, Refresh: true}})
			case what == 12:
				r.takeOver(nodes[(slices.Index(nodes, r.dc)+1)%3])
				taken = true
			case what == 13:
				r.thinks = !r.thinks
				r.decide()
			case what == 14: // an operation ends after the old plan gave way, and before the new one is there
				r.thinks = true
				r.load++
				r.attribute("n1", "load", fmt.Sprint(r.load))
				r.pass(controller.DefaultTimes().AbortWait)
				if ops := r.first(); len(ops) > 0 {
					r.end(rapid.SampledFrom(ops).Draw(t, "op"))
				}
				r.thinks = false
				r.decide()
			case what == 9 && failures > 0: // it fails where it runs
				x := rapid.SampledFrom(r.rscs).Draw(t, "rsc")
				for _, node := range r.where(x.id) {
					if r.workers[node].Fail(x.id, r.now.Unix()) == nil {
						r.report(node)
					}
				}
			default:
				x := rapid.SampledFrom(r.rscs).Draw(t, "rsc")
				if x.member {
					break // with what its group avoids and a failure, no node would be left
				}
				x.avoid = rapid.SampledFrom([]string{"", "n1", "n2", "n3"}).Draw(t, "avoid")
				r.apply()
			}
			r.check()
		}
		r.thinks = false
		r.decide()
		for range 500 {
			ops := r.first()
			if len(ops) == 0 {
				r.pass(2 * time.Second)
				if r.check(); len(r.running) == 0 {
					break
				}
				continue
			}
			r.end(ops[0])
			r.check()
		}
		either := make(map[*randomResource]bool) // what comes after a promotion that is forgotten may run or not
		for _, x := range r.rscs {
			for _, o := range r.orders {
				either[x] = either[x] || o.then == x && (either[o.first] || r.forgets(o))
			}
			if on := r.where(x.id); !either[x] && (r.idle(x) != (len(on) == 0) || len(on) > 1 && !x.clone) {
				t.Errorf("in the end %s runs on %v", x.id, on)
			}
		}
		for key := range r.owed { // without its history another DC does not know what was done
			if at, task, _ := strings.Cut(key, " "); r.active[at] && !(taken && refreshed) {
				t.Errorf("%s was told before a %s, and not afterwards", at, task)
			}
		}
		if s := r.m.State(); s != "S_IDLE" || len(r.running) > 0 {
			t.Errorf("in the end the state is %s, and %d operations run", s, len(r.running))
		}
	})
}

// A promotion takes longer than an aborted transition waits, and ends while the scheduler makes the next plan, to which it is past.
// The replicas of a database follow their new primary only when they are told.
func TestReplan_TellsOfWhatEndedMeanwhile(t *testing.T) {
	r := &replans{simulation: simulate(t, noResources), told: make(map[string]string), owed: make(map[string]bool)}
	r.lasts = func(o api.Order) bool { return o.Task != "monitor" }
	r.rscs, r.clones["a"] = []*randomResource{{id: "a", clone: true, promotable: true, notify: true}}, true
	r.attribute("n1", "master-a", "10")
	r.apply()
	for ops := r.first(); len(ops) > 0; ops = r.first() {
		if ops[0].order.Task == "promote" {
			r.thinks = true
			r.attribute("n1", "load", "1")
			r.pass(2 * time.Second)
			if r.plan == nil {
				t.Fatal("no plan is made")
			}
		}
		r.end(ops[0])
		r.thinks = false
		r.decide()
	}
	if len(r.promoted) != 1 || len(r.owed) > 0 {
		t.Errorf("promoted are %v, and were not told: %v", r.promoted, r.owed)
	}
}

// With no-quorum-policy=suicide a node that has lost the others resets itself. One that has never had quorum only waits for them.
func TestReplan_SuicideWithoutQuorum(t *testing.T) {
	s := simulate(t, noResources)
	s.options = `<nvpair id="f" name="stonith-enabled" value="true"/><nvpair id="g" name="no-quorum-policy" value="suicide"/>`
	s.configure(`<resources><primitive id="fence" class="stonith" type="fence_lab"/></resources><constraints/>`)
	s.thinks, s.m = true, s.machine() // that of a node that has followed
	s.step(controller.ConfigChanged{Doc: s.doc})
	s.step(controller.ViewChanged{View: s.view})
	s.view.Ring.Seq, s.view.Quorum.Quorate = 2, false
	s.step(controller.ViewChanged{View: s.view})
	s.leads()
	s.pass(2 * time.Second)
	if s.plan == nil {
		t.Fatal("no plan is made")
	}
	fenced := func(doc *cibxml.Element) (nodes []string) {
		for _, x := range planner.Schedule(doc, s.now).Graph.Synapses {
			if x.Action.Task == graph.TaskFence {
				nodes = append(nodes, x.Action.Node)
			}
		}
		return nodes
	}
	if got := fenced(s.plan.Doc); !slices.Contains(got, "n1") {
		t.Errorf("n1 has lost its quorum, fenced are %v", got)
	}
	if got := fenced(s.plan.Doc.WithoutAttr("no-quorum-panic")); len(got) > 0 {
		t.Errorf("there never was quorum, fenced are %v", got)
	}
}
