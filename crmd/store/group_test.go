package store

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

// chain returns writes that add these ids to a document, each based on the one before.
func chain(t *testing.T, doc *cibxml.Element, ids ...string) (writes []Write) {
	for _, id := range ids {
		patch := add(doc, id).(content.Patch)
		var err error
		if doc, err = appendPatch(doc, patch.Diff); err != nil {
			t.Fatal(err)
		}
		writes = append(writes, Write{Request: "request-" + id, Patch: patch})
	}
	return writes
}

func TestSubmitGroup_CommitsInOrderUnderEachRequestID(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		c.form(3)
		l := c.leader()
		for _, p := range l.SubmitGroup(chain(t, l.Document(), "a", "b", "c")) {
			c.must(p.Wait(t.Context()))
		}
		want(t, c.same(), []string{"a", "b", "c"})
		if _, made := l.Made("request-b"); !made {
			t.Error("the second request is not found by its ID")
		}
	})
}

// The second patch of the group names the version that another change has got meanwhile.
func TestSubmitGroup_AppliesNothingToAnotherDocumentOfTheSameVersion(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		c.form(3)
		l := c.leader()
		writes := chain(t, l.Document(), "a", "b")
		c.add(l, "other")
		for _, p := range l.SubmitGroup(writes) {
			if err := p.Wait(t.Context()); !errors.Is(err, content.ErrStale) {
				t.Errorf("got %v, want ErrStale", err)
			}
		}
		want(t, c.same(), []string{"other"})
	})
}

func TestApply_RefusesAGuardedEntryInAnotherTerm(t *testing.T) {
	m := &machine{patch: appendPatch}
	m.requests.Store(newRequests())
	before := &content.Content{Doc: emptyDoc()}
	for term, applies := range map[uint64]bool{7: true, 8: false} {
		entry := &raft.Log{Index: 5, Term: term, Extensions: []byte("id" + termGuard + "7")}
		next, err := m.apply(before, entry, add(before.Doc, "a"))
		if (err == nil) != applies || (next.Doc != before.Doc) != applies || next.Index != 5 {
			t.Errorf("term %d: error %v, ids %v, index %d", term, err, ids(next.Doc), next.Index)
		}
	}
}
