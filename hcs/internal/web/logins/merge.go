package logins

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
)

// A login only moves forward: from link to session, and from either to revoked. Nodes therefore converge by exchanging
// all their records in any order, without quorum.

func (r record) isRevoked() bool { return r.Hash == "" }

// revoke returns a tombstone. It outlasts the session that another node may have made of a link meanwhile.
func (r record) revoke() record {
	if r.Kind == protocol.Link && !r.isRevoked() {
		r.Expires = r.Expires.Add(r.Lifetime)
	}
	r.Hash = ""
	return r
}

// mergeRecords returns the later state of one login.
func mergeRecords(own, other record) record {
	isSameStage := own.Kind == other.Kind
	switch {
	case own.isRevoked() || other.isRevoked(),
		isSameStage && own.Hash != other.Hash: // a link was opened on both sides of a partition
		own, other = own.revoke(), other.revoke()
		if other.Expires.After(own.Expires) {
			own.Expires = other.Expires
		}
	case own.Kind == protocol.Link && !isSameStage:
		own.Kind, own.Hash, own.Expires = other.Kind, other.Hash, other.Expires
	}
	return own
}

// Export returns the records for another node.
func (s *Store) Export(now time.Time) json.RawMessage {
	s.mu.Lock()
	defer s.mu.Unlock()
	records := s.listUnexpired(now)
	for i := range records { // these mean something on this node only
		records[i].AuditUID, records[i].TicketUsed = "", false
	}
	raw, _ := json.Marshal(records) // of plain values
	return raw
}

// Merge adds what another node has exported, and reports whether any of it was new.
func (s *Store) Merge(now time.Time, exported json.RawMessage) (changed bool, err error) {
	var others []record
	if err := json.Unmarshal(exported, &others); err != nil {
		return false, fmt.Errorf("invalid logins of another node: %w", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	records := s.listUnexpired(now)
	for _, other := range others {
		i := slices.IndexFunc(records, func(r record) bool { return r.ID == other.ID })
		if i < 0 && now.Before(other.Expires) {
			records, changed = append(records, other), true
		} else if i >= 0 {
			merged := mergeRecords(records[i], other)
			changed, records[i] = changed || merged != records[i], merged
		}
	}
	if !changed {
		return false, nil
	}
	slices.SortStableFunc(records, func(a, b record) int { return a.Created.Compare(b.Created) })
	return true, s.save(records)
}
