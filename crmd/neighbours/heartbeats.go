package neighbours

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// pulse is what corosyncd has last said of the heartbeats. One goroutine, a source of the vitals, owns it.
type pulse struct {
	at       int64 // of the last answer, on corosyncd's clock; 0 after a failure
	answered int64
	links    map[linkKey]api.LinkStatus
	// asking tells that silent members are being asked whether they are there.
	asking atomic.Bool
}

type linkKey struct {
	node api.NodeID
	link int
}

// Heartbeats asks corosyncd how well the heartbeats work.
func (n *Neighbours) Heartbeats(ctx context.Context) api.HeartbeatVitals {
	p := &n.pulse
	since := p.at
	if since == 0 {
		since = time.Now().Add(-time.Second).UnixMilli()
	}
	var a api.Pulse
	path := fmt.Sprintf("%s?since=%d", api.PathPulse, since)
	if v := n.cfg.View(); v != nil {
		for _, x := range v.Nodes {
			if n.isWatched(x.Name) {
				path += "&node=" + x.ID.String()
			}
		}
	}
	if err := n.cfg.Corosync.Call(ctx, http.MethodGet, path, nil, &a); err != nil {
		p.at, p.links = 0, nil
		return api.HeartbeatVitals{Error: err.Error(), Answered: p.answered}
	}
	p.answered = time.Now().UnixMilli()
	h := api.HeartbeatVitals{Known: true, Answered: p.answered, Token: a.Token, Interval: a.Interval, Late: a.Late, Realtime: a.Realtime}
	now := make(map[linkKey]api.LinkStatus, len(a.Links))
	for _, l := range a.Links {
		name := n.cfg.Name(l.Node)
		if l.Node == n.cfg.ID || name == "" || l.LastHeard == 0 || !n.isWatched(name) {
			continue
		}
		k := linkKey{l.Node, l.Link}
		now[k] = l
		v := api.LinkVitals{Link: l.Link, Node: name, Up: l.Connected, RTT: l.RTT, Silent: max(0, a.At-l.LastHeard)}
		if was, ok := p.links[k]; ok && l.Received >= was.Received {
			v.Received, v.Lost, v.Flaps = l.Received-was.Received, l.Lost-min(l.Lost, was.Lost), l.Flaps-min(l.Flaps, was.Flaps)
		}
		h.Links = append(h.Links, v)
	}
	p.at, p.links = a.At, now
	n.askSilent(&h)
	return h
}

// askSilent asks the crmds of members that have missed two heartbeats on every link whether they are there. An answer means that the
// host does not schedule its corosyncd; none means that the network is cut, or the host gone.
func (n *Neighbours) askSilent(h *api.HeartbeatVitals) {
	v := n.cfg.View()
	if v == nil {
		return
	}
	shortest := make(map[string]int64) // silence of each node, in ms
	for _, l := range h.Links {
		if s, ok := shortest[l.Node]; !ok || l.Silent < s {
			shortest[l.Node] = l.Silent
		}
	}
	silent := make(map[string]int64)
	for _, m := range v.Members {
		if ms, ok := shortest[m.Name]; ok && ms > 5*h.Interval/2 {
			silent[m.Name] = ms
		}
	}
	if len(silent) == 0 || !n.pulse.asking.CompareAndSwap(false, true) {
		return
	}
	n.cfg.Spawn(func(ctx context.Context) {
		pause := time.After(knockTimeout)
		n.knockAll(ctx, silent)
		select {
		case <-pause:
		case <-ctx.Done():
		}
		n.pulse.asking.Store(false)
		n.observer.Poke() // while it lasts, there are four samples a second
	})
}
