package state

import (
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/report"
	"github.com/holdfast-ha/holdfast/sched/score"
)

// Read reads a CIB with its status section.
func Read(doc *cibxml.Element, now time.Time) *Cluster {
	return readModel(sched.Parse(sched.Input{Doc: doc, Now: now.Unix(), Zone: now.Location()}), doc, now)
}

// ReadCluster is Read. It reuses the diagnosis's model if that was made from the same document.
func (d *Diagnosis) ReadCluster(doc *cibxml.Element, now time.Time) *Cluster {
	if d.Plan == nil || d.Plan.Model.Doc != doc {
		return Read(doc, now)
	}
	return readModel(d.Plan.Model, doc, now)
}

func readModel(m *model.Model, doc *cibxml.Element, now time.Time) *Cluster {
	r := reader{m: m, s: m.State}
	c := &Cluster{Name: m.Options.ClusterName, Quorate: m.Quorum, CIBVersion: cib.VersionOf(doc).String(), Fencing: m.Options.Fencing,
		FenceDevices: m.HasFenceDevice, Maintenance: m.Options.Maintenance, StopAll: m.Options.StopAll, QuorumPolicy: m.Options.NoQuorum.String(),
		Now: now, Nodes: []Node{}, Resources: []Resource{}, Failures: []Failure{}, Moves: moves(doc, now), Warnings: []string{}}
	if m.DC != nil {
		c.DC = m.DC.Name
	}
	for _, n := range m.Nodes {
		if n.Kind != model.Ping {
			c.Nodes = append(c.Nodes, r.node(n))
		}
	}
	for _, x := range m.Resources {
		if x.Internal || x.Orphan && !r.s.Active(x, false) {
			continue
		}
		c.Resources = append(c.Resources, r.resource(x))
	}
	for _, o := range m.Failures {
		c.Failures = append(c.Failures, r.failure(o))
	}
	if c.Fencing && c.FenceDevices && !m.Options.Watchdog && len(devices.Read(doc, now).Devices) == 0 {
		c.Primitives(func(r *Resource) {
			if r.Kind == "fence" {
				c.DisabledFencers = append(c.DisabledFencers, r.ID)
			}
		})
	}
	c.Tickets = readTickets(doc, now)
	for _, p := range m.Log.Problems {
		if p.Config && p.Severity >= report.Warning {
			c.Warnings = append(c.Warnings, p.Text)
		}
	}
	return c
}

type reader struct {
	m *model.Model
	s *model.State
}

func (r *reader) node(n *model.Node) Node {
	st := r.s.Node(n)
	out := Node{Name: n.Name, ID: n.ID, Kind: "member", State: word(st), Online: st.Online, Unclean: st.Unclean, Standby: st.Standby, StandbyOnFail: st.StandbyOnFail,
		Maintenance: st.Maintenance, Shutdown: st.Shutdown, Runs: []string{}, Attributes: map[string]string{}}
	switch {
	case n.IsBundleNode():
		out.Kind = "bundle"
	case n.IsGuest():
		out.Kind = "guest"
	case n.IsRemoteType():
		out.Kind = "remote"
	}
	out.Remote = r.remote(n)
	for _, x := range st.Running {
		out.Runs = append(out.Runs, x.Name())
	}
	for _, a := range n.Attrs {
		if !strings.HasPrefix(a.Name, "#") || strings.HasPrefix(a.Name, "#health") {
			out.Attributes[a.Name] = a.Value
		}
	}
	out.Health = r.m.Options.NodeHealth(n)
	return out
}

// word says how a node is, the worst first.
func word(st *model.NodeState) string {
	switch {
	case st.Unclean:
		return "unclean"
	case st.Pending:
		return "pending"
	case !st.Online:
		return "offline"
	case st.Shutdown:
		return "leaving"
	case st.Standby:
		return "standby"
	case st.Maintenance:
		return "maintenance"
	}
	return "online"
}

func (r *reader) resource(x *model.Resource) Resource {
	st := r.s.Rsc(x)
	out := Resource{ID: x.XMLID, Kind: "primitive", Promotable: x.Promotable, Unique: x.Unique && x.Kind == model.Clone, Managed: st.Managed,
		Maintenance: st.Maintenance, Disabled: disabled(x), Demoted: demoted(x), Orphan: x.Orphan, Blocked: st.Blocked, Active: []Place{}}
	switch x.Kind {
	case model.Primitive:
		out.Agent = agentName(x)
		if x.FenceDevice {
			out.Kind = "fence"
		}
		out.Active = r.places(x)
	case model.Group:
		out.Kind = "group"
		for _, c := range x.Children {
			out.Members = append(out.Members, r.resource(c))
		}
	case model.Clone:
		out.Kind = "clone"
		for _, c := range x.Children {
			out.Members = merge(out.Members, r.instance(c, x.Unique))
		}
	case model.Bundle:
		out.Kind = "bundle"
		out.Members, out.Parts = r.replicas(x), r.bundleParts(x)
		out.Promotable, out.Image = x.Bundle.Child != nil && x.Bundle.PromotedMax > 0, x.Bundle.Image
	}
	if x.Kind != model.Primitive {
		st := settle(out.Members)
		out.Blocked, out.Active = st.Blocked, st.Active
	}
	return out
}

