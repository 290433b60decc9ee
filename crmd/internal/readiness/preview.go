package readiness

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/fencing/devices"
)

// Preview returns the findings and the unchecked items that a change would add. It returns false if it was canceled.
func Preview(before, after Input) (api.Readiness, bool) {
	after.Facts.Nodes = forgetChangedDevices(after.Facts.Nodes, devices.Read(before.Doc, before.Now),
		devices.Read(after.Doc, after.Now))
	old, isOldComplete := Evaluate(before)
	next, isComplete := Evaluate(after)
	known := map[[3]string]bool{}
	for _, f := range old.Findings {
		known[[3]string{f.Check, f.Subject, f.Summary}] = true
	}
	return api.Readiness{
		Findings: slices.DeleteFunc(next.Findings, func(f api.Finding) bool {
			return known[[3]string{f.Check, f.Subject, f.Summary}]
		}),
		Unchecked: without(next.Unchecked, old.Unchecked...),
	}, isOldComplete && isComplete
}

// forgetChangedDevices removes what fenced knows of devices that get other parameters, because it no longer applies.
func forgetChangedDevices(nodes []api.NodeFacts, before, after api.FenceConfig) []api.NodeFacts {
	stays := map[string]bool{devices.Watchdog: true}
	for _, d := range after.Devices {
		stays[d.ID] = slices.ContainsFunc(before.Devices, func(old api.FenceDevice) bool {
			return old.ID == d.ID && old.Agent == d.Agent && maps.Equal(old.Params, d.Params)
		})
	}
	nodes = slices.Clone(nodes)
	for i, n := range nodes {
		if n.Fencing == nil {
			continue
		}
		h := *n.Fencing
		h.Paths = slices.DeleteFunc(slices.Clone(h.Paths), func(w api.FenceWay) bool { return !stays[w.Device] })
		h.Mappings = slices.DeleteFunc(slices.Clone(h.Mappings),
			func(m api.FenceMapping) bool { return !stays[m.Device] })
		nodes[i].Fencing = &h
	}
	return nodes
}

// ProjectView returns the view that the present members would have with a cluster file. A new quorum device is
// assumed to vote.
func ProjectView(v api.View, file *clusterfile.File) api.View {
	q := &v.Quorum
	v.Nodes, v.Members, q.Expected = nil, slices.Clone(v.Members), 0
	for _, n := range file.Nodes {
		var addrs []string
		for _, link := range n.Links {
			addrs = append(addrs, link.String())
		}
		v.Nodes = append(v.Nodes, api.ConfiguredNode{ID: n.ID, Name: n.Name, Addrs: addrs, Votes: n.Votes})
		q.Expected += n.Votes
		if m := v.Member(n.ID); m != nil {
			m.Votes, m.Addrs = n.Votes, addrs
		}
	}
	device := file.Quorum.Device
	if (device == nil) != (q.Device.Votes == 0) {
		q.Device = api.QuorumDevice{Alive: device != nil, Cast: device != nil}
		for i := range v.Members {
			v.Members[i].Device = ""
		}
	}
	if device != nil {
		q.Device.Votes, q.Expected = device.Votes, q.Expected+device.Votes
	}
	if file.Quorum.ExpectedVotes > 0 {
		q.Expected = file.Quorum.ExpectedVotes
	}
	if q.Needed, q.Flags = q.Expected/2+1, nil; file.Quorum.TwoNode {
		q.Needed = 1
	}
	if file.Quorum.AutoTieBreaker {
		q.Flags = []string{"AutoTieBreaker"}
	}
	return v
}
