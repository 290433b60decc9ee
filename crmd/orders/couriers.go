// Package orders delivers the orders of the DC to the other nodes, each node's in the order in which they were given. Node
// attributes travel the same way.
package orders

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// Paths between crmds.
const (
	PathOrders = "/peer/v1/orders" // POST Request
	PathAttrs  = "/peer/v1/attrs"  // POST []attrs.Entry
)

// Config says for whom couriers work.
type Config struct {
	Node string // this one
	// Client reaches the crmd of another node.
	Client func(node string) *ipc.Client
	// Attrs are all attributes, for a node that has missed some.
	Attrs func(ctx context.Context) ([]attrs.Entry, error)
	// Gone is told of a node whose crmd does not take its orders in a session.
	Gone func(node, session, reason string)
	// Spawn runs a task until it ends; its context ends with the daemon.
	Spawn func(task func(ctx context.Context))
	Log   *slog.Logger
}

// Couriers deliver to the other members. Each member has a courier of its own.
type Couriers struct {
	cfg Config

	mu sync.Mutex
	by map[string]*courier
}

type courier struct {
	node string
	wake chan struct{} // capacity 1: parcels have been handed over
	stop context.CancelFunc

	mu      sync.Mutex
	parcels []Parcel
}

// New makes couriers for no member yet.
func New(cfg Config) *Couriers { return &Couriers{cfg: cfg, by: make(map[string]*courier)} }

// maxParcels bounds what waits for one node. A node that does not take its orders is enlisted anew.
const maxParcels = 4096

// Members starts couriers for new members and ends those of nodes that are gone.
func (c *Couriers) Members(v *api.View) {
	member := make(map[string]bool)
	for _, m := range v.Members {
		member[m.Name] = m.Name != c.cfg.Node
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for name, k := range c.by {
		if !member[name] {
			k.stop()
			delete(c.by, name)
		}
	}
	for name, other := range member {
		if !other || c.by[name] != nil {
			continue
		}
		gone, stop := context.WithCancel(context.Background())
		k := &courier{node: name, wake: make(chan struct{}, 1), stop: stop}
		c.by[name] = k
		c.cfg.Spawn(func(ctx context.Context) {
			defer context.AfterFunc(ctx, stop)()
			c.run(gone, k)
		})
	}
}

// Send hands over orders for a session of a node's crmd. It does not wait; Gone is told when too much waits already.
func (c *Couriers) Send(node, session string, orders api.Orders) {
	c.SendRequest(node, session, Request{Orders: orders})
}

// SendRequest is Send with a causal context.
func (c *Couriers) SendRequest(node, session string, r Request) {
	if !c.put(node, Parcel{Orders: &r.Orders, Session: session, Context: r.Context}) {
		c.cfg.Spawn(func(context.Context) { c.cfg.Gone(node, session, "it does not accept actions") })
	}
}

// put hands over a parcel without waiting. It reports false when there is no courier or too much waits.
func (c *Couriers) put(node string, p Parcel) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	k := c.by[node]
	if k == nil {
		return false
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.parcels) == maxParcels {
		return false
	}
	k.parcels = append(k.parcels, p)
	k.signal()
	return true
}

func (k *courier) signal() {
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// Share sends attributes to every member. A member that does not get them gets all of them later.
func (c *Couriers) Share(entries []attrs.Entry) {
	c.mu.Lock()
	names := make([]string, 0, len(c.by))
	for n := range c.by {
		names = append(names, n)
	}
	c.mu.Unlock()
	for _, n := range names {
		c.ShareWith(n, entries)
	}
}

// ShareWith sends attributes to one member.
func (c *Couriers) ShareWith(node string, entries []attrs.Entry) {
	if len(entries) > 0 && !c.put(node, Parcel{Entries: entries}) {
		c.cfg.Log.Warn("cannot send attributes to a node: its queue is full", "node", node)
	}
}

// callTimeout bounds one call to another node.
const callTimeout = 5 * time.Second

// run performs the decisions of the member's Queue until the node is gone.
func (c *Couriers) run(ctx context.Context, k *courier) {
	client := c.cfg.Client(k.node)
	defer client.Close() // if the node returns soon, a call on an old connection would wait for TCP's backoff
	var queue Queue
	for in := Input(Wake{}); ctx.Err() == nil; {
		outputs := queue.Step(time.Now(), in)
		in = nil
		for _, o := range outputs {
			switch o := o.(type) {
			case Gone:
				c.cfg.Gone(k.node, o.Session, o.Reason)
			case Call:
				err := c.call(ctx, client, o)
				in = Ended{Err: err, Refused: errors.As(err, new(*ipc.Error))}
				queue.Step(time.Now(), Put{k.take(maxParcels - queue.Len())}) // no output while a call is in progress
			}
		}
		if in == nil {
			in = k.await(ctx, queue.Deadline())
		}
	}
}

// take returns the parcels that have been handed over, but no more than limit.
func (k *courier) take(limit int) (parcels []Parcel) {
	k.mu.Lock()
	defer k.mu.Unlock()
	count := max(0, min(limit, len(k.parcels)))
	parcels = slices.Clone(k.parcels[:count])
	if k.parcels = slices.Delete(k.parcels, 0, count); len(k.parcels) > 0 {
		k.signal()
	}
	return parcels
}

func (k *courier) await(ctx context.Context, deadline time.Time) Input {
	var wake <-chan time.Time
	if !deadline.IsZero() {
		wake = time.After(time.Until(deadline))
	}
	select {
	case <-k.wake:
		return Put{k.take(maxBatch)}
	case <-wake:
	case <-ctx.Done():
	}
	return Wake{}
}

func (c *Couriers) call(ctx context.Context, client *ipc.Client, call Call) (err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if call.AllAttributes {
		if call.Entries, err = c.cfg.Attrs(ctx); err != nil {
			return err
		}
		call.Context.Attributes = call.Entries
	}
	if call.Orders != nil {
		return client.Call(ctx, http.MethodPost, PathOrders, Request{*call.Orders, call.Context}, nil)
	}
	return client.Call(ctx, http.MethodPost, PathAttrs, call.Entries, nil)
}
