package vsync

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
)

// epoch is what one daemon told its clients from the installation of a ring until that of the next.
type epoch struct {
	node    *simNode
	ring    Ring
	ordered []string    // messages, joins and leaves
	groups  []Process   // when the ring was installed
	next    *RingChange // nil for the last epoch
}

// check judges a finished history only by the outputs and by what clients did.
func (w *world) check() error {
	var epochs []*epoch
	for _, n := range w.runs {
		list, err := replay(n)
		if err = cmp.Or(err, w.checkSenders(n)); err != nil {
			return fmt.Errorf("%v: %w", n.cfg.Self, err)
		}
		epochs = append(epochs, list...)
	}
	for _, a := range epochs {
		for _, b := range epochs {
			if a.ring.ID == b.ring.ID && a != b && len(a.ring.Nodes) > 0 {
				if err := compareEpochs(a, b); err != nil {
					return fmt.Errorf("%v and %v in ring %v: %w", a.node.cfg.Self, b.node.cfg.Self, a.ring, err)
				}
			}
		}
		if err := w.checkDepartures(a); err != nil {
			return err
		}
	}
	return w.checkConvergence()
}

// replay rebuilds the groups from one daemon's events, and checks the order of the events at each ring change.
func replay(n *simNode) ([]*epoch, error) {
	e := &epoch{node: n}
	epochs := []*epoch{e}
	var groups, kept []Process
	var changes []GroupChange // of the ring change in progress
	for _, out := range n.outputs {
		switch out := out.(type) {
		case Delivery:
			if len(changes) > 0 || !slices.Contains(groups, out.Process) {
				return nil, fmt.Errorf("order: message %q during a ring change or from a non-member", out.Data)
			}
			e.ordered = append(e.ordered, string(out.Data))
		case GroupChange:
			var err error
			if len(changes) == 0 {
				kept = slices.Clone(groups)
			}
			if groups, err = replayChange(groups, out); err != nil {
				return nil, err
			}
			if out.Reason == NodeDown || out.Reason == NodeUp {
				changes = append(changes, out)
			} else if e.ordered = append(e.ordered, fmt.Sprint(out)); len(changes) > 0 {
				return nil, errors.New("order: a join or leave during a ring change")
			}
		case RingChange:
			if len(changes) == 0 {
				kept = groups
			}
			if err := checkRingChange(e.ring, out, kept, changes); err != nil {
				return nil, err
			}
			e.next, changes = &out, nil
			e = &epoch{node: n, ring: out.Ring, groups: slices.Clone(groups)}
			epochs = append(epochs, e)
		case Evict:
			return nil, errors.New("eviction without a silent daemon")
		}
	}
	return epochs, nil
}

func replayChange(groups []Process, c GroupChange) ([]Process, error) {
	for _, p := range c.Changed {
		i, joins := slices.Index(groups, p), c.Reason == Join || c.Reason == NodeUp
		switch {
		case joins != (i < 0) || p.Group != c.Group:
			return nil, fmt.Errorf("membership: %v does not fit %v", c, groups)
		case joins:
			groups = append(groups, p)
		default:
			groups = slices.Delete(groups, i, i+1)
		}
	}
	slices.SortFunc(groups, compareProcesses)
	want := slices.DeleteFunc(slices.Clone(groups), func(p Process) bool { return p.Group != c.Group })
	if !slices.Equal(c.Members, want) {
		return nil, fmt.Errorf("membership: %v, want the members %v", c, want)
	}
	return groups, nil
}

func checkRingChange(old Ring, c RingChange, before []Process, changes []GroupChange) error {
	if c.Ring.Seq <= old.Seq {
		return fmt.Errorf("ring number: %d follows %d", c.Ring.Seq, old.Seq)
	}
	_, lost := splitProcesses(before, slices.DeleteFunc(old.NodeIDs(), isIn(c.Left)))
	var down []Process
	for i, change := range changes {
		if i > 0 && cmp.Or(cmp.Compare(changes[i-1].Reason, change.Reason),
			cmp.Compare(changes[i-1].Group, change.Group)) >= 0 {
			return fmt.Errorf("order: want one NodeDown, then one NodeUp for each group: %v", changes)
		}
		if change.Reason == NodeDown {
			down = append(down, change.Changed...)
		} else if _, others := splitProcesses(change.Changed, c.Joined); len(others) > 0 {
			return fmt.Errorf("membership: NodeUp for %v, whose node has stayed", others)
		}
	}
	if !slices.Equal(down, lost) {
		return fmt.Errorf("membership: NodeDown for %v, want %v", down, lost)
	}
	stayed := slices.DeleteFunc(slices.Clone(old.Nodes), func(n Node) bool { return isIn(c.Left)(n.ID) })
	if !slices.Equal(stayed, slices.DeleteFunc(slices.Clone(c.Ring.Nodes),
		func(n Node) bool { return isIn(c.Joined)(n.ID) })) {
		return fmt.Errorf("membership: %v does not follow from %v", c, old)
	}
	return nil
}

