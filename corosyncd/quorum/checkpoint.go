package quorum

import (
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
)

// Checkpoint is the state of a quorate node. After a restart, there may be no other member to tell it that state.
type Checkpoint struct {
	// Rules are the settings under which the node was quorate.
	Rules    string     `json:"rules"`
	Votes    int        `json:"votes"`
	Expected int        `json:"expected"`
	Whole    int        `json:"whole"`
	Most     int        `json:"most"`
	Needed   int        `json:"needed"`
	Lowest   api.NodeID `json:"lowest"`
	Highest  api.NodeID `json:"highest"`
	// Earlier is set while the view is not confirmed.
	Earlier []Conditions `json:"earlier,omitempty"`
	// Peers are the votes of the other members.
	Peers map[api.NodeID]int `json:"peers,omitempty"`
}

// describeRules must return the same text in every version, or an upgrade discards the checkpoint.
func (c *Config) describeRules() string {
	return fmt.Sprint(c.Self, c.Nodes, c.Expected, c.TwoNode, c.Device.Votes)
}

// Checkpoint returns the state for Resume, and whether this node is quorate and past wait_for_all.
func (m *Machine) Checkpoint() (Checkpoint, bool) {
	if !m.quorate || m.waiting {
		return Checkpoint{}, false
	}
	peers := map[api.NodeID]int{}
	for _, id := range m.members {
		if id != m.cfg.Self {
			peers[id] = m.Votes(id)
		}
	}
	return Checkpoint{Rules: m.cfg.describeRules(), Votes: m.cfg.Votes, Expected: m.expected, Whole: m.whole,
		Most: m.most, Needed: m.quorum, Lowest: m.lowest, Highest: m.highest, Peers: peers,
		Earlier: slices.Clone(m.earlier)}, true
}

// Resume makes the first view, which must follow at once, the successor of the checkpoint's. It reports false if
// the settings have changed since.
func (m *Machine) Resume(c Checkpoint) bool {
	if c.Rules != m.cfg.describeRules() {
		return false
	}
	m.members = slices.AppendSeq([]api.NodeID{m.cfg.Self}, maps.Keys(c.Peers))
	slices.Sort(m.members)
	m.acted = slices.Clone(m.members)
	for _, id := range m.members {
		if m.node(id) == nil {
			m.nodes = append(m.nodes, node{id: id, votes: c.Peers[id]})
		}
	}
	m.quorate, m.waiting = true, false
	m.cfg.Votes, m.node(m.cfg.Self).votes = c.Votes, c.Votes
	m.expected, m.whole, m.most, m.quorum = c.Expected, c.Whole, c.Most, c.Needed
	m.lowest, m.highest, m.earlier = c.Lowest, c.Highest, slices.Clone(c.Earlier)
	return true
}
