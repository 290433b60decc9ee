package neighbours

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// Watch limits the nodes whose vitals and heartbeats are observed. Until it is called, these are all configured nodes.
// It must be called from the same goroutine as View.
func (n *Neighbours) Watch(nodes []string) {
	n.watched.Store(&nodes)
	if v := n.cfg.View(); v != nil {
		n.listen(v)
		n.observer.Members(n.keepWatched(v.ListMemberNames()), nil)
	}
}

func (n *Neighbours) isWatched(node string) bool {
	nodes := n.watched.Load()
	return nodes == nil || slices.Contains(*nodes, node)
}

func (n *Neighbours) keepWatched(nodes []string) []string {
	return slices.DeleteFunc(nodes, func(name string) bool { return !n.isWatched(name) })
}

// listen starts a listener for each watched node and ends the others. A node that was lost may still have something to
// say. Its last vitals are kept until it is removed, or is a member that this node does not watch.
func (n *Neighbours) listen(v *api.View) {
	n.mu.Lock()
	defer n.mu.Unlock()
	configured, members := v.ListNodeNames(), v.ListMemberNames()
	for _, name := range configured {
		if name == n.cfg.Node || n.listeners[name] != nil || !n.isWatched(name) {
			continue
		}
		gone, stop := context.WithCancel(context.Background())
		n.listeners[name], n.expectedSince[name] = stop, time.Now()
		n.cfg.Spawn(func(ctx context.Context) {
			defer context.AfterFunc(ctx, stop)()
			n.follow(gone, name)
		})
	}
	for name, stop := range n.listeners {
		if !slices.Contains(configured, name) || !n.isWatched(name) {
			stop()
			delete(n.listeners, name)
			delete(n.expectedSince, name)
		}
	}
	for _, x := range n.observer.Nodes() {
		switch {
		case x.Node == n.cfg.Node || n.listeners[x.Node] != nil:
		case slices.Contains(members, x.Node):
			n.cfg.Alarms(nil, x.Alarms) // this node would not hear of their end
			fallthrough
		case !slices.Contains(configured, x.Node):
			n.observer.Forget(x.Node)
		}
	}
}

const (
	// wordTimeout ends a connection on which nothing comes. Digests come every second, but a node that was reset does not know
	// of its old connections.
	wordTimeout = 4 * time.Second
	// wordRetry is the pause between two attempts.
	wordRetry = time.Second
	// warmEvery is how many words apart a connection for knock is used, so that it stays open: when a node is lost, there are
	// a few milliseconds to ask it before its power is cut.
	warmEvery = 20
)

// follow hears one node.
func (n *Neighbours) follow(ctx context.Context, node string) {
	for ctx.Err() == nil {
		words := 0
		one, cancel := context.WithCancel(ctx)
		silent := time.AfterFunc(wordTimeout, cancel)
		// The error is that of a node that is away; its last words remain.
		_ = ipc.Watch(one, n.cfg.Client(node), pathWords, func(w api.Word) error {
			silent.Reset(wordTimeout)
			if words++; words%warmEvery == 1 {
				n.cfg.Spawn(func(ctx context.Context) { n.knock(ctx, node, 0) })
			}
			raised, cleared, err := n.observer.Heard(node, w)
			if len(raised)+len(cleared) > 0 {
				n.cfg.Alarms(raised, cleared)
			}
			return err
		})
		silent.Stop()
		cancel()
		select {
		case <-time.After(wordRetry):
		case <-ctx.Done():
		}
	}
}
