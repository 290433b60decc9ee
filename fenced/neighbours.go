package fenced

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/plan"
	"github.com/holdfast-ha/holdfast/internal/ring"
)

// queryWholeHistory marks a peer's whole history. A single event is sent to all members by its owner.
const queryWholeHistory = "whole=true"

// meetNeighbours exchanges the history with members that have become neighbours in the ring. Only the loop calls it.
func (d *Daemon) meetNeighbours(v *api.View) {
	old := d.state.neighbours
	d.state.neighbours = ring.New(v.ListMemberNames()).ListNeighbours(d.node)
	for _, name := range d.state.neighbours {
		if !slices.Contains(old, name) {
			d.state.peers[name].requestResync()
		}
	}
}

// mergeHistory takes a peer's events. News from a whole history, as after a partition, is passed on along the ring.
// Only the loop calls it.
func (d *Daemon) mergeHistory(now time.Time, events []api.FenceEvent, isWhole bool) {
	if !isWhole || len(d.state.neighbours) == len(d.state.peers) {
		d.give(now, plan.Heard{Events: events})
		return
	}
	before := d.state.fencer.History("")
	d.give(now, plan.Heard{Events: events})
	if !reflect.DeepEqual(before, d.state.fencer.History("")) {
		for _, name := range d.state.neighbours {
			d.state.peers[name].requestResync()
		}
	}
}

func (p *peer) requestResync() {
	select {
	case p.resync <- struct{}{}:
	default:
	}
}

// distantPause is how long the peers of a large cluster wait whom a fence hardly needs. Each of them costs a TLS
// handshake, which would compete with the fence and with the start of the service.
const distantPause = 500 * time.Millisecond

// queryNearestFirst asks the target's neighbours for their devices, because they have inspected them. The other nodes
// are asked if the operation is still in progress after distantPause. Only the loop calls it.
func (d *Daemon) queryNearestFirst(q plan.Query) {
	nearest := d.state.mappings.book.ListAllInspectors(q.Target)
	var distant []string
	for _, name := range q.Peers {
		switch {
		case name == d.node:
			d.queryHere(q)
		case nearest == nil || name == q.Target || slices.Contains(nearest, name):
			d.queryPeer(name, q)
		default:
			distant = append(distant, name)
		}
	}
	if len(distant) == 0 {
		return
	}
	time.AfterFunc(distantPause, func() {
		_ = d.post(func(now time.Time) { // fails only at shutdown
			isInProgress := func(e api.FenceEvent) bool { return e.ID == q.Op && e.Pending() }
			if slices.ContainsFunc(d.state.fencer.History(q.Target), isInProgress) {
				for _, name := range distant {
					d.queryPeer(name, q)
				}
				d.give(now)
			}
		})
	})
}

// tellPeers sends an event to the neighbours and to its target at once, and to the other peers after distantPause.
// Only the loop calls it.
func (d *Daemon) tellPeers(e api.FenceEvent) {
	for name, p := range d.state.peers {
		l := letter{events: []api.FenceEvent{e}}
		if !slices.Contains(d.state.neighbours, name) && !strings.EqualFold(name, e.Target) {
			l.due = time.Now().Add(distantPause)
		}
		p.send(l)
	}
}
