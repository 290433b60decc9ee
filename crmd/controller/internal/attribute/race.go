package attribute

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
)

// Two nodes agree in advance which of them wins a fence race: the DC proposes the winner, and its peer confirms it.
// What the DC does after the links have failed therefore changes nothing.

// raceProposal is the cluster-wide attribute with the DC's proposal for cluster.RaceWinner.
const raceProposal = "#fence-race-proposal"

func (m *Machine) hasTwoMembers() bool { return len(m.c.View.Nodes) == 2 && len(m.c.View.Members) == 2 }

// proposeRaceWinner proposes the node with the higher load, or else the lower id. Each plan repeats the proposal until
// it is confirmed.
func (m *Machine) proposeRaceWinner(now time.Time, load map[string]int) {
	if !m.hasTwoMembers() {
		return
	}
	winner, other := m.c.View.Members[0], m.c.View.Members[1]
	if lead := load[winner.Name] - load[other.Name]; lead < 0 || lead == 0 && other.ID < winner.ID {
		winner = other
	}
	u := api.AttrUpdate{Op: "update", Node: api.ClusterScope, Name: raceProposal, Value: winner.Name, Private: true}
	if m.c.FindRaceWinner() != winner.Name {
		u.Op = "update-both" // also sends an unchanged value
	}
	m.set(now, u)
}

// confirmRaceWinner confirms the peer's latest proposal if it is among the received entries.
func (m *Machine) confirmRaceWinner(now time.Time, received []attrs.Entry) {
	latest := m.Store.Entry(raceProposal, api.ClusterScope)
	if !m.hasTwoMembers() || latest.Version.Writer == m.c.Node {
		return
	}
	for _, e := range received {
		if e.Name == raceProposal && e.Version == latest.Version {
			m.set(now, api.AttrUpdate{Op: "update-both", Node: api.ClusterScope, Name: cluster.RaceWinner,
				Value: e.Value, Private: true})
		}
	}
}
