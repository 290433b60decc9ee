package quorum

import (
	"fmt"

	"github.com/holdfast-ha/holdfast/api"
)

// Checkpoint is the state of a node that is quorate alone. After a restart, no other member could tell it that state.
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
}

// describeRules must return the same text in every version, or an upgrade discards the checkpoint.
func (c *Config) describeRules() string {
	return fmt.Sprint(c.Self, c.Nodes, c.Expected, c.TwoNode, c.Device.Votes)
}

// Checkpoint returns the state for Resume, and whether this node is quorate alone.
func (m *Machine) Checkpoint() (Checkpoint, bool) {
	if !m.quorate || len(m.members) != 1 {
		return Checkpoint{}, false
	}
	return Checkpoint{Rules: m.cfg.describeRules(), Votes: m.cfg.Votes, Expected: m.expected, Whole: m.whole,
		Most: m.most, Needed: m.quorum, Lowest: m.lowest, Highest: m.highest}, true
}

// Resume makes the first view, which must follow at once, the successor of the checkpoint's. It reports false if
// the settings have changed since.
func (m *Machine) Resume(c Checkpoint) bool {
	if c.Rules != m.cfg.describeRules() {
		return false
	}
	m.members, m.acted = []api.NodeID{m.cfg.Self}, []api.NodeID{m.cfg.Self}
	m.quorate, m.waiting = true, false
	m.cfg.Votes, m.node(m.cfg.Self).votes = c.Votes, c.Votes
	m.expected, m.whole, m.most, m.quorum = c.Expected, c.Whole, c.Most, c.Needed
	m.lowest, m.highest = c.Lowest, c.Highest
	return true
}
