package fenced

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/plan"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/internal/mesh"
)

// adopt takes a view that is in force from now on. Only the loop calls it.
func (d *Daemon) adopt(now time.Time, old, v *api.View) {
	addrs := map[string][]string{}
	for _, n := range v.Nodes {
		addrs[n.Name] = n.Addrs
	}
	for _, m := range v.Members {
		addrs[m.Name] = m.Addrs
	}
	d.addrs.Store(&addrs)
	d.meet(v)
	for id, from := range d.state.orders {
		if d.state.peers[from] == nil {
			d.withdraw(now, id)
		}
	}
	d.give(now, plan.ViewChanged{View: v}, device.Nodes{IDs: device.NodeIDs(v.Nodes), Members: v.Members})
	d.state.mappings.book.See(v)
	// A suspect or the loss of a node changes no mapping, and is urgent.
	if old == nil || len(v.Members) >= len(old.Members) && (len(v.Suspects) == 0 || v.Ring != old.Ring) {
		d.configureMappings(now)
	}
	d.watchSuspects(now)
	if old == nil || old.Token != v.Token || ownIncarnation(old) != ownIncarnation(v) {
		d.spawn(d.checkBudget)
	}
}

func ownIncarnation(v *api.View) api.Incarnation {
	if m := v.Member(v.Local); m != nil {
		return m.Incarnation
	}
	return 0
}

// resolve is where a node's fenced listens, on each of its links.
func (d *Daemon) resolve(node string) []string {
	var hosts []string
	for _, a := range (*d.addrs.Load())[node] {
		hosts = append(hosts, mesh.HostPort(a, d.port))
	}
	return hosts
}
