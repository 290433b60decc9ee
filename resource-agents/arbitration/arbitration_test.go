package arbitration

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// set is a set of three of which n1 was the primary, and what its members say.
func set(members ...Member) Input {
	return Input{Record: Record{4, "n1", "a", 7, Rule{2, []string{"n1", "n2", "n3"}}}, Members: members, Quorate: true}
}

func say(out []Output) string {
	var words []string
	for _, o := range out {
		words = append(words, strings.TrimSpace(fmt.Sprintf("%s %s %s", o.Do, o.Node, o.From)))
	}
	return strings.Join(words, ", ")
}

func TestStep(t *testing.T) {
	locked := func(node, site string, term, position uint64) Member {
		return Member{Node: node, Site: site, Term: term, Position: position, Locked: 4}
	}
	n1 := Member{Node: "n1", Site: "a", Term: 7, Position: 9, Primary: true}
	n2 := Member{Node: "n2", Site: "b", Term: 7, Position: 9, Source: "n1"}
	gone := Member{Node: "n1", Dead: true}
	cases := []struct {
		name string
		in   Input
		want string
	}{
		{"all is well", set(n1, n2), ""},
		{"a new member gets its source", set(n1, n2, Member{Node: "n3", Term: 7}), "follow n3 n1"},
		{"no quorum", Input{Record: set().Record, Members: []Member{n1, n2}}, "demote n1"},
		{"two primaries", set(n1, n2, Member{Node: "n3", Term: 6, Primary: true}), "demote n3"},
		{"a primary whose set is locked", set(n1, locked("n2", "b", 7, 9)), "demote n1"},
		{"locked against an older primary", set(n1, Member{Node: "n2", Term: 7, Locked: 3}), "follow n2 n1"},
		{"the primary is lost", set(gone, n2, Member{Node: "n3", Term: 7, Source: "n1"}), "lock n2, lock n3, wait"},
		{"one of three is locked", set(gone, locked("n2", "b", 7, 9)), "wait"},
		{"two are, and equal", set(gone, locked("n2", "b", 7, 9), locked("n3", "b", 7, 9)), "promote n2"},
		{"of equals the one at the old primary's site", set(gone, locked("n2", "b", 7, 9), locked("n3", "a", 7, 9)), "promote n3"},
		{"of equals the old primary", set(locked("n1", "a", 7, 9), locked("n3", "a", 7, 9)), "promote n1"},
		{"position before site", set(gone, locked("n2", "b", 7, 10), locked("n3", "a", 7, 9)), "promote n2"},
		{"term before position", set(locked("n1", "a", 6, 50), locked("n2", "b", 7, 9)), "promote n2"},
		{"one without data is no copy", set(gone, locked("n2", "b", 7, 9), locked("n3", "a", 0, 0)), "wait"},
		{"one that is not synchronous", set(gone, locked("n2", "b", 7, 9), locked("n4", "a", 7, 12)), "wait"},
	}
	for _, c := range cases {
		if got := say(New(time.Minute).Step(time.Unix(100, 0), c.in)); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
	chosen := set(gone, locked("n2", "b", 7, 9), locked("n3", "b", 7, 12))
	chosen.Choice = "n2"
	if got := say(New(0).Step(time.Unix(100, 0), chosen)); got != "fetch n2 n3" {
		t.Errorf("the one that the cluster has chosen lacks something: %q", got)
	}
	chosen.Unreachable = []string{"n3"}
	if got := say(New(0).Step(time.Unix(100, 0), chosen)); got != "yield n2" {
		t.Errorf("only an unreachable member may have an acknowledged write: %q", got)
	}
	chosen = set(locked("n1", "a", 7, 12), locked("n2", "b", 7, 9), locked("n3", "b", 7, 9))
	chosen.Choice, chosen.Unreachable = "n2", []string{"n1"}
	if got := say(New(0).Step(time.Unix(100, 0), chosen)); got != "promote n2" {
		t.Errorf("the quorum does not need the WAL of the unreachable member: %q", got)
	}
}

func TestStep_YieldsToAPrimaryThatHasReturned(t *testing.T) {
	m, now := New(10*time.Second), time.Unix(100, 0)
	in := set(Member{Node: "n1", Term: 7, Primary: true}, Member{Node: "n2", Term: 7, Locked: 4})
	in.Choice = "n2"
	if got := say(m.Step(now, in)); got != "demote n1" {
		t.Errorf("while its report may be stale: %q", got)
	}
	if got := say(m.Step(now.Add(staleReportTime), in)); got != "demote n1, yield n2" {
		t.Errorf("later: %q", got)
	}
}

// Without proof that the old primary is dead, it gets the time to step down.
func TestStep_WaitsForAPrimaryThatMayBeAlive(t *testing.T) {
	m := New(10 * time.Second)
	in := set(Member{Node: "n2", Term: 7, Locked: 4}, Member{Node: "n3", Term: 7, Locked: 4})
	at := time.Unix(100, 0)
	if got := say(m.Step(at, in)); got != "wait" || !m.Deadline().Equal(at.Add(10*time.Second)) {
		t.Errorf("%q until %v", got, m.Deadline())
	}
	if got := say(m.Step(m.Deadline(), in)); got != "promote n2" {
		t.Errorf("after its time: %q", got)
	}
	in.Members = append(in.Members, Member{Node: "n1", Term: 7, Primary: true})
	in.Members[0].Locked, in.Members[1].Locked = 0, 0
	if m.Step(at, in); !m.Deadline().IsZero() {
		t.Errorf("a primary is there, and something is waited for until %v", m.Deadline())
	}
}

// Half of an even set has every write, but so has the other half.
func TestStep_WithoutFencingHalfOfASetIsTooFew(t *testing.T) {
	in := set(Member{Node: "n2", Term: 7, Locked: 4})
	in.Record.Members = []string{"n1", "n2"}
	if got := say(New(0).Step(time.Unix(100, 0), in)); got != "wait" {
		t.Errorf("without proof of n1's death: %q", got)
	}
	in.Members = append(in.Members, Member{Node: "n1", Dead: true})
	if got := say(New(0).Step(time.Unix(100, 0), in)); got != "promote n2" {
		t.Errorf("with it: %q", got)
	}
}

// The primary lost its power while its only replica was copied anew. It was never promoted again: the one without data counted as one that the old
// primary may still reach.
func TestStep_AMemberWithoutDataHoldsNobodyUp(t *testing.T) {
	copied := Member{Node: "n2", Source: "n1"}
	in := set(Member{Node: "n1", Term: 7, Locked: 4}, copied)
	in.Record.Members = []string{"n1", "n2"}
	if got := say(New(0).Step(time.Unix(100, 0), in)); got != "lock n2, promote n1" {
		t.Errorf("the primary is back: %q", got)
	}
	in.Members = []Member{{Node: "n1"}, {Node: "n2", Term: 7, Locked: 4}}
	if got := say(New(time.Minute).Step(time.Unix(100, 0), in)); got != "lock n1, promote n2" {
		t.Errorf("the primary is back with an empty disk: %q", got)
	}
	in.Record.Members = []string{"n1", "n2", "n3"}
	if got := say(New(0).Step(time.Unix(100, 0), in)); got != "lock n1, wait" {
		t.Errorf("n3 may have what n2 lacks: %q", got)
	}
	in.Record.Copies, in.Members = 1, []Member{{Node: "n1", Term: 7, Locked: 4}, {Node: "n2"}}
	if got := say(New(0).Step(time.Unix(100, 0), in)); got != "lock n2, promote n1" {
		t.Errorf("the last primary has every write: %q", got)
	}
	in.Members[0].Term = 6
	if got := say(New(0).Step(time.Unix(100, 0), in)); got != "lock n2, wait" {
		t.Errorf("somebody has given the last primary an old database: %q", got)
	}
	in.Members[0].Claim = 4
	if got := say(New(0).Step(time.Unix(100, 0), in)); got != "lock n2, promote n1" {
		t.Errorf("the last primary was lost before it wrote anything: %q", got)
	}
}

// follow carries out the steps of an upkeep until there is none, or one that cannot be confirmed.
func follow(u Upkeep) (steps string, end Upkeep) {
	for range 20 {
		s := u.Next()
		switch s.Do {
		case Nothing:
			return steps, u
		case Enforce:
			u.Enforced = s.Rule
			steps += fmt.Sprintf("enforce %v; ", s.Rule)
		case Write, Confirm:
			if s.Do == Confirm && u.here(s.Rule.Members) < s.Rule.Copies {
				return steps + "waits", u
			}
			u.Recorded = s.Rule
			steps += fmt.Sprintf("record %v; ", s.Rule)
		}
	}
	return steps + "no end", u
}

func TestUpkeep(t *testing.T) {
	rule := func(copies int, members ...string) Rule { return Rule{copies, members} }
	three, two, one := rule(2, "n1", "n2", "n3"), rule(2, "n1", "n2"), rule(1, "n1")
	cases := []struct {
		name    string
		from    Rule
		present string
		least   int
		want    string
	}{
		{"nothing changes", three, "n1 n2 n3", 0, ""},
		{"the first standby", one, "n1 n2", 0, "enforce 2 of n1 n2; record 2 of n1 n2; "},
		{"a third member is recorded before it may count", two, "n1 n2 n3", 0, "record 2 of n1 n2 n3; enforce 2 of n1 n2 n3; "},
		{"one of three is lost", three, "n1 n2", 0, "enforce 2 of n1 n2; record 2 of n1 n2; "},
		{"the last standby is lost", two, "n1", 0, "record 1 of n1; enforce 1 of n1; "},
		{"the last standby is lost, and one was asked for", two, "n1", 1, ""},
		{"nobody is there yet, and one was asked for", one, "n1", 1, "enforce 2 of n1; waits"},
		{"a new set never has fewer copies than were asked for", one, "n1 n2 n3", 2,
			"enforce 3 of n1 n2; record 2 of n1 n2; enforce 3 of n1 n2 n3; record 3 of n1 n2 n3; "},
		{"a lost member does not keep others from taking its place", two, "n1 n3 n4", 2,
			"enforce 3 of n1 n2; record 2 of n1 n2 n3; enforce 3 of n1 n2 n3 n4; record 3 of n1 n2 n3 n4; enforce 3 of n1 n3 n4; record 3 of n1 n3 n4; "},
	}
	for _, c := range cases {
		u := Upkeep{Recorded: c.from, Enforced: c.from, Present: strings.Fields(c.present), Least: c.least}
		if got, _ := follow(u); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestRecord_IsReadAsItIsWritten(t *testing.T) {
	r := Record{Generation: 4, Primary: "n1", Term: 7, Rule: Rule{Copies: 2, Members: []string{"n1", "n2"}}}
	got, system, err := ParseRecord(r.Text("77"))
	if !got.Equal(r.Rule) || got.Generation != 4 || got.Primary != "n1" || got.Site != "" || got.Term != 7 || system != "77" || err != nil {
		t.Error(got, system, err)
	}
	for _, bad := range []string{"4 n1", "x n1 - 7 2 n1 77"} {
		if _, _, err := ParseRecord(bad); err == nil {
			t.Errorf("%q was accepted", bad)
		}
	}
}

func TestDefers_ForAWhileToTheSiteOfALostPrimary(t *testing.T) {
	r := set().Record
	here, there := Member{Node: "n2", Site: "a"}, Member{Node: "n3", Site: "b"}
	cases := []struct {
		name string
		x    Member
		old  []Member // what the last primary says
		lost time.Duration
		want bool
	}{
		{"the primary works", there, []Member{{Node: "n1", Site: "a", Primary: true}}, 0, true},
		{"it was lost a moment ago", there, nil, time.Second, true},
		{"a replica at its site", here, nil, time.Second, false},
		{"it was lost long ago", there, nil, time.Minute, false},
		{"it was stopped", there, []Member{{Node: "n1", Dead: true}}, 0, false},
		{"it is a replica now", there, []Member{{Node: "n1", Site: "a"}}, 0, false},
	}
	for _, c := range cases {
		if got := Defers(r, c.x, append(c.old, here, there), c.lost, time.Minute); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
	if Defers(Record{}, there, nil, 0, time.Minute) {
		t.Error("a set that never had a primary waits for it")
	}
}
