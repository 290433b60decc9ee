package store

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

// hello is what both ends of a connection send before raft gets it. Raft assumes that all its peers share one log, and
// keep what they acknowledge. The hello shows where that does not hold.
type hello struct {
	Node     string  `json:"node"`
	Epoch    uint64  `json:"epoch"` // 0 without a log
	Term     uint64  `json:"term"`
	Leads    bool    `json:"leads,omitempty"`
	Volatile bool    `json:"volatile,omitempty"` // see fallback
	Applied  entryID `json:"applied"`
	Last     entryID `json:"last"`              // of the log, zero if a snapshot ends it
	Version  string  `json:"version,omitempty"` // of the CIB
	// DigestAt asks for the Digest of the content, if that has this index.
	DigestAt uint64 `json:"digest_at,omitempty"`
	Digest   string `json:"digest,omitempty"`
	// Servers is a checksum of raft's voters and learners. Older versions send none.
	Servers uint32 `json:"servers,omitempty"`
	// Repair asks the receiver to re-bootstrap raft from its own content, and says why.
	Repair string `json:"repair,omitempty"`
}

// LegacyConn is a connection of a Network to a version that has no handshake. Raft gets it unchecked.
type LegacyConn interface {
	net.Conn
	// LacksHandshake only marks the type.
	LacksHandshake()
}

const handshakeTimeout = 5 * time.Second

func writeHello(w io.Writer, h hello) error {
	raw, err := json.Marshal(h)
	if err == nil {
		_, err = w.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(raw))), raw...))
	}
	return err
}

func readHello(r io.Reader) (*hello, error) {
	var size uint16
	if err := binary.Read(r, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	raw, h := make([]byte, size), new(hello)
	if _, err := io.ReadFull(r, raw); err != nil {
		return nil, err
	}
	return h, json.Unmarshal(raw, h)
}

// gate performs the handshakes of one instance, and decides which connections raft may use.
type gate struct {
	inst *instance
	// adopted is the epoch of the leader that fills an empty log, until the content has it.
	adopted atomic.Uint64

	mu       sync.Mutex
	volatile map[string]bool // the peers whose last hello said so
}

// epoch is that of this node's log.
func (g *gate) epoch() uint64 {
	first := min(1, g.inst.raft.LastIndex()) // only the first epoch has entries before its content has the number
	return max(first, g.adopted.Load(), g.inst.fsm.content().Epoch)
}

func (g *gate) makeHello() hello {
	i := g.inst
	c, applied := i.readApplied() // before the term, so that the entry was committed by then
	h := hello{Node: i.node, Term: i.raft.CurrentTerm(), Leads: i.raft.State() == raft.Leader, Volatile: i.volatile,
		Applied: applied, Version: content.Version(c.Doc)}
	if last := i.raft.LastIndex(); last > 0 {
		h.Epoch, h.Last = g.epoch(), i.readEntryID(last)
		h.Servers = crc32.ChecksumIEEE(raft.EncodeConfiguration(raft.Configuration{Servers: i.servers()}))
	}
	return h
}

// greet is the handshake of the end that has dialed.
func (g *gate) greet(c net.Conn, own hello) (*hello, error) {
	if err := writeHello(c, own); err != nil {
		return nil, err
	}
	peer, err := readHello(c)
	if err != nil {
		return nil, err
	}
	g.notePeer(peer)
	if peer.Epoch == 0 && own.Leads {
		peer.Epoch = own.Epoch // it has adopted it
	}
	return peer, nil
}

// answer is the handshake of the other end.
func (g *gate) answer(c net.Conn) (*hello, error) {
	peer, err := readHello(c)
	if err != nil {
		return nil, err
	}
	g.notePeer(peer)
	own := g.makeHello()
	switch {
	case peer.Leads && own.Epoch == 0:
		g.adopted.Store(peer.Epoch)
	case peer.Leads && peer.Epoch > own.Epoch:
		g.inst.report(finding{kind: obsoleteLog})
	case peer.Repair != "" && peer.Epoch == own.Epoch:
		g.inst.report(finding{kind: repairRequest, reason: peer.Repair})
	}
	if now := g.inst.fsm.content(); peer.DigestAt != 0 && peer.DigestAt == now.Index {
		own.Digest = g.inst.fsm.digest(now)
	}
	return peer, writeHello(c, own)
}

func (g *gate) notePeer(peer *hello) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if peer.Volatile {
		g.volatile[peer.Node] = true
	} else {
		delete(g.volatile, peer.Node)
	}
	g.inst.poke()
}

func (g *gate) listVolatile() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Sorted(maps.Keys(g.volatile))
}

var errVolatileVoter = errors.New("the node cannot store the raft log, so its answers do not count as a voter's")

// admit is called before each write to a connection and after each read, because roles change while it is pooled.
func (g *gate) admit(c *stream) error {
	i, peer := g.inst, c.peer
	if own := g.epoch(); peer.Epoch != own {
		return fmt.Errorf("%s is in epoch %s, and this node in epoch %s",
			peer.Node, content.EpochText(peer.Epoch), content.EpochText(own))
	}
	if !c.dialed {
		return nil
	}
	if !c.verified {
		var err error
		if c.verified, err = i.verifyReplica(peer); err != nil {
			return err
		}
	}
	if peer.Volatile && i.isVoter(peer.Node) {
		return errVolatileVoter
	}
	return nil
}
