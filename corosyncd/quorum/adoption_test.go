package quorum

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

type nodeIDs = []api.NodeID

// adopt gives a view to only some of its members, who then hear each other.
func (w *world) adopt(view View, adopters ...api.NodeID) {
	for _, id := range view.Members {
		if w.ms[id] == nil {
			w.start(id)
		}
	}
	w.exchange(func(id api.NodeID) []api.NodeID { return view.Members })
	for _, id := range adopters {
		w.part[id] = view.Members
		w.ms[id].Step(w.now, view)
	}
	for _, id := range adopters {
		for _, other := range adopters {
			w.ms[id].Step(w.now, w.word(other, id))
		}
	}
}

func TestAdoption_InterruptedByAPartition(t *testing.T) {
	tieBreaker := func(c *Config) { c.AutoTieBreaker, c.WaitForAll = true, true }
	lastMan := func(c *Config) { c.LastManStanding, c.WaitForAll = true, true }
	for _, c := range []struct {
		name           string
		nodes          int
		config         func(*Config)
		before         string
		view, adopters nodeIDs
		after, quorate string
	}{
		{"the tie-breaker joins", 4, tieBreaker, "2 3 4", nodeIDs{1, 2, 3, 4}, nodeIDs{1, 3}, "1 3 | 2 4", "2 4"},
		{"the tie-breaker is lost", 4, tieBreaker, "1 2 3 4", nodeIDs{2, 3, 4}, nodeIDs{2, 4}, "1 3 | 2 4", "1 3"},
		{"the tie-breaker stays", 4, tieBreaker, "1 2 3 4", nodeIDs{1, 2, 3}, nodeIDs{1, 2}, "1 2 | 3 4", "1 2"},
		{"a majority remains", 4, tieBreaker, "2 3 4", nodeIDs{1, 2, 3, 4}, nodeIDs{1, 2, 3}, "1 2 3", "1 2 3"},
		{"two nodes join the last three", 5, lastMan, "1 2 3", nodeIDs{1, 2, 3, 4, 5}, nodeIDs{3, 4, 5},
			"1 2 | 3 4 5", "1 2"},
	} {
		for _, restarts := range []bool{false, true} {
			w := newWorld(c.nodes, c.config)
			w.split(strings.Join(strings.Fields("1 2 3 4 5")[:c.nodes], " "))
			w.split(c.before)
			w.pass(time.Minute)
			w.adopt(View{Members: c.view}, c.adopters...)
			for id, m := range w.ms {
				if checkpoint, ok := m.Checkpoint(); ok && restarts {
					w.ms[id] = New(w.cfg(id))
					w.ms[id].Resume(checkpoint)
					w.ms[id].Step(w.now, View{Members: w.part[id]})
				}
			}
			if w.split(c.after); w.quorate() != c.quorate {
				t.Errorf("%s (restarts: %t): nodes %q are quorate, want %q", c.name, restarts, w.quorate(), c.quorate)
			}
		}
	}
}

func TestAdoption_InterruptedByACleanShutdownKeepsTheQuorum(t *testing.T) {
	w := newWorld(4, func(c *Config) { c.AutoTieBreaker, c.WaitForAll = true, true })
	w.split("1 2 3 4")
	w.adopt(View{Members: nodeIDs{2, 3, 4}, Left: nodeIDs{1}}, 2, 3)
	w.adopt(View{Members: nodeIDs{2, 3}, Left: nodeIDs{1, 4}}, 2, 3)
	if !w.ms[2].Quorate() || !w.ms[3].Quorate() {
		t.Errorf("the remaining half has %+v", w.ms[2].Verdict())
	}
}

func TestAdoption_ConfirmationRenewsTheCheckpoint(t *testing.T) {
	w := newWorld(4, func(c *Config) { c.AutoTieBreaker = true })
	w.split("1 2 3 4")
	view := View{Members: nodeIDs{2, 3, 4}}
	w.adopt(view, 2, 3)
	w.part[4] = view.Members
	w.ms[4].Step(w.now, view)

	outputs := w.ms[2].Step(w.now, w.word(4, 2))
	checkpoint, _ := w.ms[2].Checkpoint()
	if len(checkpoint.Earlier) > 0 || !slices.Contains(outputs, Output(Verdict{})) {
		t.Errorf("got %+v and the outputs %v", checkpoint, outputs)
	}
}