func isIn(ids []api.NodeID) func(api.NodeID) bool {
	return func(id api.NodeID) bool { return slices.Contains(ids, id) }
}

// compareEpochs checks virtual synchrony for two daemons that installed the same ring.
func compareEpochs(a, b *epoch) error {
	if !reflect.DeepEqual(a.ring, b.ring) || !slices.Equal(a.groups, b.groups) {
		return fmt.Errorf("membership: they begin with %v and %v", a.groups, b.groups)
	}
	together := a.next != nil && b.next != nil && a.next.Ring.ID == b.next.Ring.ID
	if together && isIn(a.next.Left)(b.node.cfg.Self.ID) {
		return errors.New("membership: they went on together, but one is reported as left")
	}
	final := a.next == nil && b.next == nil && a.node.alive && b.node.alive
	if (together || final) && !slices.Equal(a.ordered, b.ordered) {
		return fmt.Errorf("agreement: %q and %q", a.ordered, b.ordered)
	}
	return nil
}

// checkSenders checks that each message is delivered at most once, and in its sender's order. A live daemon must have
// delivered all of its own operations.
func (w *world) checkSenders(n *simNode) error {
	last := map[int]int{}
	var own []Operation
	for _, out := range n.outputs {
		switch out := out.(type) {
		case Delivery:
			var run, number int
			if _, err := fmt.Sscan(string(out.Data), &run, &number); err != nil {
				return fmt.Errorf("damaged message %q", out.Data)
			}
			if number <= last[run] {
				return fmt.Errorf("duplicate or misordered: message %q after %d", out.Data, last[run])
			}
			if last[run] = number; w.runs[run-1] == n {
				own = append(own, out.Operation)
			}
		case GroupChange:
			if out.Reason != NodeDown && out.Reason != NodeUp && out.Changed[0].Node == n.cfg.Self.ID {
				own = append(own, Operation{Kind: out.Reason, Process: out.Changed[0]})
			}
		}
	}
	want := n.sent
	if !n.alive {
		want = want[:min(len(own), len(want))]
	}
	if !slices.EqualFunc(own, want, func(a, b Operation) bool { return reflect.DeepEqual(a, b) }) {
		return fmt.Errorf("self-delivery: got %d of %d own operations, or others", len(own), len(want))
	}
	return nil
}

// checkDepartures checks that a daemon is reported as left only if a view has separated the two. It also checks that
// a node that is reported as stayed really was in the previous ring.
func (w *world) checkDepartures(e *epoch) error {
	if e.next == nil {
		return nil
	}
	self := e.node.cfg.Self
	if e.next.Quorate != (2*len(e.next.Ring.Nodes) > len(w.nodes)) {
		return fmt.Errorf("verdict: %v is told %v", self, e.next)
	}
	for _, n := range e.ring.Nodes {
		peer := w.runs[n.Run-1]
		if !slices.Contains(e.next.Ring.Nodes, n) {
			continue
		}
		if isIn(e.next.Left)(n.ID) {
			if !e.node.apart[n.ID] && !peer.apart[self.ID] {
				return fmt.Errorf("healthy node ejected: %v sees %v leave and join in %v", self, n, e.next.Ring)
			}
		} else if from, found := previousRing(peer, e.next.Ring.ID); found && from != e.ring.ID {
			return fmt.Errorf("membership: %v sees %v stay, but it comes from another ring", self, n)
		}
	}
	return nil
}

func previousRing(n *simNode, id Attempt) (previous Attempt, found bool) {
	for _, out := range n.outputs {
		if c, ok := out.(RingChange); ok {
			if c.Ring.ID == id {
				return previous, true
			}
			previous = c.Ring.ID
		}
	}
	return previous, false
}

func (w *world) checkConvergence() error {
	var want []Process
	for _, n := range w.nodes {
		for p, joined := range n.joined {
			if joined {
				want = append(want, p)
			}
		}
	}
	slices.SortFunc(want, compareProcesses)
	for _, n := range w.nodes {
		if !n.IsSettled() || !n.CanMulticast() || !n.Quorate() || n.ring.ID != w.nodes[0].ring.ID {
			return fmt.Errorf("liveness: %v ends in ring %v, frozen: %t", n.cfg.Self, n.ring, n.frozen)
		}
		if !slices.Equal(n.Processes(), want) {
			return fmt.Errorf("membership: %v ends with %v, want %v", n.cfg.Self, n.Processes(), want)
		}
	}
	return nil
}
