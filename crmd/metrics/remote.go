package metrics

import (
	"github.com/holdfast-ha/holdfast/internal/exposition"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// addRemoteNodes adds where the cluster reaches each remote, guest and bundle node, and how many replicas of each
// bundle run.
func addRemoteNodes(p *exposition.Page, m *model.Model) {
	hostOf := func(r *model.Resource) string {
		if r == nil || m.State.Current(r) == nil {
			return ""
		}
		return m.State.Current(r).Name
	}
	for _, n := range m.Nodes {
		if n.Connection == nil {
			continue
		}
		kind, container := "remote", ""
		if n.IsGuest() {
			kind, container = "guest", n.Connection.Container.ID
		}
		if n.IsBundleNode() {
			kind = "bundle"
		}
		p.Gauge("holdfast_remote_node_info",
			"Remote, guest and bundle nodes, with the hosts of their connection and container; value is always 1.").
			Add(1, "node", n.Name, "kind", kind,
				"connected_from", hostOf(n.Connection), "container", container, "host", hostOf(n.Connection.Container))
	}
	for _, r := range m.Resources {
		if r.Bundle != nil {
			addBundle(p, m, r)
		}
	}
}

func addBundle(p *exposition.Page, m *model.Model, r *model.Resource) {
	var running, promoted float64
	for _, rep := range r.Bundle.List {
		service := rep.Container
		if rep.Child != nil {
			service = rep.Child
		}
		host, st := m.State.Current(rep.Container), m.State.Rsc(service)
		if host == nil || m.State.Node(host).Unclean || len(st.Running) == 0 || st.Failed {
			continue
		}
		if running++; st.Role == model.Promoted {
			promoted++
		}
	}
	g := p.Gauge("holdfast_bundle_replicas", "Replicas of a bundle that are configured, running and promoted.")
	g.Add(float64(len(r.Bundle.List)), "bundle", r.ID, "state", "configured")
	g.Add(running, "bundle", r.ID, "state", "running")
	g.Add(promoted, "bundle", r.ID, "state", "promoted")
}
