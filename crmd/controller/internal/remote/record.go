package remote

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/attribute"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
)

// The record of a node is its entry of attrs.Connected. It says "in use" from before the first action until a confirmed
// drain or fence, and "clean" afterwards. A node without a record is unknown.

func (t *table) isInUse(n *node) bool {
	_, set := t.Attributes.Get(attrs.Connected, n.Name)
	return set
}

// markInUse also gives the record of an unconfirmed node a new version, because an absent DC may have deleted the
// present one. A minority does not, so that its own deletion stays below the majority's version.
func (m *Machine) markInUse(n *node) {
	recorded, _ := m.Attributes.Get(attrs.Connected, n.Name)
	u := api.AttrUpdate{Op: "update", Name: attrs.Connected, Node: n.Name, Private: true, Dampen: -1,
		Value: cmp.Or(n.Address, recorded, attrs.NoAddress)}
	if !n.confirmed && m.Cluster.MayRecover() {
		u.Op = "update-both"
	}
	m.out.Add(effect.SetAttribute{Update: u})
	if n.Address != "" {
		m.Cluster.EditStatus(n.Name).SetRecord(n.Address, true, n.badAddress != "")
	}
}

// forget marks a node as clean, and drops what only holds while it is part of the cluster.
func (m *Machine) forget(n *node) {
	if n.badAddress != "" {
		m.out.Replan("Node left: " + n.Name)
	}
	n.confirmed, n.unseen, n.relay, n.badAddress = true, false, relay{}, ""
	if status := m.Cluster.StatusOf(n.Name); status != nil {
		status.SetRecord(n.Address, false, false)
	}
	if slices.ContainsFunc(m.Flights.List(n.Name, ""), (*inflight.Action).IsProbe) { // starts may be waiting for it
		m.out.Replan("Node left: " + n.Name)
	}
	m.out.Add(join.Detach{Node: n.Name}, attribute.End{Node: n.Name})
}

// canStoreRecord reports whether enough members could store that a clean node is in use. Otherwise a majority would
// take it for clean after a power loss.
func (t *table) canStoreRecord(n *node) bool {
	p, working := &n.probes, 0
	if t.isInUse(n) {
		return true
	}
	for host, r := range p.results {
		if !p.pending[host] && r.Reachability != "" && !r.DiskFailed {
			working++
		}
	}
	return p.checksDisk && (2*working >= len(t.Cluster.View.Nodes) || working == len(t.Members.Names()))
}

// applyDiskFailures keeps the connection of a clean node stopped while its record cannot be stored.
func (m *Machine) applyDiskFailures(n *node) {
	p := &n.probes
	if !p.checksDisk {
		return
	}
	if m.canStoreRecord(n) {
		p.diskFailed = false
	} else if len(p.pending) == 0 {
		p.diskFailed = true
	}
	for _, host := range p.find(api.Reachable) {
		if p.diskFailed && len(p.pending) == 0 {
			p.set(host, result{api.RemoteProbeResult{Reachability: api.Refused,
				Error: "too few cluster nodes can write to their state directory"}, p.results[host].at})
		}
	}
}

// revertAddress drains a node through the address at which it last joined, because nobody reaches the configured one.
// It reports whether they differ.
func (m *Machine) revertAddress(now time.Time, n *node) bool {
	recorded, _ := m.Attributes.Get(attrs.Connected, n.Name)
	if recorded == n.Address || recorded == attrs.NoAddress {
		return false
	}
	m.out.Warnf("remote", n.Name, "cannot reach %s at %s: draining it through %s", n.Name, n.Address, recorded)
	n.badAddress, n.Address, n.probes, n.plan = n.Address, recorded, probes{}, intent{}
	m.Cluster.EditStatus(n.Name).SetUnreachableFrom(nil)
	m.markInUse(n)
	m.schedule(now, n)
	return true
}

// recordBoot ends the attributes of a node that has rebooted without a fence, such as its fail counts. It reports
// whether the cluster had none of the node's attributes, as after a cold start.
func (m *Machine) recordBoot(n *node, boot string) (hadNone bool) {
	last, isKnown := m.Attributes.Get(attrs.Boot, n.Name)
	if boot == "" || boot == last {
		return false
	}
	if isKnown {
		m.out.Notef("remote", n.Name, "%s has rebooted", n.Name)
		m.out.Add(attribute.End{Node: n.Name, IsInUse: true})
		m.out.Replan("Node join: " + n.Name)
	}
	m.out.Add(effect.SetAttribute{
		Update: api.AttrUpdate{Op: "update", Name: attrs.Boot, Node: n.Name, Value: boot, Private: true}})
	return !isKnown
}

