package store

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/crmd/store/disk"
)

// Snapshot is committed content with its place in the raft log. It replaces the log of a node from an older epoch.
type Snapshot struct {
	Index        uint64   `json:"index"`
	Term         uint64   `json:"term"`
	Voters       []string `json:"voters"`
	Learners     []string `json:"learners,omitempty"`
	ServersIndex uint64   `json:"servers_index"` // of the entry that set Voters and Learners
	Content      []byte   `json:"content"`
}

// ErrNoSnapshot means that a node cannot start from a snapshot of this store, and has to call Reset.
var ErrNoSnapshot = errors.New("no usable snapshot")

// Export returns a snapshot for another node. It returns ErrNoSnapshot if that node is a server of this log already:
// it may have acknowledged entries after the snapshot, and must not vote as if it had never had them.
func (s *Store) Export(ctx context.Context, node string) (*Snapshot, error) {
	i, err := s.running(ctx)
	if err != nil {
		return nil, err
	}
	meta, c := i.makeSnapshot()
	if isClosed(i.trans.done) { // the content may be that of its successor
		return nil, errSuperseded
	}
	snapshot := &Snapshot{Index: meta.Index, Term: meta.Term, ServersIndex: meta.ConfigurationIndex}
	for _, server := range meta.Configuration.Servers {
		if server.Suffrage == raft.Voter {
			snapshot.Voters = append(snapshot.Voters, string(server.ID))
		} else {
			snapshot.Learners = append(snapshot.Learners, string(server.ID))
		}
	}
	if meta.Index == 0 || snapshot.hasServer(node) {
		return nil, ErrNoSnapshot
	}
	snapshot.Content = c.Encode()
	return snapshot, nil
}

// makeSnapshot returns the applied state without reading the disk.
func (i *instance) makeSnapshot() (raft.SnapshotMeta, *content.Content) {
	c, id := i.readApplied()
	return raft.SnapshotMeta{Index: id.Index, Term: id.Term, ConfigurationIndex: id.Index,
		Configuration: raft.Configuration{Servers: i.servers()}}, c
}

func (s *Snapshot) hasServer(node string) bool {
	return slices.Contains(s.Voters, node) || slices.Contains(s.Learners, node)
}

func (s *Snapshot) meta() raft.SnapshotMeta {
	meta := raft.SnapshotMeta{Index: s.Index, Term: s.Term, ConfigurationIndex: s.ServersIndex}
	add := func(names []string, suffrage raft.ServerSuffrage) {
		for _, name := range names {
			server := raft.Server{Suffrage: suffrage, ID: raft.ServerID(name), Address: raft.ServerAddress(name)}
			meta.Configuration.Servers = append(meta.Configuration.Servers, server)
		}
	}
	add(s.Voters, raft.Voter)
	add(s.Learners, raft.Nonvoter)
	return meta
}

// Replace exchanges this node's log for a snapshot of the given later epoch. The node has a configuration at all times,
// also after an error or a crash. Afterwards it has to be added as a learner.
func (s *Store) Replace(ctx context.Context, epoch uint64, snapshot *Snapshot) error {
	err := s.perform(ctx, func(context.Context) error {
		c, err := content.DecodeContent(snapshot.Content)
		switch {
		case err != nil:
			return err
		case c.Epoch < epoch || c.Epoch <= s.Epoch():
			return fmt.Errorf("the snapshot is from epoch %s, which is too old", content.EpochText(c.Epoch))
		case len(snapshot.Voters) == 0 || snapshot.hasServer(s.cfg.Node):
			return fmt.Errorf("invalid servers in the snapshot: voters %v, learners %v",
				snapshot.Voters, snapshot.Learners)
		}
		s.cfg.Log.Info("replacing the raft log with a snapshot",
			"epoch", content.EpochText(s.Epoch()), "new_epoch", content.EpochText(c.Epoch))
		return s.restart(func(d *disk.Disk) error { return d.Replace(snapshot.meta(), snapshot.Content) },
			func() { s.fsm.requests.Store(newRequests()) }) // raft restores the snapshot when it starts
	})
	if err != nil {
		return fmt.Errorf("cannot replace the raft log: %w", err)
	}
	return nil
}
