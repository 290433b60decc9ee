package crmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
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

// maxReplaced bounds the former contents that wait for a complete history.
const maxReplaced = 16

// fetchRevisions fills gaps in the history. Each contact is asked once, and again after this node has skipped raft
// entries by installing a snapshot. The history then shows whether that has discarded changes.
func (d *Daemon) fetchRevisions(ctx context.Context) {
	asked := map[string]api.Incarnation{}
	var replaced []*content.Content // of which it is not known yet what they have lost
	var contacts []string
	for ctx.Err() == nil {
		s, now, failed := d.snaps.load(), d.store.Content(), false
		for _, m := range s.status.View.Members {
			if !slices.Contains(contacts, m.Name) || s.doc == nil || asked[m.Name] == m.Incarnation {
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
		isComplete := !failed && len(asked) > 0 // the leader's content can arrive before the leader is a contact
		replaced = slices.DeleteFunc(replaced, func(old *content.Content) bool {
			return old.Doc == nil || now.Doc != nil && (d.reportDiscarded(ctx, old, now) || isComplete)
		})
		next, retry := s.next, (<-chan time.Time)(nil)
		if failed {
			next, retry = nil, time.After(fetchRetry)
		}
		select {
		case old := <-d.raft.replaced:
			clear(asked)
			replaced = append(replaced[max(0, len(replaced)-maxReplaced):], old)
		case contacts = <-d.newContacts:
		case <-next:
		case <-retry:
		case <-ctx.Done():
		}
	}
}

// maxNamed bounds the discarded revisions that an alarm names.
const maxNamed = 10

// reportDiscarded raises an alarm if this node had changes that its new content lacks, and reports whether it has.
func (d *Daemon) reportDiscarded(ctx context.Context, old, now *content.Content) bool {
	headers := d.revisions.Headers(ctx)
	had, _ := revision.Link(headers, revisionKey(old), revisionState(old).Digest())
	has, _ := revision.Link(headers, revisionKey(now), revisionState(now).Digest())
	var lost []string
	for _, h := range has {
		wasInEffect := func(o revision.Header) bool { return o.Key == h.Key && !o.Revision.Discarded }
		if h.Revision.Discarded && slices.ContainsFunc(had, wasInEffect) {
			lost = append(lost, h.Revision.Name)
		}
	}
	if more := len(lost) - maxNamed; more > 0 {
		lost = append(lost[:maxNamed], fmt.Sprintf("%d more", more))
	}
	if len(lost) > 0 {
		d.configAlarms.record("discarded", fmt.Sprintf("the cluster continued without changes that %s had, and "+
			"they are LOST: revision %s; see `hcs config diff %s`", d.node, strings.Join(lost, ", "), lost[0]))
	}
	return len(lost) > 0
}