// configure takes the scheduler's list of nodes, and adds those that only have a record.
func (m *Machine) configure(now time.Time, list []Config) {
	listed := make(map[string]bool, len(list))
	for _, c := range list {
		listed[c.Name] = true
	}
	scheduled := len(list)
	for _, e := range m.Attributes.ListDurable() {
		if !e.Deleted && !listed[e.Node] {
			list = append(slices.Clip(list), Config{Name: e.Node, Address: e.Value, Disabled: true})
			listed[e.Node] = true
		}
	}
	clear(m.guests)
	for i, c := range list {
		if m.Cluster.NodeID(c.Name) == 0 {
			m.configureNode(now, c)
			m.nodes[c.Name].isShadowed = i >= scheduled && m.Cluster.Effective().Resource(c.Name) != nil
		}
	}
	m.hasPlanned = true
	for _, n := range m.list(func(n *node) bool { return !listed[n.Name] && n.host == "" }) {
		if m.isIdle(n) {
			m.forget(n)
			m.Cluster.Status.Remove(m.Cluster.StatusKey(n.Name))
			delete(m.nodes, n.Name)
		}
	}
}

func (m *Machine) configureNode(now time.Time, c Config) {
	isAdded, status := m.hasPlanned && m.nodes[c.Name] == nil, m.Cluster.StatusOf(c.Name)
	n, recorded := m.ensure(c.Name), m.Attributes.Entry(attrs.Connected, c.Name).Value
	if c.Container != "" {
		m.guests[c.Container] = c.Name
	} else if c.Address == "" && recorded != attrs.NoAddress { // its connection was deleted
		c.Address = cmp.Or(recorded, n.Address)
	}
	if c.Address == n.badAddress && c.Address != "" {
		c.Address, c.Disabled = n.Address, true
	} else {
		n.badAddress = ""
	}
	if n.Address != c.Address {
		m.adoptUnreachable(now, n, status.UnreachableFrom())
	}
	if n.Config != c {
		n.Config = c
		m.schedule(now, n)
	}
	if status == nil && c.Container == "" {
		m.restoreStatus(n, isAdded)
		return
	}
	// A former DC may have deleted the record, and an older one has left out the address.
	isInUse := m.isInUse(n) || m.Members.Member(c.Name).IsReady()
	if c.Address != "" && status.SetRecord(c.Address, isInUse, n.badAddress != "") {
		m.out.Replan("Record of a remote node changed: " + c.Name)
	}
	if isInUse && (recorded == "" || recorded == attrs.NoAddress && c.Address != "") {
		m.markInUse(n)
	}
	if status != nil {
		status.SetMaintenance(c.Maintenance)
		m.answerShutdown(n, status)
	}
}

// restoreStatus gives a machine that has no status the one that follows from its record.
func (m *Machine) restoreStatus(n *node, isAdded bool) {
	c, isColdStart := m.Cluster, !m.hasPlanned && m.Members.IsColdStart
	// Without a majority, the members that are absent may have connected it since.
	isClean := m.Attributes.WasDisconnected(n.Name) && (!isColdStart || 2*len(c.View.Members) > len(c.View.Nodes))
	status := c.EditStatus(n.Name)
	status.MarkRemote(livestatus.Absent, "record")
	status.SetMaintenance(n.Maintenance)
	m.out.Replan("Remote node without a status: " + n.Name)
	switch isInUse := m.isInUse(n); {
	case isClean:
		status.SetRecord(n.Address, false, false)
		if locks := m.Members.RecallLocks(n.Name); locks != "" {
			if err := status.RestoreRetained(locks); err != nil {
				m.out.Warnf("remote", n.Name, "cannot read the saved shutdown locks of %s: %v", n.Name, err)
			}
		}
	case !isInUse && (isAdded || !c.Options().StartupFencing):
		// A wrong address must not get a new machine fenced, nor after a restart. A deletion needs an entry.
		m.markInUse(n)
		m.forget(n)
	default:
		n.confirmed, n.unseen, n.isNew = false, true, isColdStart || !isInUse
		if status.SetRecord(n.Address, true, false); !isInUse {
			m.markInUse(n)
		}
	}
}
