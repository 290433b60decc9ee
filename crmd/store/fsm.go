package store

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/crmd/store/disk"
)

// machine connects raft with package content, which decides what a change does. It lives longer than one run of raft: when
// raft reads its log again from the last snapshot on, the published content does not go back.
//
// Raft calls Apply, Restore and Snapshot from one goroutine. replay, adopt and reset run while raft is stopped.
type machine struct {
	patch    content.PatchFunc
	onApply  func(Applied)
	onCommit func(Commit)
	poke     func()

	current  atomic.Pointer[applied]
	digested atomic.Pointer[digested]
	bytes    atomic.Int64 // size of the entries applied since the last snapshot
	requests atomic.Pointer[requests]

	mu   sync.Mutex
	halt error // why this node cannot follow the log any further
}

// applied is a content with its last entry, which is zero if it comes from a snapshot.
type applied struct {
	content *content.Content
	entry   entryID
}

// newMachine returns a machine without content that announces only its commits. onCommit may be nil.
func newMachine(patch content.PatchFunc, onCommit func(Commit)) *machine {
	m := &machine{patch: patch, onCommit: onCommit, poke: func() {}}
	m.reset()
	return m
}

func (m *machine) content() *content.Content { return m.current.Load().content }

func (m *machine) readApplied() (*content.Content, entryID) {
	a := m.current.Load()
	return a.content, a.entry
}

type digested struct {
	content *content.Content
	digest  string
}

// digest identifies a content, whether it was made by patches or read from a snapshot.
func (m *machine) digest(c *content.Content) string {
	if last := m.digested.Load(); last != nil && last.content == c {
		return last.digest
	}
	raw := c.Encode()
	if parsed, err := content.DecodeContent(raw); err == nil {
		raw = parsed.Encode()
	}
	digest := fmt.Sprintf("%x", sha256.Sum256(raw))
	m.digested.Store(&digested{c, digest})
	return digest
}

// failed says why this node must stop; nil means that it need not.
func (m *machine) failed() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.halt
}

// fail freezes the content. If an entry is not understood, everything after it could make the content differ from that of
// the other nodes.
func (m *machine) fail(err error) error {
	m.mu.Lock()
	m.halt = errors.Join(m.halt, err)
	m.mu.Unlock()
	m.poke()
	return err
}

// replay reads the newest snapshot, and the log up to an entry. Raft alone would show only the snapshot until there is
// a leader. On the survivor of two nodes there may never be one.
func (m *machine) replay(d *disk.Disk, until uint64) error {
	c, id, snapshot := &content.Content{}, entryID{}, uint64(0)
	meta, r, err := d.Snapshots.Newest()
	if err != nil {
		return err
	}
	if meta != nil {
		defer r.Close()
		if c, err = readContent(r); err != nil {
			return err
		}
		snapshot = meta.Index
		m.requests.Load().skip(c)
	}
	last, err := d.Log.LastIndex()
	if err != nil {
		return err
	}
	for i := snapshot + 1; i <= min(last, until); i++ {
		var entry raft.Log
		if err := d.Log.GetLog(i, &entry); err != nil {
			return fmt.Errorf("cannot read raft log entry %d: %w", i, err)
		}
		if entry.Type != raft.LogCommand {
			continue
		}
		change, err := content.Decode(entry.Data)
		if errors.Is(err, content.ErrNewer) {
			return fmt.Errorf("log entry %d: %w", i, err)
		} else if err != nil {
			return fmt.Errorf("%w: log entry %d: %w", disk.ErrDamaged, i, err)
		}
		id = identifyEntry(&entry)
		c, _ = m.apply(c, &entry, change) // an error was the result that the proposer got
	}
	m.current.Store(&applied{c, id})
	return nil
}

// adopt replaces the content by that of another machine.
func (m *machine) adopt(other *machine) {
	m.requests.Store(other.requests.Load())
	m.show(nil, other.current.Load())
}

// reset deletes the content, because the log starts anew.
func (m *machine) reset() {
	m.requests.Store(newRequests())
	m.show(nil, &applied{content: &content.Content{}})
}

