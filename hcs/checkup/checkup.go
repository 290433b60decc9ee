// Package checkup finds what needs attention in a cluster, and says what to do about it.
package checkup

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/internal/verdict"
)

// Severity is how bad a problem is.
type Severity string

const (
	// Bad is something that does not work.
	Bad Severity = "bad"
	// Attention is something that somebody should look at.
	Attention Severity = "attention"
	// Note is a state that somebody has asked for and may have forgotten.
	Note Severity = "note"
)

// Problem is one finding.
type Problem struct {
	Severity Severity `json:"severity"`
	Text     string   `json:"text"`
	// Advice is what to do, often a command.
	Advice string `json:"advice,omitempty"`
}

// Facts are what is known of a cluster. Everything but Cluster may be missing.
type Facts struct {
	Cluster *state.Cluster
	// Partial is set when access control hides a part of the configuration. Causes cannot be derived from the rest.
	Partial bool
	// Diagnosis is what the scheduler says of the resources of Cluster.
	Diagnosis *state.Diagnosis
	CRM       *api.CRMStatus
	Corosync  *api.CorosyncStatus
	Links     []api.LinkStatus
	Fencing   *api.FenceHealth
	Budget    *api.FenceBudget
	Alarms    []api.Alarm
	// FenceHistory has the newest result first, and was read at FenceHistoryAt.
	FenceHistory   []api.FenceEvent
	FenceHistoryAt time.Time
	// Unfenced says for lost nodes why the DC could not fence them.
	Unfenced map[string]string
	// Throttled are the nodes with the actions that wait for the throttle.
	Throttled []api.ThrottleNode
	// Readiness says which failover would not work.
	Readiness *api.Readiness
	// Verdict says which services run. If it is nil, it is derived from the other facts.
	Verdict *verdict.Verdict
}

// Find lists what needs attention, the worst first.
func Find(f Facts) []Problem {
	f.Verdict = f.judge()
	c := &checker{Facts: f, list: []Problem{}}
	c.membership()
	if f.Cluster != nil && f.Partial {
		c.checkVisibleServices()
	} else if f.Cluster != nil {
		c.devices()
		c.nodes()
		c.fencing()
		c.checkTickets()
		if f.Diagnosis != nil {
			c.resources()
			c.unpromoted()
			c.checkOutages()
			c.loops()
			c.heldStops()
		}
		c.failures()
		c.checkFailCounts()
		c.settings()
	}
	c.checkUnknown()
	c.throttle()
	c.checkMemberFences()
	c.paths()
	c.links()
	c.risks()
	c.alarms()
	slices.SortStableFunc(c.list, func(a, b Problem) int { return rank(a.Severity) - rank(b.Severity) })
	return c.list
}

func rank(s Severity) int {
	return slices.Index([]Severity{Bad, Attention, Note}, s)
}

type checker struct {
	Facts
	list []Problem
	// explained are the waiting actions that the line about their resource has named.
	explained []*api.ThrottleWaiter
}

func (c *checker) add(s Severity, advice, format string, args ...any) {
	c.list = append(c.list, Problem{s, fmt.Sprintf(format, args...), advice})
}

func (c *checker) nodes() {
	c.checkSuspects()
	for _, n := range c.Cluster.Nodes {
		if n.Remote != nil && c.checkRemoteNode(&n) {
			continue
		}
		if away := n.State == "unclean" || n.State == "offline"; away && !c.quorate() {
			// Nobody here can know whether it runs: the others may go on without this node.
			if !c.waits() {
				c.add(Attention, "run hcs status on "+n.Name+", or start it if it is off",
					"node %s is unreachable from here", n.Name)
			}
			continue
		}
		switch n.State {
		case "unclean":
			c.unfenced(&n)
		case "offline":
			c.add(Attention, "why: hcs explain "+n.Name+"; to bring it back, run there: hcs cluster start",
				"node %s is offline", n.Name)
		case "pending":
			if c.waits() {
				continue
			}
			c.add(Attention, "", "node %s is joining", n.Name)
		case "standby":
			if n.StandbyOnFail {
				c.add(Attention, "after fixing the cause: hcs resource cleanup --node "+n.Name,
					"node %s is in standby because a resource with on-fail=standby failed there", n.Name)
				continue
			}
			c.add(Note, "hcs node unstandby "+n.Name, "node %s is in standby", n.Name)
		case "maintenance":
			c.add(Note, "hcs node unmaintenance "+n.Name, "node %s is in maintenance", n.Name)
		}
		if n.Health != "" {
			c.add(Attention, "hcs node attribute "+n.Name, "the health of node %s is %s", n.Name, n.Health)
		}
	}
}

// unfenced is about a node that has to be fenced: a lost one, or a member on which something does not stop.
func (c *checker) unfenced(n *state.Node) {
	left, why := "", ""
	if n.Online {
		if c.Unfenced[n.Name] != "" {
			why = ". Fencing is failing: " + c.Unfenced[n.Name]
		}
		c.add(Bad, "why: hcs explain "+n.Name, "node %s must be fenced before its resources can be recovered%s",
			n.Name, why)
		return
	}
	if len(n.Runs) > 0 {
		left = " (" + names(n.Runs) + ")"
	}
	if c.Unfenced[n.Name] != "" {
		why = ". Fencing is failing: " + c.Unfenced[n.Name]
	}
	c.add(Bad, "see hcs stonith history; if you have made sure that "+n.Name+" is off: hcs stonith confirm "+n.Name,
		"node %s is lost and has not been fenced: its resources are not started elsewhere%s%s", n.Name, left, why)
}

