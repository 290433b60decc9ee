package clusterfile

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
)

// After the cluster has agreed on a new file, every key takes effect on every node at once. Restarts and Follows name the
// exceptions.

// Restart is a changed key that takes effect only when something is restarted.
type Restart struct {
	Key string `json:"key"`
	// How says what has to be done, as a sentence for people.
	How string `json:"how"`
}

// stopAndStart describes how to restart the stack of a node without interrupting the cluster's services.
const stopAndStart = "do a rolling restart: on each node in turn, hcs cluster stop, then hcs cluster start"

// Restarts lists the keys that differ from the file in force and do not take effect by themselves.
func (f *File) Restarts(now *File) []Restart {
	var list []Restart
	if f.System.Realtime != now.System.Realtime {
		list = append(list, Restart{"system.sched_rr", "corosyncd sets its priority at startup; " + stopAndStart})
	}
	if f.System.Nice != now.System.Nice {
		list = append(list, Restart{"system.priority", "corosyncd sets its priority at startup; " + stopAndStart})
	}
	return append(list, f.Quorum.restarts(now.Quorum)...)
}

// restarts are the options of votequorum that a running corosyncd does not change, as Corosync does not. What they allow
// rests on what has happened since the start.
func (q Quorum) restarts(now Quorum) []Restart {
	var list []Restart
	for _, x := range []struct {
		key     string
		changed bool
	}{
		{"auto_tie_breaker", q.AutoTieBreaker != now.AutoTieBreaker},
		{"auto_tie_breaker_node", q.TieBreaker != now.TieBreaker || !slices.Equal(q.TieBreakerNodes, now.TieBreakerNodes)},
		{"last_man_standing", q.LastManStanding != now.LastManStanding},
		{"last_man_standing_window", q.LastManWindow != now.LastManWindow},
		{"allow_downscale", q.AllowDownscale != now.AllowDownscale},
		{"expected_votes_tracking", q.ExpectedTracking != now.ExpectedTracking},
	} {
		if x.changed {
			list = append(list, Restart{"quorum." + x.key, "corosyncd reads it at startup; " + stopAndStart})
		}
	}
	// The others bring their wait_for_all along. two_node and a quorum device do so at once.
	if len(list) == 0 && q.WaitForAll != now.WaitForAll && q.TwoNode == now.TwoNode && (q.Device == nil) == (now.Device == nil) {
		list = append(list, Restart{"quorum.wait_for_all", "corosyncd reads it at startup; " + stopAndStart})
	}
	return list
}

// Follows says why a file cannot replace the one in force while these members are running.
func (f *File) Follows(now *File, members []api.Member) error {
	var errs []error
	if f.Cluster.Name != now.Cluster.Name {
		errs = append(errs, fmt.Errorf("cluster.name: the name of cluster %s cannot be changed. To rename it, "+
			"create a new cluster: hcs cluster destroy on every node, then hcs cluster init", now.Cluster.Name))
	}
	for _, p := range []struct {
		key       string
		now, next int
	}{{"port", now.Cluster.Port, f.Cluster.Port}, {"crmd_port", now.Cluster.CRMPort, f.Cluster.CRMPort}, {"fenced_port", now.Cluster.FencedPort, f.Cluster.FencedPort}} {
		if p.now != p.next {
			errs = append(errs, fmt.Errorf("cluster.%s: nodes with different ports cannot communicate, so it stays "+
				"%d while any node runs; stop every node (hcs cluster stop), change it in "+
				"/etc/holdfast/cluster.toml on each, and start them again", p.key, p.now))
		}
	}
	return errors.Join(append(errs, f.CPG.checkChange(now.CPG), f.KeepsMembers(members), f.KeepsQuorum(now, members))...)
}

// KeepsQuorum says why members that have quorum by the file in force would lose it.
func (f *File) KeepsQuorum(now *File, members []api.Member) error {
	have, need := f.votes(members)
	if had, needed := now.votes(members); have >= need || had < needed {
		return nil
	}
	return fmt.Errorf("quorum: the cluster would lose quorum and stop every resource: %d votes are present, %d "+
		"would be needed. Start or join the missing nodes first, or correct quorum.expected_votes and the nodes' "+
		"votes", have, need)
}

// votes are those that members have by the file, and how many they need. A quorum device is taken to be on their side.
func (f *File) votes(members []api.Member) (have, need int) {
	expected := 0
	for _, n := range f.Nodes {
		expected += n.Votes
		if slices.ContainsFunc(members, func(m api.Member) bool { return m.ID == n.ID }) {
			have += n.Votes
		}
	}
	if f.Quorum.Device != nil {
		expected, have = expected+f.Quorum.Device.Votes, have+f.Quorum.Device.Votes
	}
	if f.Quorum.ExpectedVotes > 0 {
		expected = f.Quorum.ExpectedVotes
	}
	switch {
	case f.Quorum.TwoNode:
		return have, 1
	case f.Quorum.AutoTieBreaker && expected%2 == 0: // maybe they are the half that goes on
		return have, expected / 2
	}
	return have, expected/2 + 1
}

// KeepsMembers says why a file cannot take effect while these members are running. The other nodes know each member by its
// name and id. If these changed, they would refuse its packets, and a healthy node would be lost and fenced.
func (f *File) KeepsMembers(members []api.Member) error {
	var errs []error
	for _, m := range members {
		n := f.Node(m.Name)
		switch {
		case n == nil:
			errs = append(errs, fmt.Errorf(
				"node %s is missing from the file but is still a member: stop it before you remove it", m.Name))
		case n.ID != m.ID:
			errs = append(errs, fmt.Errorf("node %s is a member with id %d and cannot get id %d while it runs", m.Name, m.ID, n.ID))
		}
	}
	return errors.Join(errs...)
}

// Relinked compares a file with its successor and lists the nodes that keep no link. A link is the same if its number and
// both of its addresses are the same. Nodes that are running learn of the change. A node that is down when the links change
// does not find the others with its old file.
func (f *File) Relinked(now *File) []string {
	var names []string
	for _, n := range f.Nodes {
		was := now.Node(n.Name)
		if was == nil {
			continue
		}
		kept := slices.ContainsFunc(f.Nodes, func(o Node) bool {
			before := now.Node(o.Name)
			if o.ID == n.ID || before == nil {
				return false
			}
			for link := range min(len(n.Links), len(was.Links), len(o.Links), len(before.Links)) {
				if n.Links[link] == was.Links[link] && o.Links[link] == before.Links[link] {
					return true
				}
			}
			return false
		})
		if !kept && len(f.Nodes) > 1 {
			names = append(names, n.Name)
		}
	}
	return names
}
