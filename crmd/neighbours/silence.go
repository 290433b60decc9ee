package neighbours

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// NoteJoin records that a node has joined this DC, or that this node has joined it. That is a sign of life, which can
// come seconds before the stream of its vitals is connected again.
func (n *Neighbours) NoteJoin(node string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.listeners[node] != nil {
		n.expectedSince[node] = time.Now()
	}
}

// MarkSilent returns a status that also names the silent crmds on which it depends: the members' on the DC, and the
// DC's on another node. Nodes report only changes to the DC, so a firewall or a hung crmd looks like an idle cluster
// until TCP or a request times out. Vitals come every second, and reveal that sooner. The controller does not use them.
func (n *Neighbours) MarkSilent(s api.CRMStatus) api.CRMStatus {
	peers := n.observer.Nodes()
	n.mu.Lock()
	defer n.mu.Unlock()
	return markSilent(s, peers, n.expectedSince, time.Now())
}

func markSilent(s api.CRMStatus, peers []api.NodeAlarms, expectedSince map[string]time.Time, now time.Time,
) api.CRMStatus {
	unreachable := map[string]string{}
	for node, since := range expectedSince {
		p := api.NodeAlarms{Node: node, Age: now.Sub(since).Milliseconds()}
		if i := slices.IndexFunc(peers, func(p api.NodeAlarms) bool { return p.Node == node && p.Age >= 0 }); i >= 0 {
			p.Age = min(p.Age, peers[i].Age)
		}
		if !p.IsOutdated() || !hasHeartbeats(&s.View, p.Node) {
			continue
		}
		switch silence := time.Duration(p.Age/1000) * time.Second; {
		case s.DC == s.Node:
			unreachable[p.Node] = fmt.Sprintf("it has been silent for %v", silence)
		case s.DC == p.Node && s.StaleStatus == "":
			s.StaleStatus = fmt.Sprintf("crmd on the DC %s has been silent for %v", p.Node, silence)
		}
	}
	maps.Copy(unreachable, s.Unreachable) // the controller's reason is more precise, and its map is shared
	s.Unreachable = unreachable
	return s
}

// hasHeartbeats reports whether a node is an unsuspected member. The view already explains the silence of any other.
func hasHeartbeats(v *api.View, node string) bool {
	return slices.ContainsFunc(v.Members, func(m api.Member) bool { return m.Name == node && !v.IsSuspect(m.ID) })
}
