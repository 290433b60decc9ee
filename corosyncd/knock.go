package corosyncd

import (
	"context"
	"errors"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/engine"
	"github.com/holdfast-ha/holdfast/corosyncd/gossip"
	"github.com/holdfast-ha/holdfast/corosyncd/links"
)

// knock is a silent peer whose machine is asked whether corosyncd runs there.
type knock struct {
	peer     api.NodeID
	from, to []netip.Addr // by link
}

// maxKnocks bounds how many knocks wait. One that finds no place is repeated by the engine.
const maxKnocks = 64

// answerKnocks asks the machines of silent peers, until ctx ends. A machine without power does not answer. One whose corosyncd was
// killed refuses the connection.
func (d *Daemon) answerKnocks(ctx context.Context) {
	var dials sync.WaitGroup
	defer dials.Wait()
	busy := make(map[api.NodeID]bool)
	done := make(chan api.NodeID, maxKnocks)
	var announced time.Time
	for {
		select {
		case k := <-d.core.knocks:
			d.gossip.Probe(k.peer)
			if busy[k.peer] || len(busy) == maxKnocks {
				continue
			}
			busy[k.peer] = true
			if time.Since(announced) >= d.file.Load().Totem.Interval() { // one broadcast serves all peers
				announced = time.Now()
				dials.Go(func() { d.announceAddresses(k.from) })
			}
			dials.Go(func() {
				if d.refuses(k) {
					_, _ = d.core.give(ctx, engine.Ended{ID: k.peer})
				}
				done <- k.peer
			})
		case peer := <-done:
			delete(busy, peer)
		case <-ctx.Done():
			return
		}
	}
}

// announceAddresses repairs the ARP caches of the peers. A peer also seems silent when a second machine with this
// node's address is getting its heartbeats, and this node would fence it.
func (d *Daemon) announceAddresses(addrs []netip.Addr) {
	host, ok := d.cfg.Network.(links.Host)
	if !ok {
		return
	}
	for _, addr := range addrs {
		if err := host.Announce(addr); err != nil {
			d.cfg.Log.Debug("cannot send a gratuitous ARP", "addr", addr, "err", err)
		}
	}
}

// noteReached tells the engine that a node has answered an indirect probe.
func (d *Daemon) noteReached(r gossip.Reach) {
	_, _ = d.core.give(context.Background(), engine.Reached{ID: r.Target, From: r.From, Via: r.Via}) // fails at shutdown
}

// refuses reports whether a machine refuses connections to corosyncd's port on any link.
func (d *Daemon) refuses(k knock) bool {
	totem, port := &d.file.Load().Totem, uint16(d.file.Load().Cluster.Port)
	answers := make(chan bool, len(k.to))
	asked := 0
	for link, to := range k.to {
		if !to.IsValid() || link >= len(k.from) || !k.from[link].IsValid() {
			continue
		}
		asked++
		go func() {
			c, err := d.cfg.Network.DialStream(k.from[link], netip.AddrPortFrom(to, port), max(totem.Interval(), leastKnock))
			if err == nil {
				c.Close()
			}
			answers <- errors.Is(err, syscall.ECONNREFUSED)
		}()
	}
	for range asked {
		if <-answers {
			return true
		}
	}
	return false
}

// leastKnock is how long a machine has at least to answer.
const leastKnock = 50 * time.Millisecond
