package vsync

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/holdfast-ha/holdfast/api"
)

// Protocol is the ALPN name of this version of the protocol. Within a version, control messages may gain fields and
// new message types may appear: receivers ignore both. Any other change needs a new name, offered beside this one.
const Protocol = "holdfast-cpg/1"

// Message is what nodes send to each other.
type Message interface{ code() byte }

// Status is a node's state. It is sent on every change and connection, and once per second.
type Status struct {
	Run  uint64       `json:"run"`
	View []api.NodeID `json:"view"`
	// Attempt is the last flush that the node has entered, or zero if it has abandoned that.
	Attempt Attempt `json:"attempt"`
	// Ring is the installed ring. It commits that ring for every node that has prepared it.
	Ring      Attempt `json:"ring"`
	Delivered uint64  `json:"delivered"`
	Stable    uint64  `json:"stable"`
}

// Submit asks the sequencer to order an entry.
type Submit struct {
	Ring  Attempt
	Entry Entry
}

// Order is the next entry of a ring. The copy for the entry's own node has no data.
type Order struct {
	Ring   Attempt
	Entry  Entry
	Stable uint64 // all nodes have delivered the entries up to this one
}

// Propose begins a flush.
type Propose struct {
	Attempt Attempt `json:"attempt"`
	Nodes   []Node  `json:"nodes"`
}

// Report answers Propose. Its sender delivers nothing until it installs a ring.
type Report struct {
	Attempt   Attempt   `json:"attempt"`
	Ring      Attempt   `json:"ring"`
	Prepared  []Attempt `json:"prepared"` // since Ring was installed, oldest first
	Highest   uint64    `json:"highest"`  // ring number
	Delivered uint64    `json:"delivered"`
	Log       []Entry   `json:"log"`       // delivered, but perhaps not by all nodes
	Submitted []Entry   `json:"submitted"` // own entries that are not delivered yet
	Processes []Process `json:"processes"` // own group members once Submitted is delivered
}

// Prepare tells one node how to get into a new ring.
type Prepare struct {
	Ring Ring `json:"ring"`
	// From is the node's installed ring, or a prepared one that it has to install first.
	From      Attempt      `json:"from"`
	Tail      []Entry      `json:"tail"`   // the entries of From that the node lacks
	Stayed    []api.NodeID `json:"stayed"` // the nodes that come from the same ring
	Processes []Process    `json:"processes"`
}

// Prepared answers Prepare.
type Prepared struct {
	Attempt Attempt `json:"attempt"`
}

// Kill tells a run of the daemon to drop its clients and exit. The shell handles it.
type Kill struct {
	Reason string `json:"reason"`
}

// The first byte of a message. These numbers never change.
const (
	codeStatus byte = iota + 1
	codeSubmit
	codeOrder
	codePropose
	codeReport
	codePrepare
	codePrepared
	codeKill
)

func (Status) code() byte   { return codeStatus }
func (Submit) code() byte   { return codeSubmit }
func (Order) code() byte    { return codeOrder }
func (Propose) code() byte  { return codePropose }
func (Report) code() byte   { return codeReport }
func (Prepare) code() byte  { return codePrepare }
func (Prepared) code() byte { return codePrepared }
func (Kill) code() byte     { return codeKill }

// AppendMessage encodes a message. Submit and Order are binary because they carry the load; the others are JSON.
func AppendMessage(b []byte, m Message) []byte {
	b = append(b, m.code())
	switch m := m.(type) {
	case Submit:
		return appendOrder(b, Order{Ring: m.Ring, Entry: m.Entry})
	case Order:
		return appendOrder(b, m)
	}
	text, _ := json.Marshal(m) // cannot fail for these types
	return append(b, text...)
}

// orderHeader is the size of an encoded Order without its group and data.
const orderHeader = 59

func appendOrder(b []byte, o Order) []byte {
	e, be := &o.Entry, binary.BigEndian
	for _, v := range [...]uint64{o.Ring.Coordinator.Run, o.Ring.Number, o.Stable, e.Counter, e.Seq} {
		b = be.AppendUint64(b, v)
	}
	for _, v := range [...]uint32{uint32(o.Ring.Coordinator.ID), uint32(e.Process.Node), e.Process.PID, e.Total} {
		b = be.AppendUint32(b, v)
	}
	b = append(b, byte(e.Kind), e.Part, byte(len(e.Process.Group)))
	return append(append(b, e.Process.Group...), e.Data...)
}

var errTruncated = errors.New("invalid message: it is truncated")

func parseOrder(b []byte) (Order, error) {
	if len(b) < orderHeader || len(b) < orderHeader+int(b[58]) {
		return Order{}, errTruncated
	}
	be, data := binary.BigEndian, orderHeader+int(b[58])
	process := Process{Group(b[orderHeader:data]), api.NodeID(be.Uint32(b[44:])), be.Uint32(b[48:])}
	return Order{
		Ring:   Attempt{Node{api.NodeID(be.Uint32(b[40:])), be.Uint64(b)}, be.Uint64(b[8:])},
		Stable: be.Uint64(b[16:]),
		Entry: Entry{Counter: be.Uint64(b[24:]), Seq: be.Uint64(b[32:]), Operation: Operation{
			Kind: Kind(b[56]), Process: process, Part: b[57], Total: be.Uint32(b[52:]), Data: b[data:]}},
	}, nil
}

// ParseMessage decodes a message, which keeps referring to b. The result is nil for a type of a later version.
func ParseMessage(b []byte) (Message, error) {
	if len(b) == 0 {
		return nil, errTruncated
	}
	switch body := b[1:]; b[0] {
	case codeSubmit:
		o, err := parseOrder(body)
		return Submit{o.Ring, o.Entry}, err
	case codeOrder:
		return parseOrder(body)
	case codeStatus:
		return parseJSON[Status](body)
	case codePropose:
		return parseJSON[Propose](body)
	case codeReport:
		return parseJSON[Report](body)
	case codePrepare:
		return parseJSON[Prepare](body)
	case codePrepared:
		return parseJSON[Prepared](body)
	case codeKill:
		return parseJSON[Kill](body)
	}
	return nil, nil
}

func parseJSON[M Message](body []byte) (Message, error) {
	var m M
	if err := json.Unmarshal(body, &m); err != nil {
		return nil, fmt.Errorf("invalid message of type %d: %w", m.code(), err)
	}
	return m, nil
}
