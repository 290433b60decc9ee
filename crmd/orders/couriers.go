// Package orders delivers the orders of the DC to the other nodes, each node's in the order in which they were given. Node
// attributes travel the same way.
package orders

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// Paths between crmds.
const (
	PathOrders = "/peer/v1/orders" // POST api.Orders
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
	node    string
	parcels chan parcel
	stop    context.CancelFunc
}

// parcel is one thing to deliver: orders or attributes.
type parcel struct {
	orders  *api.Orders
	session string // that the orders are for
	entries []attrs.Entry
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
		k := &courier{node: name, parcels: make(chan parcel, maxParcels), stop: stop}
		c.by[name] = k
		c.cfg.Spawn(func(ctx context.Context) {
			defer context.AfterFunc(ctx, stop)()
			c.run(gone, k)
		})
	}
}

// Send hands over orders for a session of a node's crmd. It does not wait; Gone is told when too much waits already.
func (c *Couriers) Send(node, session string, orders api.Orders) {
	if !c.put(node, parcel{orders: &orders, session: session}) {
		c.cfg.Spawn(func(context.Context) { c.cfg.Gone(node, session, "it does not accept actions") })
	}
}

// put hands over a parcel without waiting. It reports false when there is no courier or too much waits.
func (c *Couriers) put(node string, p parcel) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	k := c.by[node]
	if k == nil {
		return false
	}
	select {
	case k.parcels <- p:
		return true
	default:
		return false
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
	if len(entries) > 0 && !c.put(node, parcel{entries: entries}) {
		c.cfg.Log.Warn("cannot send attributes to a node: its queue is full", "node", node)
	}
}

const (
	// callTimeout bounds one call to another node.
	callTimeout = 5 * time.Second
	// attrsRetry is the pause before attributes are sent again to a node that did not take them.
	attrsRetry = 300 * time.Millisecond
	// orderTries is how often orders are sent before the node's crmd counts as gone, orderRetry the pause between two tries.
	orderTries = 3
	orderRetry = 50 * time.Millisecond
	// maxBatch is how many orders are sent in one call.
	maxBatch = 256
)

// run delivers until the node is gone. After attributes were lost it sends all of them, until they arrive.
func (c *Couriers) run(ctx context.Context, k *courier) {
	client := c.cfg.Client(k.node)
	stale := false
	for {
		var retry <-chan time.Time
		if stale {
			retry = time.After(attrsRetry)
		}
		select {
		case p := <-k.parcels:
			if p.orders != nil {
				c.deliver(ctx, client, k, p)
			} else if !stale {
				stale = call(ctx, client, PathAttrs, p.entries) != nil
			}
		case <-retry:
			if all, err := c.cfg.Attrs(ctx); err == nil {
				stale = call(ctx, client, PathAttrs, all) != nil
			}
		case <-ctx.Done():
			return
		}
	}
}

func call(ctx context.Context, client *ipc.Client, path string, in any) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return client.Call(ctx, http.MethodPost, path, in, nil)
}

// deliver sends orders together with those that wait behind them for the same session.
func (c *Couriers) deliver(ctx context.Context, client *ipc.Client, k *courier, p parcel) {
	batch := *p.orders
	for len(batch.Orders) < maxBatch {
		select {
		case next := <-k.parcels:
			if next.orders != nil && next.session == p.session && next.orders.Generation == batch.Generation {
				batch.Orders = append(batch.Orders, next.orders.Orders...)
				continue
			}
			defer func() { // of another kind: it comes after this batch
				if next.orders != nil {
					c.deliver(ctx, client, k, next)
				} else {
					c.ShareWith(k.node, next.entries)
				}
			}()
		default:
		}
		break
	}
	var err error
	for range orderTries {
		if err = call(ctx, client, PathOrders, batch); err == nil || ctx.Err() != nil {
			return
		}
		if refused := (*ipc.Error)(nil); errors.As(err, &refused) {
			break
		}
		select {
		case <-time.After(orderRetry):
		case <-ctx.Done():
			return
		}
	}
	c.cfg.Gone(k.node, p.session, err.Error())
}
