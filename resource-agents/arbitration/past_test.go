package arbitration

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestHistory_KeepsTheNewestPromotions(t *testing.T) {
	var h History
	for i := range 3 * kept {
		h = h.With(Turn{i, uint64(i + 1), "db_1", time.Unix(int64(1000*i), 0).UTC(), "n_2 was lost; it was fenced"})
	}
	got := ParseHistory("nonsense;" + h.Text())
	for i := range h {
		h[i].Why = "n_2 was lost, it was fenced"
	}
	if d := cmp.Diff(h, got); d != "" {
		t.Error(d)
	}
	if len(got) != kept || got[kept-1].Generation != 3*kept-1 {
		t.Errorf("%d promotions are kept, the last one is %+v", len(got), got[len(got)-1])
	}
	if ParseHistory("") != nil {
		t.Error("there is a history without any promotion")
	}
}

// An administrator's decision is the reason of the promotion that follows.
func TestHistory_SaysWhoHasDecided(t *testing.T) {
	first, decided := Turn{Generation: 1, Term: 1, Node: "n1", Why: "the first primary"}, Turn{Generation: 2, Node: "n2", Why: "n1 was given up"}
	promoted := Turn{Generation: 3, Term: 2, Node: "n2", Why: "the server was started again"}
	got := History{first}.Promoted(Turn{Generation: 2, Node: "n3", Why: "-"}).Promoted(decided).Promoted(promoted)
	promoted.Why = decided.Why
	if d := cmp.Diff(History{first, promoted}, got); d != "" {
		t.Error(d)
	}
}

func TestMember_WishForANewCopy(t *testing.T) {
	m := Member{Node: "n2", Term: 3, Position: 7, Source: "n1", Renew: true}
	if got, ok := ParseMember("n2", m.Text()); !ok || got != m {
		t.Errorf("%+v", got)
	}
}

// A version that does not know of claims reads the word before the sign, or an unknown one, as that of a standby.
func TestMember_Claim(t *testing.T) {
	m := Member{Node: "n2", Term: 3, Position: 7, Locked: 5, Claim: 5}
	if got, ok := ParseMember("n2", m.Text()); !ok || got != m || m.Text() != "standby-5 5 3 7 - - 0" {
		t.Errorf("%q: %+v", m.Text(), got)
	}
}

func TestIsUnacknowledged_NotAfterARestoreByHand(t *testing.T) {
	h := History{{Generation: 4, Term: 7, Node: "n1"}}
	if h.IsUnacknowledged(Record{Generation: 4, Term: 8, Primary: "n1"}, "n2", 7) {
		t.Error("the replica's WAL after the recovery target may be discarded")
	}
}

func TestIsUnacknowledged_NotFromBeforeTheFirstPromotion(t *testing.T) {
	// The record was cleared after a restore to a point in time, which began term 4.
	h := History{{Generation: 1, Term: 2, Node: "n1"}, {Generation: 2, Term: 3, Node: "n2"},
		{Generation: 1, Term: 5, Node: "n1"}}
	for term, want := range map[uint64]bool{1: false, 3: false, 4: false, 5: true} {
		if got := h.IsUnacknowledged(Record{Generation: 2, Term: 6, Primary: "n3"}, "n2", term); got != want {
			t.Errorf("term %d: got %t", term, got)
		}
	}
	// The history is that of an earlier database, whose terms were higher.
	h = History{{Generation: 1, Term: 7, Node: "n1"}, {Generation: 1, Term: 2, Node: "n1"}}
	if !h.IsUnacknowledged(Record{Generation: 2, Term: 3, Primary: "n2"}, "n1", 2) {
		t.Error("the former primary is not rewound")
	}
}
