package broker

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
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
	// reconnectInterval is the backoff after corosyncd's stream of views has ended.
	reconnectInterval = time.Second
)

// monitor polls crmd's status while somebody asks for it. Unlike a CIB watch, polling costs crmd the same during a
// failover as when idle, whatever the number of pages, and it notices a crmd that hangs. Membership is not polled:
// corosyncd pushes it.
type monitor struct {
	crm, corosync *ipc.Client
	membership    atomic.Pointer[membership]

	mu              sync.Mutex // held during a poll
	pulse           protocol.Pulse
	polled, changed time.Time
}

// membership is one view of corosyncd.
type membership struct {
	members  string // as in protocol.Pulse
	replaced chan struct{}
}

func newMonitor(dirs paths.Dirs) *monitor {
	m := &monitor{crm: ipc.NewClient(dirs.Socket("crmd")), corosync: ipc.NewClient(dirs.Socket("corosyncd"))}
	m.membership.Store(&membership{replaced: make(chan struct{})})
	return m
}

func (m *monitor) setMembers(members []api.Member) {
	var ids []string
	for _, member := range members {
		ids = append(ids, member.ID.String())
	}
	close(m.membership.Swap(&membership{strings.Join(ids, " "), make(chan struct{})}).replaced)
}

// followViews wakes the waiters at each new view, until ctx ends.
func (m *monitor) followViews(ctx context.Context) {
	for ctx.Err() == nil {
		_ = ipc.Watch(ctx, m.corosync, api.PathViews, func(v api.View) error { // crmd reports a missing corosyncd
			m.setMembers(v.Members)
			return nil
		})
		m.setMembers(nil)
		select {
		case <-time.After(reconnectInterval):
		case <-ctx.Done():
		}
	}
}

// read returns a pulse with the current members, and a status of crmd that is at most maxAge old.
func (m *monitor) read(maxAge time.Duration) protocol.Pulse {
	pulse := m.poll(maxAge)
	pulse.Members = m.membership.Load().members
	return pulse
}

func (m *monitor) poll(maxAge time.Duration) protocol.Pulse {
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
	pulse := m.poll(pollInterval / 2)
	for {
		view := m.membership.Load()
		if pulse.Members = view.members; pulse.Key() != after {
			return pulse
		}
		// All waiters wake at the same instants, so that they share one poll.
		select {
		case <-time.After(time.Until(time.Now().Truncate(pollInterval).Add(pollInterval))):
			pulse = m.poll(pollInterval / 2)
		case <-view.replaced:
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
