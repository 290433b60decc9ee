package readiness

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched/compile"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// judgeValidations adds to each node's missing prerequisites the failures of validate-all that predict a failed start.
// Many agents of others fail it everywhere, so theirs count only if it has passed on another node.
func (c *checker) judgeValidations() {
	passed, services := map[string]bool{}, map[string]*model.Resource{}
	for _, r := range c.services {
		services[r.XMLID] = r
	}
	for _, n := range c.Facts.Nodes {
		for _, v := range n.Validations {
			passed[v.Resource] = passed[v.Resource] || lrm.RC(v.RC) == lrm.RCOK
		}
	}
	var unsupported []string
	c.Facts.Nodes = slices.Clone(c.Facts.Nodes)
	for i := range c.Facts.Nodes {
		n := &c.Facts.Nodes[i]
		for _, v := range n.Validations {
			r, rc := services[v.Resource], lrm.RC(v.RC)
			isKnown := slices.ContainsFunc(n.Missing, func(p api.Prerequisite) bool { return p.Owner == v.Resource })
			switch {
			case r == nil || rc == lrm.RCOK || isKnown || c.forecaster.Base.Excludes(v.Resource, n.Node):
			case rc == lrm.RCUnimplemented || !passed[v.Resource] && r.Agent.Provider != "holdfast":
				unsupported = appendOnce(unsupported, v.Resource)
			case rc == lrm.RCError && hasPredecessor(c.model, r):
				c.skip("%s: whether %s could start after what it depends on; now, %s", n.Node, v.Resource, v.Detail)
			default:
				n.Missing = append(slices.Clip(n.Missing), api.Prerequisite{Kind: api.NeedsSoftware,
					Owner: v.Resource, Name: r.Agent.Type, Detail: v.Detail})
			}
		}
	}
	if len(unsupported) > 0 {
		c.skip("whether %s could start elsewhere: validate-all passes on no node", list(unsupported))
	}
	c.report.Facts = c.Facts
}

// hasPredecessor reports whether another resource may provide what a resource needs for its start.
func hasPredecessor(m *model.Model, r *model.Resource) bool {
	return r.Parent != nil && r.Parent.Kind == model.Group && r.Parent.Children[0] != r || isDependent(m, r)
}

// checkStrays reports copies that the cluster does not know of. It leaves out what is being started or moved, because
// the nodes have looked at different times.
func (c *checker) checkStrays() {
	for _, n := range c.reported() {
		var seen []string
		for _, p := range n.Strays {
			r := c.model.Resource(p.Owner)
			if r == nil || slices.Contains(seen, p.Owner) || c.mayBeActive(r, n.Node) {
				continue
			}
			seen = append(seen, p.Owner)
			summary := fmt.Sprintf("%s is active on %s, where the cluster has not started it", p.Owner, n.Node)
			if home := c.model.State.Current(r); home != nil {
				summary = fmt.Sprintf("%s runs on %s, but is also active on %s", p.Owner, home.Name, n.Node)
			}
			c.fail("stray-copy", n.Node, summary, "stop it on "+n.Node+"; or have the cluster recover it: "+
				"hcs resource refresh "+p.Owner, p.Detail)
			c.alarm(api.Critical)
		}
	}
}

func (c *checker) mayBeActive(r *model.Resource, node string) bool {
	st := c.model.State.Rsc(r)
	return st.Pending != "" && st.Pending != "monitor" ||
		slices.ContainsFunc(st.Running, func(n *model.Node) bool { return n.Name == node }) ||
		slices.ContainsFunc(c.forecaster.Base.Transition.Changes(), func(x compile.Change) bool {
			return x.Resource == r && !x.Blocked
		})
}

// listBlindSpots says what no node can check.
func (c *checker) listBlindSpots() {
	var units, remotes []string
	for _, r := range c.services {
		if r.Agent.Class != "ocf" && !r.Bundled() {
			units = append(units, r.XMLID)
		}
	}
	for _, n := range c.model.Nodes {
		if n.IsRemoteType() && !n.IsBundleNode() {
			remotes = append(remotes, n.Name)
		}
	}
	for _, spot := range []struct {
		names  []string
		format string
	}{
		{units, "whether %s could start elsewhere: only OCF agents have validate-all"},
		{remotes, "agents, software and stray copies on the remote or guest nodes %s"},
		{c.unmeasured, "how long %s takes to start: no duration is recorded, so it counts as 0"},
	} {
		if len(spot.names) > 0 {
			c.skip(spot.format, list(spot.names))
		}
	}
}

// addStrayChecks lists how to find a copy of a resource on a node that should have none.
func (l *lister) addStrayChecks(r *model.Resource, params map[string]string) {
	if r.Top().Kind == model.Clone || l.isActiveHere(r) || l.model.State.Rsc(r).Pending != "" || !l.mayProbe(r) {
		return
	}
	if slices.Contains(addressAgents, r.Agent.Type) && params["ip"] != "" {
		l.add(r, api.NeedsNoAddress, params["ip"])
	}
	l.add(r, api.NeedsNoCopy, r.Agent.Type)
	l.needs[len(l.needs)-1].Params = params
}

// mayProbe is false if any constraint may restrict the discovery of a resource. That is set for agents whose probes
// are harmful or wrong on some nodes.
func (l *lister) mayProbe(r *model.Resource) bool {
	if l.undiscovered == nil {
		l.undiscovered = map[string]bool{}
		for e := range l.model.Doc.Child("configuration").Child("constraints").Tags("rsc_location") {
			if cmp.Or(e.Get("resource-discovery"), "always") != "always" {
				l.undiscovered[e.Get("rsc")] = true // "" for a pattern or a set
			}
		}
	}
	return !l.undiscovered[""] && !l.undiscovered[r.XMLID] && !l.undiscovered[r.Top().XMLID]
}
