// Package checkup finds what needs attention in a cluster, and says what to do about it.
package checkup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/state"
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
	// Diagnosis is what the scheduler says of the resources of Cluster.
	Diagnosis *state.Diagnosis
	CRM       *api.CRMStatus
	Corosync  *api.CorosyncStatus
	Links     []api.LinkStatus
	Fencing   *api.FenceHealth
	Budget    *api.FenceBudget
	Alarms    []api.Alarm
	// Unfenced says for lost nodes why the DC could not fence them.
	Unfenced map[string]string
	// Throttled are the nodes with the actions that wait for the throttle.
	Throttled []api.ThrottleNode
	// Readiness says which failover would not work.
	Readiness *api.Readiness
}

// Find lists what needs attention, the worst first.
func Find(f Facts) []Problem {
	c := &checker{Facts: f, list: []Problem{}}
	c.membership()
	if f.Cluster != nil {
		c.devices()
		c.nodes()
		c.fencing()
		c.checkTickets()
		if f.Diagnosis != nil {
			c.resources()
			c.unpromoted()
			c.loops()
			c.heldStops()
		}
		c.failures()
		c.settings()
	}
	c.throttle()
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

// membership looks at quorum, the DC and the daemons.
func (c *checker) membership() {
	if cs := c.Corosync; cs != nil {
		q := cs.View.Quorum
		if missing := strings.Join(c.missing(), ", "); c.waits() {
			c.add(Bad, "start "+missing+"; or, if you are certain that it is off and stays off: hcs quorum unblock",
				"nothing is started yet, because %s has not been seen since the cluster started: %s", missing, q.Reason)
		} else if !q.Quorate {
			advice := "start the missing nodes; hcs quorum status shows the votes"
			if missing != "" && 0 < q.Votes && q.Votes < q.Needed && q.Device.Votes == 0 {
				advice = fmt.Sprintf("start the missing nodes (%s); or, if you are certain that they are off and stay "+
					"off: hcs quorum expected-votes %d", missing, q.Votes)
			}
			c.add(Bad, advice, "this partition has no quorum: %s", q.Reason)
		}
		for _, r := range cs.Refused {
			c.add(Attention, "", "%s (%s) may not join: %s", r.Name, r.Addr, r.Reason)
		}
		var missing []string
		for name, on := range map[string]bool{"realtime priority": cs.Realtime, "locked memory": cs.Locked, "protection from the OOM killer": cs.OOMProtected} {
			if !on {
				missing = append(missing, name)
			}
		}
		if slices.Sort(missing); len(missing) > 0 {
			c.add(Note, "run corosyncd as root, or from its systemd unit",
				"the heartbeat runs without %s: a busy machine may be mistaken for a dead one",
				strings.Join(missing, ", "))
		}
	}
	crm := c.CRM
	if crm == nil {
		return
	}
	for _, n := range slices.Sorted(keys(crm.ClockProblems)) {
		c.add(Bad, "compare the clocks (timedatectl); if they are right, run on "+n+": hcs cluster renew",
			"connections with %s fail: %s", n, crm.ClockProblems[n])
	}
	if crm.DC == "" && c.quorate() { // without quorum there cannot be one
		c.add(Bad, "wait a moment; if this persists, see crmd's log",
			"there is no DC: the cluster cannot react to failures")
	}
	if crm.ReadOnly != "" {
		c.add(Attention, "", "the configuration cannot be changed: %s", strings.TrimPrefix(crm.ReadOnly, "the configuration is read-only: "))
	}
	if crm.Fencing != "" && crm.Fencing != "ok" {
		c.add(Bad, "see fenced's log", "fencing does not work on this node: %s", crm.Fencing)
	}
	if crm.StaleStatus != "" {
		c.add(Bad, "run the command on the DC, and see crmd's log on this node", "this node's status is stale: %s",
			crm.StaleStatus)
	}
	for _, n := range slices.Sorted(keys(crm.Unreachable)) {
		if crm.ClockProblems[n] != "" || crm.ClockProblems[crm.Node] != "" {
			continue
		}
		c.add(Bad, "see crmd's log on "+n+", and check whether a firewall blocks its port",
			"crmd on %s does not answer: %s", n, crm.Unreachable[n])
	}
	for _, n := range slices.Sorted(keys(crm.RemoteProblems)) {
		c.add(Attention, "check the network, and TCP port 3121 of "+n, "%s: %s", n, crm.RemoteProblems[n])
	}
}

func keys(m map[string]string) func(yield func(string) bool) {
	return func(yield func(string) bool) {
		for k := range m {
			if !yield(k) {
				return
			}
		}
	}
}

// quorate reports whether this partition may decide, as far as that is known.
func (c *checker) quorate() bool { return c.Corosync == nil || c.Corosync.View.Quorum.Quorate }

// waits reports whether only wait_for_all keeps this partition from deciding: it has the votes, but has not seen
// every node.
func (c *checker) waits() bool {
	if c.quorate() {
		return false
	}
	q := c.Corosync.View.Quorum
	isWaiting := q.WaitsForAll || strings.HasPrefix(q.Reason, "waiting for all nodes") // the text of an older corosyncd
	return isWaiting && q.Votes >= q.Needed && len(c.missing()) > 0
}

// missing are the nodes that are not members.
func (c *checker) missing() []string {
	var names []string
	for _, n := range c.Corosync.View.Nodes {
		if !c.Corosync.View.Has(n.ID) {
			names = append(names, n.Name)
		}
	}
	return names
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
