package vsync

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// silenceTimeout is how long a peer may send nothing before it is listed as silent.
const silenceTimeout = 5 * statusInterval

// SilentPeers returns the members of the view whose daemons are not heard.
func (m *Machine) SilentPeers(now time.Time) []api.NodeID {
	return slices.DeleteFunc(slices.Clone(m.view.Members), func(id api.NodeID) bool {
		return id == m.cfg.Self.ID || now.Sub(m.heard[id]) < silenceTimeout
	})
}

// checkSilence evicts a member whose heartbeats arrive but whose daemon does not answer, if group members are waiting
// for it. A silent newcomer blocks nobody while the installed ring is intact.
func (m *Machine) checkSilence(now time.Time) {
	if now.Sub(m.tick) > silenceTimeout { // this process has stalled, so the silence may be its own
		m.resetSilence(now)
	}
	silent := m.SilentPeers(now)
	if !m.view.Quorate || len(m.processes) == 0 {
		return
	}
	for _, id := range silent {
		blocks := !m.isRingIntact() || slices.Contains(m.ring.NodeIDs(), id)
		if blocks && now.Sub(m.heard[id]) >= m.evictionDelay(id, silent) {
			m.out = append(m.out, Evict{id})
		}
	}
}

func (m *Machine) resetSilence(now time.Time) {
	for _, id := range m.view.Members {
		m.heard[id] = now
	}
}

// evictionDelay staggers the two ends of a broken connection, so that they do not fence each other. The side that
// hears more nodes goes first, then the side with the lowest id, then the lower id of the two.
func (m *Machine) evictionDelay(target api.NodeID, silent []api.NodeID) time.Duration {
	delay := max(m.cfg.EvictAfter, 2*m.view.Grace)
	switch all := len(m.view.Members); {
	case 2*len(silent) > all, 2*len(silent) == all && silent[0] == m.view.Members[0]:
		delay *= 3
	case target < m.cfg.Self.ID:
		delay *= 2
	}
	return delay
}
