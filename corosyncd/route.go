package corosyncd

import (
	"net/http"
	"slices"
	"sync/atomic"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// routes are the links by which each node can be reached at present, the preferred ones first. The core makes them;
// everybody may read them.
type routes struct {
	connected atomic.Pointer[map[api.NodeID][]int]
	turn      atomic.Uint64 // of the links that are used in turn
	// changed is closed at the next change of a link; nil while nobody waits.
	changed atomic.Pointer[chan struct{}]
}

// announce wakes those who wait for a change. It takes no lock, because the core calls it.
func (r *routes) announce() {
	if waiting := r.changed.Swap(nil); waiting != nil {
		close(*waiting)
	}
}

// nextChange returns a channel that is closed at the next change of a link.
func (r *routes) nextChange() <-chan struct{} {
	for fresh := make(chan struct{}); ; {
		if r.changed.CompareAndSwap(nil, &fresh) {
			return fresh
		}
		if shared := r.changed.Load(); shared != nil {
			return *shared
		}
	}
}

// linkChanges streams the links, so that the TCP connections of the other daemons can follow them. With delta=1, the
// lists after the first have only the nodes of which a link has changed, and the stream ends if the set of links does.
func (d *Daemon) linkChanges(w http.ResponseWriter, r *http.Request) {
	var sent []api.LinkStatus
	for stream := ipc.NewStream(w); ; {
		changed := d.routes.nextChange()
		var list []api.LinkStatus
		if d.core.do(r.Context(), func() { list = d.core.engine.Links() }) != nil {
			return
		}
		news, isComparable := list, true
		if sent != nil && r.URL.Query().Get("delta") == "1" {
			news, isComparable = findChangedLinks(sent, list)
		}
		if sent = list; !isComparable || len(news) > 0 && stream.Send(news) != nil {
			return
		}
		select {
		case <-changed:
		case <-r.Context().Done():
			return
		}
	}
}

// findChangedLinks returns all links of the nodes that have a changed one. It is false if the lists have different links.
func findChangedLinks(old, list []api.LinkStatus) ([]api.LinkStatus, bool) {
	isSameLink := func(a, b api.LinkStatus) bool { return a.Node == b.Node && a.Local == b.Local && a.Remote == b.Remote }
	if !slices.EqualFunc(old, list, isSameLink) {
		return nil, false
	}
	isChanged := map[api.NodeID]bool{}
	for i, l := range list {
		was := &old[i]
		if l.Connected != was.Connected || l.Enabled != was.Enabled || l.Priority != was.Priority ||
			l.PathMTU != was.PathMTU || l.Flaps != was.Flaps {
			isChanged[l.Node] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(list), func(l api.LinkStatus) bool { return !isChanged[l.Node] }), true
}

// links are those for the next packet to a node that is no heartbeat; nil when none is connected, and all are worth
// a try.
func (r *routes) links(mode clusterfile.LinkMode, node api.NodeID) []int {
	all := r.connected.Load()
	if all == nil {
		return nil
	}
	connected := (*all)[node]
	switch {
	case len(connected) < 2 || mode == clusterfile.Active:
		return connected
	case mode == clusterfile.RoundRobin:
		at := int(r.turn.Add(1) % uint64(len(connected)))
		return connected[at : at+1]
	}
	return connected[:1]
}

// linksTo are the links that the gossip uses for a packet.
func (d *Daemon) linksTo(node api.NodeID) []int {
	return d.routes.links(d.file.Load().Totem.Mode, node)
}

// carry marks the links that carry what is not a heartbeat.
func (d *Daemon) carry(list []api.LinkStatus) {
	mode := d.file.Load().Totem.Mode
	first := make(map[api.NodeID]bool)
	for i := range list {
		l := &list[i]
		if !l.Connected || l.Node == d.self.ID {
			continue
		}
		links := d.routes.links(clusterfile.Active, l.Node)
		l.InUse = mode != clusterfile.Passive || len(links) > 0 && links[0] == l.Link && !first[l.Node]
		first[l.Node] = first[l.Node] || l.InUse
	}
}
