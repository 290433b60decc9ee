package course

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"
)

var limits = Limits{Gather: time.Minute, Leave: time.Minute, Enter: time.Minute, Revert: time.Minute, Word: 10 * time.Second}

func TestNext_AllGoesWell(t *testing.T) {
	now := time.Unix(1000, 0)
	s, do := Begin(now, limits)
	got := fmt.Sprint(s.Stage, do)
	for _, see := range []Sight{{Acts: true, Holds: true}, {Acts: true, Holds: true, Word: On}, {Holds: true}, {Acts: true, Holds: true}, {Acts: true, Holds: true, Word: On}} {
		if same, none := Next(now, s, Sight{Acts: true, Lacks: "n2"}, limits); same != s || none != None {
			t.Fatalf("%s does not wait: %v %s", s.Stage, same, none)
		}
		s, do = Next(now, s, see, limits)
		got += fmt.Sprint(" ", s.Stage, do)
	}
	if want := "gatheringannounce gatheringagree leavingleave enteringenter enteringagree arrivedsettle"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestNext_WhatTakesTooLongIsTakenBack(t *testing.T) {
	now := time.Unix(1000, 0)
	for _, c := range []struct {
		from Stage
		see  Sight
		want Stage
		do   Action
	}{
		{Gathering, Sight{Acts: true}, Gathering, Refuse}, {Gathering, Sight{Acts: true, Word: Back}, Abandoned, Withdraw}, {Gathering, Sight{}, Abandoned, Withdraw},
		{Leaving, Sight{}, Reverting, Revert},
		{Entering, Sight{}, Reverting, Revert}, {Entering, Sight{Acts: true}, Entering, Refuse}, {Entering, Sight{Acts: true, Word: Back}, Reverting, Revert},
		{Reverting, Sight{}, Reverting, Revert}, {Reverting, Sight{Acts: true}, Reverted, Resettle}, {Reverting, Sight{Silent: true, Waits: true}, Alone, Release},
		{Alone, Sight{Silent: true, Waits: true}, Alone, Release}, {Alone, Sight{Acts: true}, Reverted, Resettle},
	} {
		c.see.Lacks = "n2 is missing"
		s, do := Next(now, State{Stage: c.from, Until: now}, c.see, limits)
		if s.Stage != c.want || do != c.do {
			t.Errorf("after %s: %s, %s", c.from, s.Stage, do)
		}
		if (c.from == Leaving || c.from == Gathering) && s.Why != "timed out: n2 is missing" {
			t.Errorf("after %s it says %q", c.from, s.Why)
		}
	}
}

// A node that others have left behind, or that others wait for, does not need the whole time to see that.
func TestNext_ADeadNodeIsNotWaitedFor(t *testing.T) {
	now := time.Unix(1000, 0)
	for _, c := range []struct {
		from Stage
		see  Sight
		want Stage
		do   Action
	}{
		{Gathering, Sight{Acts: true, Failed: "n2 has left"}, Gathering, Refuse},
		{Entering, Sight{Dead: true}, Reverting, Revert}, {Entering, Sight{Acts: true, Silent: true}, Entering, Agree},
		{Reverting, Sight{Acts: true, Silent: true}, Reverted, Resettle}, {Reverting, Sight{Silent: true, Waits: true}, Alone, Release}, {Reverting, Sight{Silent: true}, Reverting, None},
	} {
		if s, do := Next(now, State{Stage: c.from, Until: now.Add(time.Minute)}, c.see, limits); s.Stage != c.want || do != c.do {
			t.Errorf("%s, %+v: %s, %s", c.from, c.see, s.Stage, do)
		}
	}
}

// Whatever happens, a node never has both stacks, and is never left without one.
func TestNext_OneStackAtATime(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		now := time.Unix(1000, 0)
		old, fresh := true, false // which stack runs on the node
		apply := func(do Action) {
			switch do {
			case Leave:
				old = false
			case Enter: // it ends the old one first
				old, fresh = false, true
			case Revert:
				old, fresh = true, false
			}
		}
		s, do := Begin(now, limits)
		apply(do)
		for range 50 {
			now = now.Add(time.Duration(rapid.IntRange(0, 40).Draw(t, "seconds")) * time.Second)
			if rapid.IntRange(0, 9).Draw(t, "interrupted") == 0 {
				back := Return{Anew: rapid.Bool().Draw(t, "anew"), Ahead: rapid.Bool().Draw(t, "ahead")}
				if back.Anew && s.Stage == Entering {
					old, fresh = true, false // the machine has started with the old stack
				}
				s, do = Resume(now, s, back, limits)
			} else {
				see := Sight{Holds: rapid.Bool().Draw(t, "holds"), Acts: rapid.Bool().Draw(t, "acts"), Silent: rapid.Bool().Draw(t, "silent"), Waits: rapid.Bool().Draw(t, "waits"),
					Word: rapid.SampledFrom([]Word{Open, Open, On, Back}).Draw(t, "word")}
				if !see.Holds && rapid.IntRange(0, 9).Draw(t, "fails") == 0 {
					see.Failed = "broken"
				}
				s, do = Next(now, s, see, limits)
			}
			apply(do)
			if old && fresh || s.Stage.Over() && !old && !fresh {
				t.Fatalf("%s: old %t, new %t", s.Stage, old, fresh)
			}
			if (s.Stage == Arrived) != fresh && s.Stage.Over() {
				t.Fatalf("%s: old %t, new %t", s.Stage, old, fresh)
			}
		}
	})
}
