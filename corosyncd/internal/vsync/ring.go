// Package vsync implements virtual synchrony on top of corosyncd's views: messages, joins, leaves and ring changes
// have one order on all nodes that stay together.
package vsync

import (
	"cmp"
	"encoding/hex"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// Node is one run of the daemon on a node. A restarted daemon has lost its clients, so it is a different Node.
type Node struct {
	ID  api.NodeID `json:"id"`
	Run uint64     `json:"run"`
}

// Attempt identifies one flush, and the ring that results from it. The zero value is no attempt.
type Attempt struct {
	Coordinator Node   `json:"coordinator"`
	Number      uint64 `json:"number"`
}

// Ring is an agreed set of nodes. The first one is the sequencer.
type Ring struct {
	ID    Attempt `json:"id"`
	Seq   uint64  `json:"seq"` // the number that clients see; it rises on every node
	Nodes []Node  `json:"nodes"`
}

// NodeIDs returns the ids of the ring's nodes in ascending order.
func (r Ring) NodeIDs() []api.NodeID {
	ids := make([]api.NodeID, len(r.Nodes))
	for i, n := range r.Nodes {
		ids[i] = n.ID
	}
	return ids
}

// Group is the name of a process group. It may contain any bytes.
type Group string

// MarshalText uses hexadecimal, because JSON would replace bytes that are not UTF-8.
func (g Group) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, []byte(g)), nil }

// UnmarshalText reverses MarshalText.
func (g *Group) UnmarshalText(text []byte) error {
	name, err := hex.AppendDecode(nil, text)
	*g = Group(name)
	return err
}

// Process is a member of a group.
type Process struct {
	Group Group      `json:"group"`
	Node  api.NodeID `json:"node"`
	PID   uint32     `json:"pid"`
}

func compareProcesses(a, b Process) int {
	return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Node, b.Node), cmp.Compare(a.PID, b.PID))
}

// Kind is the type of an operation, and the reason of a GroupChange. Reasons have libcpg's numbers.
type Kind uint8

// Clients cause Multicast, Join, Leave and ProcessDown. Ring changes cause NodeDown and NodeUp.
const (
	Multicast Kind = iota
	Join
	Leave
	NodeDown
	NodeUp
	ProcessDown
)

// Operation is something that a process does, and that all nodes apply in the same order.
type Operation struct {
	Kind    Kind    `json:"kind"`
	Process Process `json:"process"`
	// Part and Total describe a fragment of a large message. They are passed through.
	Part  uint8  `json:"part,omitempty"`
	Total uint32 `json:"total,omitempty"`
	Data  []byte `json:"data,omitempty"`
}

// entryOverhead is added to each operation's size, so that the windows also bound the number of small messages.
const entryOverhead = 256

func (o *Operation) cost() int { return len(o.Data) + entryOverhead }

// Entry is an operation within a ring.
type Entry struct {
	Operation
	Counter uint64 `json:"counter"`       // position among the operations of its node, from 1
	Seq     uint64 `json:"seq,omitempty"` // position in the ring's order, from 1; 0 until it is ordered
}

// Input is an event for the machine: View, Operation, Connected, Disconnected, Received or Tick.
type Input interface{ isInput() }

// View is the membership according to corosyncd.
type View struct {
	Members []api.NodeID // ascending; empty while the view is stale
	Seq     uint64
	Quorate bool
	Grace   time.Duration // of a silent node; an eviction must not undercut it
}

// Connected reports a new connection to a peer. Any suffix of the messages on the previous one may have been lost.
type Connected struct{ Peer api.NodeID }

// Disconnected reports that the connection to a peer has ended.
type Disconnected struct{ Peer api.NodeID }

// Received is a message from a peer. The messages of one connection arrive in order.
type Received struct {
	From    api.NodeID
	Message Message
}

// Tick is due at the machine's Deadline.
type Tick struct{}

func (View) isInput()         {}
func (Operation) isInput()    {}
func (Connected) isInput()    {}
func (Disconnected) isInput() {}
func (Received) isInput()     {}
func (Tick) isInput()         {}

// Output is an action for the shell: Send, Delivery, GroupChange, RingChange, QuorumChange or Evict.
type Output interface{ isOutput() }

// Send transmits a message. Without a connection it is dropped.
type Send struct {
	To      api.NodeID
	Message Message
}

// Delivery is a multicast for the local members of its group.
type Delivery struct{ Operation }

// GroupChange reports that processes have joined a group (Join, NodeUp) or left it (all other reasons).
type GroupChange struct {
	Group   Group
	Reason  Kind
	Changed []Process
	Members []Process // after the change, by node and pid
}

// RingChange reports a new ring. A node that comes from a different ring is in both Left and Joined.
type RingChange struct {
	Ring         Ring
	Left, Joined []api.NodeID
	Quorate      bool
}

// QuorumChange reports a new verdict for the installed ring.
type QuorumChange struct{ Quorate bool }

// Evict asks for a node to be fenced: it is in the view, but its daemon is silent and blocks the groups.
type Evict struct{ Node api.NodeID }

func (Send) isOutput()         {}
func (Delivery) isOutput()     {}
func (GroupChange) isOutput()  {}
func (RingChange) isOutput()   {}
func (QuorumChange) isOutput() {}
func (Evict) isOutput()        {}