func (m *machine) show(change content.Change, a *applied) {
	m.current.Store(a)
	if m.onApply != nil {
		m.onApply(Applied{Change: change, Content: a.content})
	}
}

// applyEntry applies a committed entry.
func (m *machine) applyEntry(entry *raft.Log) error {
	if err := m.failed(); err != nil {
		return err
	}
	before := m.content()
	if entry.Index <= before.Index {
		return nil // raft reads its log again after a start
	}
	change, err := content.Decode(entry.Data)
	if err != nil {
		return m.fail(fmt.Errorf("log entry %d: %w", entry.Index, err))
	}
	m.bytes.Add(int64(len(entry.Data)))
	next, err := m.apply(before, entry, change)
	_, epoch := change.(content.SetEpoch)
	if err != nil || epoch && next.Epoch == before.Epoch { // every leader proposes the epoch, but it is seldom a new one
		m.current.Store(&applied{next, identifyEntry(entry)})
	} else {
		m.show(change, &applied{next, identifyEntry(entry)})
	}
	if m.bytes.Load() > compactBytes {
		m.poke()
	}
	return err
}

// apply makes the content after an entry, and remembers whose change that was.
func (m *machine) apply(before *content.Content, entry *raft.Log, change content.Change) (*content.Content, error) {
	request, err := checkTermGuard(entry)
	if err != nil {
		change = content.SetEpoch{} // changes nothing but the index
	}
	next, applyErr := before.Apply(entry.Index, change, m.patch)
	err = cmp.Or(err, applyErr)
	if err != nil {
		request = nil
	}
	m.requests.Load().note(request, next)
	if err == nil && m.onCommit != nil {
		m.onCommit(Commit{Before: before, After: next, Request: string(request), At: entry.AppendedAt})
	}
	return next, err
}

// StoreConfiguration makes raft count changes of its members as applied. Without it, raft refuses to take a snapshot after
// such a change.
func (m *machine) StoreConfiguration(uint64, raft.Configuration) { m.poke() }

// restore replaces the content by a snapshot. A snapshot that is older than the published content is only the point from
// which raft starts: the log after it was applied before.
func (m *machine) restore(c *content.Content) {
	if now := m.content(); c.Epoch > now.Epoch || c.Index > now.Index {
		m.requests.Load().skip(c)
		m.show(nil, &applied{content: c})
	}
}

func readContent(r io.Reader) (*content.Content, error) {
	raw, err := io.ReadAll(r)
	if err != nil {
		return nil, fmt.Errorf("cannot read snapshot: %w", err)
	}
	return content.DecodeContent(raw)
}

// Snapshot returns the content. It is immutable, so it can be written while new contents are made.
func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	if err := m.failed(); err != nil {
		return nil, err
	}
	return frozen{m.content(), &m.bytes}, nil
}

// feed is the machine as one instance sees it. A raft that was abandoned on a hung disk may continue later, and must
// not change the content then.
type feed struct {
	*machine
	mark *disk.Mark

	applying sync.Mutex // never held across disk I/O
	detached bool
}

func (f *feed) detach() {
	f.applying.Lock()
	defer f.applying.Unlock()
	f.detached = true
}

func (f *feed) runAttached(change func() error) error {
	f.applying.Lock()
	defer f.applying.Unlock()
	if f.detached {
		return ErrUncertain
	}
	return change()
}

// Apply returns the error that the proposer gets.
func (f *feed) Apply(entry *raft.Log) any {
	err := f.runAttached(func() error { return f.applyEntry(entry) })
	if f.content().Index == entry.Index {
		_ = f.mark.Set(entry.Index) // an error does no harm, see disk.Mark
	}
	return err
}

func (f *feed) Restore(r io.ReadCloser) error {
	c, err := readContent(r)
	return f.runAttached(func() error {
		if err != nil {
			return f.fail(err)
		}
		f.restore(c)
		return nil
	})
}

// frozen is a content that is being written to a snapshot.
type frozen struct {
	c     *content.Content
	bytes *atomic.Int64
}

func (f frozen) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(f.c.Encode()); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	f.bytes.Store(0)
	return sink.Close()
}

func (f frozen) Release() {}