func (c *checker) fencing() {
	if !c.Cluster.Fencing {
		c.add(Attention, "set up fence devices (hcs stonith create), then: hcs property set stonith-enabled=true",
			"fencing is disabled: a resource of a lost node may run twice and destroy its data")
	}
}

// devices comes before the nodes: without a device no node can be fenced.
func (c *checker) devices() {
	switch st := c.Cluster; {
	case !st.Fencing:
	case !st.FenceDevices && len(st.Resources) > 0:
		c.add(Bad, "hcs stonith create", "there is no fence device, so no resource is started")
	case !st.FenceDevices:
		c.add(Note, "hcs stonith create", "there is no fence device yet; without one no resource is started")
	case len(st.DisabledFencers) == 1:
		c.add(Bad, "hcs resource enable "+st.DisabledFencers[0], "the fence device %s is disabled, so no node can be fenced", st.DisabledFencers[0])
	case len(st.DisabledFencers) > 1:
		c.add(Bad, "hcs resource enable "+strings.Join(st.DisabledFencers, " "), "all fence devices are disabled (%s), so no node can be fenced", names(st.DisabledFencers))
	}
}

// paths looks at the ways to fence from this node, and at the timeouts.
func (c *checker) paths() {
	if c.Fencing != nil {
		for _, p := range c.Fencing.Paths {
			if p.Problem != "" {
				c.add(Bad, "hcs stonith test "+p.Device, "fence device %s cannot be used from %s: %s",
					p.Device, c.Fencing.Node, p.Problem)
			}
		}
	}
	if c.Budget != nil {
		for _, x := range c.Budget.Conflicts {
			if x.Fatal {
				c.add(Bad, "hcs doctor timeouts", "fencing timeouts contradict each other: %s", x.Text)
			}
		}
	}
}

// settings are switches that somebody may have forgotten.
func (c *checker) settings() {
	st := c.Cluster
	if st.Maintenance {
		c.add(Attention, "hcs property unset maintenance-mode", "the whole cluster is in maintenance: nothing is started, stopped or monitored")
	}
	if st.StopAll {
		c.add(Attention, "hcs property unset stop-all-resources", "all resources are stopped by stop-all-resources")
	}
	c.demoted(st.Resources)
	for _, m := range st.Moves {
		until := ""
		if m.Until != "" {
			until = " until " + m.Until
		}
		if m.Over {
			c.add(Note, "hcs resource clear "+m.Resource, "the constraint left by moving or banning %s expired at %s",
				m.Resource, m.Until)
		} else if m.Ban && m.Role != "" {
			c.add(Note, "hcs resource clear "+m.Resource, "%s is banned from promotion on %s%s",
				m.Resource, m.Node, until)
		} else if m.Role != "" {
			c.add(Note, "hcs resource clear "+m.Resource, "%s is pinned as promoted to %s%s", m.Resource, m.Node, until)
		} else if m.Ban {
			c.add(Note, "hcs resource clear "+m.Resource, "%s is banned from %s%s", m.Resource, m.Node, until)
		} else {
			c.add(Note, "hcs resource clear "+m.Resource, "%s is pinned to %s%s", m.Resource, m.Node, until)
		}
	}
	for _, w := range st.Warnings {
		if !strings.Contains(w, "STONITH") { // fencing says that in its own words
			c.add(Attention, "", "%s", w)
		}
	}
}

// demoted names the outermost resources that may not be promoted.
func (c *checker) demoted(list []state.Resource) {
	for _, r := range list {
		if r.Demoted {
			c.add(Note, "hcs resource enable "+r.ID, "%s cannot be promoted because of its target-role", r.ID)
		} else {
			c.demoted(r.Members)
		}
	}
}

func (c *checker) links() {
	for _, l := range c.Links {
		if l.Enabled && !l.Connected && l.Local != l.Remote && c.present(l.Node) {
			c.add(Attention, "hcs links", "link %d to node %s is down", l.Link, c.name(l.Node))
		}
	}
}

// present reports whether a node is a member: links to others are down anyway.
func (c *checker) present(id api.NodeID) bool {
	return c.Corosync == nil || c.Corosync.View.Has(id)
}

func (c *checker) name(id api.NodeID) string {
	if c.Corosync != nil {
		for _, n := range c.Corosync.View.Nodes {
			if n.ID == id {
				return n.Name
			}
		}
	}
	return id.String()
}

// alarms are those of all members, one line for what several have; what is only for information is left to hcs alarms.
func (c *checker) alarms() {
	type key struct{ name, subject, severity string }
	var order []key
	nodes, text := make(map[key][]string), make(map[key]string)
	for _, a := range c.Alarms {
		k := key{a.Name, a.Subject, a.Severity}
		switch {
		case a.Severity != api.Critical && a.Severity != api.Warning || !c.member(a.Node) || c.repeatsFailure(a) || c.repeatsRisk(a):
			continue
		case nodes[k] == nil:
			order = append(order, k)
			text[k] = a.Summary
		}
		nodes[k] = append(nodes[k], a.Node)
	}
	for _, k := range order {
		severity := map[string]Severity{api.Critical: Bad, api.Warning: Attention}[k.severity]
		slices.Sort(nodes[k])
		if len(nodes[k]) == 1 {
			c.add(severity, "hcs alarms "+nodes[k][0]+" --long", "alarm %s on %s: %s", k.name, nodes[k][0], text[k])
		} else {
			c.add(severity, "hcs alarms --long", "alarm %s on %s; %s", k.name, strings.Join(nodes[k], ", "), text[k])
		}
	}
}

// member reports whether a node takes part: what one that is gone said last is in its incident.
func (c *checker) member(name string) bool {
	return c.Corosync == nil || slices.ContainsFunc(c.Corosync.View.Members, func(m api.Member) bool { return m.Name == name })
}
