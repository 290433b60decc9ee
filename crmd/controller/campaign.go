package controller

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// campaign makes the survivors stand for election one after the other, beginning with the lowest id. Raft does not elect a
// node that misses entries, so the first one cannot always win.
func (m *Machine) campaign(now time.Time) {
	r := &m.role
	voters := slices.DeleteFunc(slices.Clone(m.view.Members), func(x api.Member) bool { return !slices.Contains(m.raft.Voters, x.Name) })
	at := slices.IndexFunc(voters, func(x api.Member) bool { return x.Name == m.cfg.Node })
	if at < 0 || status.Find(m.status, m.statusNode(m.cfg.Node)).Get("expected") == "down" { // it leaves, and has handed over the lead
		return
	}
	turn := func() time.Time {
		// The rounds begin after 0, 1, 3, 7, 15, 31, 47, ... turns of all nodes, because an election that failed once will
		// probably fail again.
		rounds := 1<<min(r.campaigned, 4) - 1 + 16*max(0, r.campaigned-4)
		wait := time.Duration(at+rounds*len(voters)) * m.cfg.Times.Stagger
		if !r.follows && !r.leads {
			wait += m.cfg.Times.Listen
		}
		return r.leaderless.Add(wait)
	}
	if !now.Before(turn()) {
		r.campaigned++
		gone := r.follows && m.memberNamed(r.followed) == nil && m.memberNamed(r.shown) == nil
		m.emit(Campaign{Ask: !gone && m.raft.Leader == ""})
	}
	r.next = turn()
}
