package quorum

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
)

// With auto_tie_breaker, last_man_standing or allow_downscale, each view sets the conditions under which the next one
// is quorate. Members adopt a view one by one, so after a partition some of them may still apply earlier conditions.

// Conditions say which part of a quorate view stays quorate.
type Conditions struct {
	Members    []api.NodeID `json:"members,omitempty"`
	Expected   int          `json:"expected"`
	TieBreaker api.NodeID   `json:"tie_breaker,omitempty"`
}

// unknownConditions stand for those from before this node became quorate. No partition meets them.
var unknownConditions = Conditions{}

func (c Conditions) equal(o Conditions) bool {
	return c.Expected == o.Expected && c.TieBreaker == o.TieBreaker && slices.Equal(c.Members, o.Members)
}

func (c *Config) hasChangingConditions() bool {
	return c.AutoTieBreaker || c.LastManStanding || c.AllowDownscale
}

// isHeard reports whether a member is known to have adopted the present view.
func (m *Machine) isHeard(id api.NodeID) bool {
	n := m.node(id)
	return id == m.cfg.Self || n != nil && n.here
}

// isViewConfirmed reports whether every member has been heard in the present view. Until then, a member may never
// adopt it, and would then continue without this node and without fencing it.
func (m *Machine) isViewConfirmed() bool {
	return !slices.ContainsFunc(m.members, func(id api.NodeID) bool { return !m.isHeard(id) })
}

// trackConditions runs after each verdict.
func (m *Machine) trackConditions(wasQuorate bool) {
	switch {
	case !m.quorate || !m.cfg.hasChangingConditions() || m.isViewConfirmed():
		m.earlier = nil
	case !wasQuorate:
		m.earlier = []Conditions{unknownConditions}
	}
}

// leaveView runs before the next view is adopted. If that loses a member that may apply earlier conditions, it keeps
// the quorum only if it meets those too.
func (m *Machine) leaveView(next View) {
	if !m.quorate || !m.cfg.hasChangingConditions() {
		return
	}
	losesUnheard := slices.ContainsFunc(m.members, func(id api.NodeID) bool {
		return !m.isHeard(id) && !slices.Contains(next.Members, id) && !slices.Contains(next.Left, id)
	})
	isUnmet := func(c Conditions) bool { return !m.meetsConditions(c, next.Members) }
	if losesUnheard && slices.ContainsFunc(m.earlier, isUnmet) {
		m.note("a member was lost before it had confirmed the last view, and may be in a quorate partition")
		m.quorate, m.waiting, m.earlier = false, m.cfg.WaitForAll, nil
		return
	}
	c := Conditions{Members: m.members, Expected: m.expected, TieBreaker: m.findTieBreaker(m.members)}
	if !slices.ContainsFunc(m.earlier, c.equal) {
		m.earlier = append(m.earlier, c)
	}
}

// meetsConditions counts a joining node only if no votes had been given up, as inherits does.
func (m *Machine) meetsConditions(c Conditions, members []api.NodeID) bool {
	votes := 0
	for _, id := range members {
		if c.Expected >= m.most || slices.Contains(c.Members, id) {
			votes += m.Votes(id)
		}
	}
	return 2*votes > c.Expected || 2*votes == c.Expected && slices.Contains(members, c.TieBreaker)
}

// findTieBreaker returns the node whose half of a view stays quorate, or 0.
func (m *Machine) findTieBreaker(view []api.NodeID) api.NodeID {
	switch {
	case !m.cfg.AutoTieBreaker:
		return 0
	case m.cfg.TieBreaker == TieBreakerLowest:
		return m.lowest
	case m.cfg.TieBreaker == TieBreakerHighest:
		return m.highest
	}
	for _, id := range m.cfg.TieBreakerNodes {
		if slices.Contains(view, id) {
			return id
		}
	}
	return 0
}
