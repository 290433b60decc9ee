package vsync

import (
	"os"
	"strconv"
	"strings"
	"testing"
)

// historyCount is small by default; `make cpg-histories` sets 10,000.
func historyCount() uint64 {
	if n, err := strconv.ParseUint(os.Getenv("HOLDFAST_HISTORIES"), 10, 64); err == nil {
		return n
	}
	return 100
}

func TestHistories(t *testing.T) {
	var rings, messages, catchUps int
	for seed := range historyCount() {
		w := newWorld(seed, mistake{})
		w.run()
		if err := w.check(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		catchUps += w.catchUps
		for _, n := range w.runs {
			for _, out := range n.outputs {
				switch out.(type) {
				case RingChange:
					rings++
				case Delivery:
					messages++
				}
			}
		}
	}
	t.Logf("%d histories: %d ring installations, %d of them after a missed commit, %d deliveries",
		historyCount(), rings, catchUps, messages)
	if catchUps == 0 || messages == 0 {
		t.Error("the histories do not reach the cases that they are for")
	}
}

// mistake is a bug that is planted by changing a machine's input or state.
type mistake struct {
	name    string
	symptom string
	input   func(*Machine, Input) Input
}

// onMessage plants a mistake in the handling of one type of message.
func onMessage[M Message](change func(*Machine, M) M) func(*Machine, Input) Input {
	return func(m *Machine, in Input) Input {
		if r, ok := in.(Received); ok {
			if msg, ok := r.Message.(M); ok {
				return Received{r.From, change(m, msg)}
			}
		}
		return in
	}
}

var mistakes = []mistake{
	{"a missed commit is not caught up", "healthy node ejected",
		onMessage(func(_ *Machine, r Report) Report { r.Prepared = nil; return r })},
	{"only the last prepared ring is remembered", "healthy node ejected",
		onMessage(func(_ *Machine, r Report) Report { r.Prepared = r.Prepared[max(0, len(r.Prepared)-1):]; return r })},
	{"the log is trimmed before all nodes have it", "agreement",
		onMessage(func(_ *Machine, o Order) Order { o.Stable = o.Entry.Seq; return o })},
	{"unordered messages are dropped by a flush", "self-delivery",
		onMessage(func(_ *Machine, r Report) Report { r.Submitted = nil; return r })},
	{"a retransmission is ordered again", "duplicate",
		onMessage(func(m *Machine, s Submit) Submit {
			s.Entry.Counter = m.order.accepted[s.Entry.Process.Node] + 1
			return s
		})},
	{"a node from another ring counts as stayed", "membership",
		onMessage(func(_ *Machine, p Prepare) Prepare { p.Stayed = p.Ring.NodeIDs(); return p })},
	{"the ring number ignores other nodes", "ring number",
		onMessage(func(_ *Machine, r Report) Report { r.Highest = 0; return r })},
}

func TestPlantedMistakes(t *testing.T) {
	for _, planted := range mistakes {
		t.Run(planted.name, func(t *testing.T) {
			for seed := range uint64(10000) {
				w := newWorld(seed, planted)
				w.run()
				if err := w.check(); err != nil && strings.Contains(err.Error(), planted.symptom) {
					t.Logf("found by seed %d: %.120s", seed, err)
					return
				}
			}
			t.Errorf("no history shows the symptom %q", planted.symptom)
		})
	}
}
