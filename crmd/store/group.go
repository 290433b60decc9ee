package store

import (
	"bytes"
	"fmt"
	"strconv"

	"github.com/hashicorp/raft"

	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

// Write is a patch with the ID of its request, "" for none.
type Write struct {
	Request string
	Patch   content.Patch
}

// SubmitGroup proposes patches of which each is based on the one before, so that raft flushes them together. None takes
// effect unless all before it have. No other change of the document may be in flight, and every node must know the
// guard that the entries carry.
//
// A patch names its base only by version, and another leader may commit a different document with the same version. So
// the group must be based on what this leader has applied, and its entries count only in the present term.
func (s *Store) SubmitGroup(writes []Write) []*Proposal {
	proposals := make([]*Proposal, len(writes))
	status := s.Status()
	var refusal error
	switch have := content.Version(s.Document()); {
	case !status.Ready:
		refusal = &NotLeader{}
	case len(writes) > 0 && writes[0].Patch.Base != have:
		refusal = fmt.Errorf("the group is not based on version %s: %w", have, content.ErrStale)
	}
	// Raft flushes whatever it has when it wakes up, so all entries are encoded before it gets the first.
	entries := make([][]byte, len(writes))
	for i, w := range writes {
		if refusal == nil {
			entries[i], refusal = encodeEntry(w.Patch)
		}
	}
	guard := termGuard + strconv.FormatUint(status.Term, 10)
	for i, w := range writes {
		if entries[i] == nil {
			proposals[i] = newRefusal(refusal)
		} else {
			proposals[i] = s.handOver(w.Request+guard, entries[i])
		}
	}
	return proposals
}

// termGuard separates, in an entry's extensions, the request ID from the only term in which the entry counts.
const termGuard = "\x00"

// checkTermGuard returns an entry's request ID, and an error if the entry was appended in another term than intended.
func checkTermGuard(entry *raft.Log) (request []byte, err error) {
	request, term, guarded := bytes.Cut(entry.Extensions, []byte(termGuard))
	if guarded && string(term) != strconv.FormatUint(entry.Term, 10) {
		err = fmt.Errorf("the change was made for raft term %s: %w", term, content.ErrStale)
	}
	return request, err
}