// settle sums up what is inside of a collection.
func settle(members []Resource) Resource {
	var sum Resource
	sum.Active = []Place{}
	for _, m := range members {
		sum.Blocked = sum.Blocked || m.Blocked
	}
	if len(members) == 1 {
		sum.Active = append(sum.Active, members[0].Active...)
	}
	return sum
}

// instance is one instance of a clone: a primitive or a group.
func (r *reader) instance(x *model.Resource, unique bool) Resource {
	out := r.resource(x)
	var name func(*Resource, *model.Resource)
	name = func(to *Resource, from *model.Resource) {
		for i := range to.Active {
			if unique {
				to.Active[i].Instance = from.ID
			}
		}
		for i := range to.Members {
			name(&to.Members[i], from.Children[i])
		}
	}
	name(&out, x)
	return out
}

// merge adds an instance to the ones of the same resource.
func merge(list []Resource, x Resource) []Resource {
	for i := range list {
		if list[i].ID != x.ID {
			continue
		}
		list[i].Active = append(list[i].Active, x.Active...)
		list[i].Blocked = list[i].Blocked || x.Blocked
		list[i].Managed = list[i].Managed && x.Managed
		for _, m := range x.Members {
			list[i].Members = merge(list[i].Members, m)
		}
		return list
	}
	return append(list, x)
}

// places are where a primitive is active, or about to be.
func (r *reader) places(x *model.Resource) []Place {
	st := r.s.Rsc(x)
	list := []Place{}
	role := st.Role
	if role == model.Started && isPromotable(x) {
		role = model.Unpromoted
	}
	for _, n := range st.Running {
		p := Place{Node: n.Name, Role: role.String(), Failed: st.Failed, Unclean: r.s.Node(n).Unclean}
		if st.PendingNode == n {
			p.Pending = st.Pending
		}
		list = append(list, p)
	}
	if len(list) == 0 && st.PendingNode != nil && st.Pending != "" && st.Pending != "monitor" {
		list = append(list, Place{Node: st.PendingNode.Name, Role: model.Stopped.String(), Pending: st.Pending})
	}
	return list
}

func disabled(x *model.Resource) bool {
	return model.ParseRole(x.Meta.Get("target-role")) == model.Stopped || demoted(x)
}

func demoted(x *model.Resource) bool {
	return model.ParseRole(x.Meta.Get("target-role")) == model.Unpromoted && isPromotable(x)
}

// isPromotable reports whether a resource is a promotable clone or is in one. A bundle has such a clone inside.
func isPromotable(x *model.Resource) bool {
	return x != nil && (x.Promotable || isPromotable(x.Parent))
}

func agentName(x *model.Resource) string {
	if a := x.Agent; a.Provider != "" {
		return a.Class + ":" + a.Provider + ":" + a.Type
	}
	return x.Agent.Class + ":" + x.Agent.Type
}

func (r *reader) failure(o *model.Op) Failure {
	f := Failure{Operation: o.Task, Interval: o.IntervalMs, RC: o.RC, RCText: lrm.RC(o.RC).String(), Status: lrm.Status(o.Status).String(),
		Reason: o.XML.Get("exit-reason"), At: max(o.Changed, 0)}
	if o.Rsc != nil {
		f.Resource = o.Rsc.Name()
	} else if rsc, _, _, err := lrm.ParseOpKey(o.Key); err == nil {
		f.Resource = rsc
	}
	if o.Node != nil {
		f.Node = o.Node.Name
	}
	if o.Rsc != nil && o.Node != nil {
		if n, _ := r.m.RawFailCount(o.Rsc, o.Node); n > 0 {
			f.Count = n.String()
		}
		f.Banned = score.ThresholdReached(r.m, r.s, o.Rsc, o.Node) || lrm.RC(o.RC) == lrm.RCNotInstalled
		_, last := r.m.FailCount(r.s, o.Rsc, o.Node, nil)
		if timeout := r.s.Rsc(o.Rsc).FailureTimeout; timeout > 0 && max(last, o.Changed) > 0 {
			f.Expires = max(last, o.Changed) + timeout
		}
	}
	return f
}
