// Package handover finds resources that get what another one still has: one was renamed, or two have exchanged their parameters. To the
// scheduler they have nothing to do with each other.
package handover

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/opconf"
)

// thing is what an agent runs on a node with certain parameters, whatever the resource is called.
type thing struct {
	agent  [3]string
	node   *model.Node
	digest string
}

func agentOf(e *cibxml.Element) [3]string {
	return [3]string{e.Get("class"), e.Get("provider"), e.Get("type")}
}

// Place is where a resource is active.
type Place struct {
	Rsc  *model.Resource
	Node *model.Node
}

// Given are the places where resources have something that they are to give up: they were removed, or are configured otherwise now.
type Given struct {
	places map[thing][]Place
	nodes  map[[3]string][]*model.Node // by agent
}

// GivenUp finds them among the places that count.
func GivenUp(r *sched.Result, counts func(Place) bool) Given {
	conf := r.Transition.B.Conf
	g := Given{make(map[thing][]Place), make(map[[3]string][]*model.Node)}
	for _, n := range r.Model.Nodes {
		for _, h := range n.Records {
			at := Place{h.Rsc, n}
			if x := h.Rsc; x == nil || x.Kind != model.Primitive || x.FenceDevice || x.Orphan && x.Parent != nil || !counts(at) { // a clone may have fewer instances now
				continue
			}
			if h.Rsc.Connection { // its id says which node it is for, whatever its parameters are
				continue
			}
			for _, o := range h.Ops {
				t := thing{agentOf(h.XML), n, o.XML.Get("op-digest")}
				if o.IntervalMs != 0 || t.digest == "" || slices.Contains(g.places[t], at) || !h.Rsc.Orphan && conf.Compare(h.Rsc, o, n, "") == opconf.Same {
					continue
				}
				g.places[t] = append(g.places[t], at)
				if !slices.Contains(g.nodes[t.agent], n) {
					g.nodes[t.agent] = append(g.nodes[t.agent], n)
				}
			}
		}
	}
	return g
}

// By are the places where others have what a resource gets when it starts.
func (g Given) By(r *sched.Result, x *model.Resource) (out []Place) {
	conf, agent := r.Transition.B.Conf, agentOf(x.XML)
	for _, n := range g.nodes[agent] {
		gets := conf.Compute(x, conf.Op(x, "start", 0, n), n, "", nil, false).All
		out = append(out, g.places[thing{agent, n, gets}]...)
	}
	return out
}

// Starts reports whether an action starts a primitive.
func Starts(a *action.Action) bool {
	return a.Task == "start" && a.Rsc != nil && a.Rsc.Kind == model.Primitive
}

// Withheld is a resource that must not start yet, because what it gets runs under another name and is not stopped: it would run twice.
type Withheld struct {
	ID   string // without the number of an instance
	By   Place
	Held bool // that one cannot be stopped
}

// Why says it to the administrator.
func (w Withheld) Why() string {
	why := fmt.Sprintf("%s has to be stopped on %s first: it is the same service, and the cluster does not manage "+
		"it there", w.By.Rsc.ID, w.By.Node.Name)
	if w.Held {
		why += " because it has failed. Stop it by hand, then clean it up"
	}
	return why
}

// Held finds them. What an anonymous clone runs may run several times, and the name may be all that tells resources without parameters apart.
func Held(r *sched.Result) (all []Withheld) {
	given := GivenUp(r, func(p Place) bool {
		st := r.Model.State.Rsc(p.Rsc)
		return !st.Managed && !p.Rsc.Top().Anonymous() && slices.Contains(st.Running, p.Node) && !neverRan(p)
	})
	if len(given.places) == 0 {
		return nil
	}
	for _, a := range r.Transition.Steps {
		if !Starts(a) || a.Rsc.Bundled() || a.Rsc.Top().Anonymous() || a.Rsc.XML.Get("class") == "ocf" && len(r.Transition.B.Conf.Params(a.Rsc, nil)) == 0 {
			continue
		}
		id, _, _ := strings.Cut(a.Rsc.ID, ":")
		if slices.ContainsFunc(all, func(w Withheld) bool { return w.ID == id }) || runs(r.Model, id) || hasRun(r, id) {
			continue
		}
		by := given.By(r, a.Rsc)
		if i := slices.IndexFunc(by, func(p Place) bool { return p.Rsc != a.Rsc }); i >= 0 {
			all = append(all, Withheld{id, by[i], r.Model.State.Rsc(by[i].Rsc).Blocked})
		}
	}
	return all
}

// neverRan reports whether the stop that has failed there was of something that has never run.
func neverRan(p Place) bool {
	for _, h := range p.Node.Records {
		if h.Rsc == p.Rsc && slices.ContainsFunc(h.Ops, func(o *model.Op) bool { return o.XML.Get("crm-debug-origin") == lrm.OriginNeverRan }) {
			return true
		}
	}
	return false
}

// runs reports whether a resource, or an instance of it, is active.
func runs(m *model.Model, id string) bool {
	return slices.ContainsFunc(m.All, func(x *model.Resource) bool {
		name, _, _ := strings.Cut(x.ID, ":")
		return x.Kind == model.Primitive && !x.Orphan && name == id && len(m.State.Rsc(x).Running) > 0
	})
}

// hasRun reports whether a resource has run with what it gets now, so that it is not another name of something else.
func hasRun(r *sched.Result, id string) bool {
	for _, n := range r.Model.Nodes {
		for _, h := range n.Records {
			if h.Rsc == nil || h.Rsc.Orphan {
				continue
			}
			name, _, _ := strings.Cut(h.Rsc.ID, ":")
			if name == id && slices.ContainsFunc(h.Ops, func(o *model.Op) bool {
				return o.Task != "monitor" && o.RC == int(lrm.RCOK) && r.Transition.B.Conf.Compare(h.Rsc, o, n, "") == opconf.Same
			}) {
				return true
			}
		}
	}
	return false
}
