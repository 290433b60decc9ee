package crmd

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/internal/revision"
	"github.com/holdfast-ha/holdfast/crmd/store"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/internal/cibsecret"
)

func revisionKey(c *content.Content) revision.Key {
	return revision.Key{Epoch: c.Epoch, Index: c.Index}
}

func revisionState(c *content.Content) revision.State {
	return revision.State{Doc: c.Doc, File: c.File.Text}
}

// recordCommit passes a raft entry to the configuration history.
func (d *Daemon) recordCommit(c store.Commit) {
	d.revisions.Record(revision.Commit{Key: revisionKey(c.After), At: c.At, Request: c.Request,
		Before: revisionState(c.Before), After: revisionState(c.After)})
}

// privateParams returns the parameter names that the OCF agents of the resources in a tree declare private, and
// those that cibsecret keeps.
func (d *Daemon) privateParams(ctx context.Context, tree *cibxml.Element) (names []string) {
	asked := map[[2]string]bool{}
	tree.Walk(func(e *cibxml.Element) bool {
		if e.Get("value") == cibsecret.Mark {
			names = append(names, e.Get("name"))
		}
		ref := [2]string{e.Get("provider"), e.Get("type")}
		hasParams := e.IsTag("template") || e.Child("instance_attributes") != nil // a template's users may have some
		if e.Get("class") != "ocf" || asked[ref] || !hasParams {
			return true
		}
		asked[ref] = true
		a, err := d.exec.Metadata(ctx, "ocf", ref[0], ref[1])
		if err != nil {
			return true // secrets are then recognised by their names alone
		}
		for _, p := range a.Params {
			if p.Private && !slices.Contains(names, p.Name) {
				names = append(names, p.Name)
			}
		}
		return true
	})
	return names
}

// fetchRetry is the pause after a member could not be asked for its revisions.
const fetchRetry = 5 * time.Second

// fetchRevisions fills gaps in the history. Each member is asked once, and again after this node has skipped raft
// entries by installing a snapshot.
func (d *Daemon) fetchRevisions(ctx context.Context) {
	asked, skips := map[string]api.Incarnation{}, uint64(0)
	for ctx.Err() == nil {
		s, failed := d.snaps.load(), false
		if n := d.raft.skips.Load(); n != skips {
			asked, skips = map[string]api.Incarnation{}, n
		}
		for _, m := range s.status.View.Members {
			if m.Name == d.node || s.doc == nil || asked[m.Name] == m.Incarnation {
				continue
			}
			member, cancel := d.snaps.whileMember(ctx, m.Name)
			err := d.revisions.Fetch(member, d.peers.Client(m.Name))
			cancel()
			if err != nil {
				d.log.Debug("cannot fetch the configuration history", "node", m.Name, "err", err)
				failed = true
				continue
			}
			asked[m.Name] = m.Incarnation
		}
		next, retry := s.next, (<-chan time.Time)(nil)
		if failed {
			next, retry = nil, time.After(fetchRetry)
		}
		select {
		case <-next:
		case <-retry:
		case <-ctx.Done():
		}
	}
}
