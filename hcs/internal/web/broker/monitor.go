package broker

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

const (
	pollInterval = 100 * time.Millisecond
	pollTimeout  = 3 * time.Second
	// settleTime is how long nothing must change before expensive queries run again.
	settleTime = time.Second
)

// monitor polls crmd's status while somebody asks for it. Unlike a CIB watch, polling costs crmd the same during a
// failover as when idle, whatever the number of pages, and it notices a crmd that hangs.
type monitor struct {
	crm *ipc.Client

	mu              sync.Mutex // held during a poll
	pulse           protocol.Pulse
	polled, changed time.Time
}

func newMonitor(dirs paths.Dirs) *monitor { return &monitor{crm: ipc.NewClient(dirs.Socket("crmd"))} }

// read returns a pulse that is at most maxAge old.
func (m *monitor) read(maxAge time.Duration) protocol.Pulse {
	asked := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	if asked.Sub(m.polled) < maxAge {
		return m.pulse
	}
	ctx, cancel := context.WithTimeout(context.Background(), pollTimeout)
	defer cancel()
	var status api.CRMStatus
	err := m.crm.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &status)
	pulse, now := describeStatus(&status, err), time.Now()
	// After a pause in polling, it is unknown when the change happened.
	if pulse.Change != m.pulse.Change && now.Sub(m.polled) < pollTimeout+settleTime {
		m.changed = now
	}
	pulse.Settled = now.Sub(m.changed) >= settleTime
	m.pulse, m.polled = pulse, now
	return pulse
}

// await returns as soon as the key of the pulse differs from after, or when ctx ends.
func (m *monitor) await(ctx context.Context, after string) protocol.Pulse {
	for {
		pulse := m.read(pollInterval / 2)
		if pulse.Key() != after {
			return pulse
		}
		// All waiters wake at the same instants, so that they share one poll.
		select {
		case <-time.After(time.Until(time.Now().Truncate(pollInterval).Add(pollInterval))):
		case <-ctx.Done():
			return pulse
		}
	}
}

func describeStatus(st *api.CRMStatus, err error) protocol.Pulse {
	if err != nil {
		return protocol.Pulse{Change: "down", Down: true, Stale: "crmd does not answer on this node."}
	}
	st.View.At = 0
	raw, _ := json.Marshal(st) // of plain values
	sum := sha256.Sum256(raw)
	p := protocol.Pulse{View: fmt.Sprint(st.View.Ring.Rep, ".", st.View.Ring.Seq), Change: fmt.Sprintf("%x", sum[:8])}
	switch {
	case st.View.Stale:
		p.Stale = "This node's membership view is out of date."
	case !st.View.Quorum.Quorate:
		p.Stale = "This node has no quorum. Other nodes may have continued without it."
	case st.StaleStatus != "": // its text may name what the user must not see
		p.Stale = "This node does not receive the cluster's status from the DC."
	}
	return p
}
