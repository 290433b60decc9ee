package attrs

import (
	"strconv"
	"testing"
)

func TestTakeChanges_ReturnsWhatThePeerMayLack(t *testing.T) {
	for isDC, want := range map[bool]string{true: " own@n1=2 x@n3=3", false: " own@n1=2"} {
		a, toN2 := New("n1"), Channel{Peer: "n2"}
		a.SetWriter(t0, isDC)
		must(t, a, t0, set("own", "1"))
		must(t, a, t0, set("own", "2"))
		must(t, a, t0, set(Unfenced, "1"))
		for _, node := range []string{"n2", "n3", "n4"} {
			a.Merge(t0, []Entry{{Name: "x", Node: node, Value: node[1:], Version: Version{1, node}}})
		}
		a.Forget("n4")
		for _, c := range []Channel{toN2, {Peer: "n2", IsRelay: true}} {
			if got := list(a.TakeChanges(c)); got != want {
				t.Errorf("DC=%t, %+v: got %q, want %q", isDC, c, got, want)
			}
		}
		if got := a.TakeChanges(toN2); got != nil {
			t.Errorf("DC=%t: repeated%s", isDC, list(got))
		}
	}
}

func TestTakeChanges_KeepsTheLatestOfABurst(t *testing.T) {
	a := New("n1")
	for i := range maxChanges + 10 {
		must(t, a, t0, set(strconv.Itoa(i), "1"))
	}
	if got := a.TakeChanges(Channel{Peer: "n2"}); len(got) != maxChanges || got[0].Name != "10" {
		t.Errorf("got%s", list(got))
	}
}

func TestMerge_IgnoresTheDampeningOfALateDuplicate(t *testing.T) {
	a := New("n1")
	old := Entry{Name: "x", Node: "n2", Value: "1", Version: Version{1, "n2"}}
	a.Merge(t0, []Entry{old, {Name: "x", Node: "n2", Value: "1", Version: Version{2, "n2"}, Dampen: 5000}, old})
	must(t, a, t0, set("x", "1"))
	if got := a.Entry("x", "n1").Dampen; got != 5000 {
		t.Errorf("the dampening is %d ms", got)
	}
}
