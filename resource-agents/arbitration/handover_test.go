package arbitration

import (
	"testing"
	"time"
)

func TestStep_PromotesALoneReplicaOnlyWithAllWALOfTheStoppedPrimary(t *testing.T) {
	for name, c := range map[string]struct {
		primary Member
		want    string
	}{
		"the replica has everything":  {Member{Locked: 4, Term: 7, Position: 9}, "promote n2"},
		"the replica is behind":       {Member{Locked: 4, Term: 7, Position: 10}, "yield n2"},
		"the primary was not locked":  {Member{Term: 7, Position: 9}, "yield n2"},
		"an earlier generation":       {Member{Locked: 3, Term: 7, Position: 9}, "yield n2"},
		"the primary lacked its term": {Member{Locked: 4, Term: 6, Position: 9}, "yield n2"},
		"the primary was restored":    {Member{Locked: 4, Term: 7, Position: 9}.AsRestored(), "yield n2"},
	} {
		n1, _ := ParseMember("n1", c.primary.AsStopped().Text())
		in := set(n1, Member{Node: "n2", Locked: 4, Term: 7, Position: 9}, Member{Node: "n3", Dead: true})
		in.Choice = "n2"
		if got := say(New(time.Minute).Step(time.Unix(100, 0), in)); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestStep_WaitsForOtherMembersOnlyUntilTheDeadline(t *testing.T) {
	n1, n2 := Member{Node: "n1", Dead: true}, Member{Node: "n2", Locked: 4, Term: 7}
	fetching := Member{Node: "n2", Locked: 4, Term: 7, Source: "n3"}
	for want, in := range map[string]Input{
		"wait; yield n2":                   set(n1, n2),
		"lock n3, wait; lock n3, yield n2": set(n1, n2, Member{Node: "n3", Term: 7, Source: "n1"}),
		"lock n2, wait; lock n2, wait":     set(n1, fetching, Member{Node: "n3", Locked: 4, Term: 7}),
	} {
		m := New(time.Minute)
		in.Choice = "n2"
		if got := say(m.Step(time.Unix(100, 0), in)) + "; " + say(m.Step(m.Deadline(), in)); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// A candidate paused after it had recorded generation 2, and was chosen again in generation 3. A replica streamed from
// it, and confirmed commits of generation 2, which the next election discarded.
func TestMayStreamFrom_NoCandidateOfAnEarlierElection(t *testing.T) {
	r := Record{Generation: 3, Primary: "n2"}
	for candidate, want := range map[Member]bool{
		{Node: "n1"}: true, {Node: "n1", Locked: 3}: true,
		{Node: "n1", Locked: 1}: false, {Node: "n2", Locked: 3}: false,
		{Node: "n1", Primary: true}: false, {Node: "n1", Dead: true}: false,
	} {
		if r.MayStreamFrom(candidate) != want {
			t.Errorf("%+v: want %t", candidate, want)
		}
	}
}

// n2 was promoted by hand at position 50, and has removed the WAL that n1 would have to fetch.
func TestStep_AfterAPromotionByHand(t *testing.T) {
	health := map[string]Health{"n2": {Forks: []Horizon{{7, 50}}}}
	for _, c := range []struct {
		n1, n3 uint64
		want   Verb
	}{{50, 50, Yield}, {40, 40, Yield}, {60, 40, Promote}, {60, 55, Promote}} {
		in := set(Member{Node: "n1", Term: 7, Position: c.n1, Locked: 4},
			Member{Node: "n2", Term: 8, Position: 90, Locked: 4},
			Member{Node: "n3", Term: 7, Position: c.n3, Locked: 4})
		in.Members, in.Choice, in.Unreachable = WithoutForeignTerms(in.Record, in.Members, health), "n1", []string{"n2"}
		if out := New(0).Step(time.Unix(100, 0), in); len(out) != 1 || out[0].Do != c.want {
			t.Errorf("n1 at %d and n3 at %d: got %v, want %s", c.n1, c.n3, out, c.want)
		}
	}
}
