package orders

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/api"
)

// RelayCall has actions for one session of a remote node, which the host of its connection passes on.
type RelayCall struct {
	Node, Host, Session string
	Orders              api.Orders
}

// RelayQueues keeps each remote node's actions in order, with one call at a time. Like Queue, it does no I/O. The zero
// value is empty.
type RelayQueues struct {
	calls map[string][]*RelayCall // by node; the first is in progress
}

// Put adds actions. It returns the call to make now, nil if they have to wait.
func (q *RelayQueues) Put(c RelayCall) *RelayCall {
	if q.calls == nil {
		q.calls = make(map[string][]*RelayCall)
	}
	c.Orders.Session = c.Session // the host holds a call until it has a link, which may be to a restarted daemon
	queue := q.calls[c.Node]
	if len(queue) > 1 {
		last := queue[len(queue)-1]
		if last.Host == c.Host && last.Session == c.Session && last.Orders.Generation == c.Orders.Generation {
			last.Orders.Orders = append(last.Orders.Orders, c.Orders.Orders...)
			last.Orders.Leases = cmp.Or(c.Orders.Leases, last.Orders.Leases)
			return nil
		}
	}
	if q.calls[c.Node] = append(queue, &c); len(queue) > 0 {
		return nil
	}
	return &c
}

// IsCurrent reports whether a call is in progress, and has not been dropped.
func (q *RelayQueues) IsCurrent(c *RelayCall) bool {
	queue := q.calls[c.Node]
	return len(queue) > 0 && queue[0] == c
}

// End removes a call that has ended, and returns the one to make next, or nil.
func (q *RelayQueues) End(c *RelayCall) *RelayCall {
	if !q.IsCurrent(c) {
		return nil
	}
	rest := q.calls[c.Node][1:]
	if len(rest) == 0 {
		q.Drop(c.Node)
		return nil
	}
	q.calls[c.Node] = rest
	return rest[0]
}

// Drop discards the calls of a node that is asked to join. The DC resends what is still in flight afterwards. Any other
// action is outdated: it may be a start from before a fence that has left the node running.
func (q *RelayQueues) Drop(node string) { delete(q.calls, node) }
