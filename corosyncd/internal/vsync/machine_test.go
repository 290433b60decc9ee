package vsync

import (
	"encoding/hex"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// settledWorld has a ring of the given size. With clients, node 1 has a group member.
func settledWorld(size int, clients bool) *world {
	w := newWorld(0, mistake{})
	for seed := uint64(1); len(w.nodes) != size; seed++ {
		w = newWorld(seed, mistake{})
	}
	if clients {
		w.act(1)
	}
	w.settle()
	return w
}

// firstEvictions keeps some connections down, and returns the earliest evictions as pairs of requester and target.
func (w *world) firstEvictions(broken ...[2]api.NodeID) (found [][2]api.NodeID) {
	for _, pair := range broken {
		w.disconnect(pair[0], pair[1])
	}
	for _, n := range w.nodes {
		n.cfg.EvictAfter = 30 * time.Second
	}
	for second := 0; second < 200 && len(found) == 0; second++ {
		w.now = w.now.Add(time.Second)
		for _, n := range w.nodes {
			n.outputs = nil
			w.step(n.cfg.Self.ID, Tick{})
			for _, out := range n.outputs {
				found = append(found, [2]api.NodeID{n.cfg.Self.ID, out.(Evict).Node})
			}
		}
		w.eachPair(func(a, b api.NodeID) { w.transmit(a, b) })
	}
	return found
}

func TestEviction_OnlyOneSideOfABrokenConnectionFences(t *testing.T) {
	type pairs = [][2]api.NodeID
	for name, c := range map[string]struct {
		size         int
		clients      bool
		broken, want pairs
	}{
		"two nodes":             {2, true, pairs{{1, 2}}, pairs{{1, 2}}},
		"one pair of three":     {3, true, pairs{{2, 3}}, pairs{{2, 3}}},
		"lowest id is isolated": {3, true, pairs{{1, 2}, {1, 3}}, pairs{{2, 1}, {3, 1}}},
		"no group members":      {2, false, pairs{{1, 2}}, nil},
		"nothing is broken":     {3, true, nil, nil},
	} {
		if got := settledWorld(c.size, c.clients).firstEvictions(c.broken...); !slices.Equal(got, c.want) {
			t.Errorf("%s: evictions %v, want %v", name, got, c.want)
		}
	}
}

func TestEviction_SparesANewcomerWhileTheRingWorks(t *testing.T) {
	w := settledWorld(3, true)
	w.side[2] = 1
	w.restart(3)
	for id := range api.NodeID(2) {
		w.step(id+1, Disconnected{3})
		w.step(id+1, w.viewOf(1))
	}
	w.settle()
	for id := range api.NodeID(2) {
		w.step(id+1, View{Members: []api.NodeID{1, 2, 3}, Quorate: true})
	}
	if got := w.firstEvictions(); got != nil || !w.nodes[0].CanMulticast() {
		t.Errorf("evictions %v, can multicast: %t", got, w.nodes[0].CanMulticast())
	}
}

func TestReconnectAndStaleView_KeepTheRingAndTheVerdict(t *testing.T) {
	w := settledWorld(3, true)
	n := w.nodes[0]
	n.outputs = nil
	w.disconnect(1, 2)
	w.step(1, View{})
	if n.CanMulticast() {
		t.Error("multicasts are accepted under a stale view")
	}
	w.step(1, w.viewOf(1))
	w.settle()
	w.step(1, View{Members: w.viewOf(1).Members})
	if want := []Output{QuorumChange{false}}; !reflect.DeepEqual(n.outputs, want) {
		t.Errorf("outputs %v, want %v", n.outputs, want)
	}
}

// A running daemon is not restarted by an upgrade, so later versions have to keep these bytes.
func TestMessages_VersionOneIsStable(t *testing.T) {
	ring := Attempt{Node{1, 2}, 3}
	order := Order{ring, Entry{Operation{Join, Process{"g", 4, 5}, 6, 7, []byte("d")}, 8, 9}, 10}
	binary, _ := hex.DecodeString("03" + "0000000000000002" + "0000000000000003" + "000000000000000a" +
		"0000000000000008" + "0000000000000009" + "00000001000000040000000500000007" + "0106016764")
	for encoded, want := range map[string]Message{
		string(binary): order,
		"\x07" + `{"attempt":{"coordinator":{"id":1,"run":2},"number":3},"later":1}`: Prepared{ring},
		"\x63a later type": nil,
	} {
		if got, err := ParseMessage([]byte(encoded)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q is %v, %v; want %v", encoded, got, err, want)
		}
	}
}

func FuzzParseMessage(f *testing.F) {
	f.Add(AppendMessage(nil, Order{Entry: Entry{Operation: Operation{Data: []byte("x")}}}))
	f.Add(AppendMessage(nil, Report{Processes: []Process{{Group: "\xff"}}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		if msg, err := ParseMessage(b); err == nil && msg != nil {
			if _, err := ParseMessage(AppendMessage(nil, msg)); err != nil {
				t.Error(err)
			}
		}
	})
}
