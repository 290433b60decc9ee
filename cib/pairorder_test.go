package cib

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

func TestPairInOrder_AgreesWithSolve(t *testing.T) {
	child := rapid.Custom(func(t *rapid.T) *cibxml.Element {
		name := rapid.SampledFrom([]string{"a", "a", "b"}).Draw(t, "name")
		switch id := rapid.IntRange(0, 40).Draw(t, "id"); id {
		case 20:
			return cibxml.New(name)
		case 21:
			return &cibxml.Element{Kind: cibxml.Comment, Text: name}
		default:
			return cibxml.New(name, "id", fmt.Sprint(id))
		}
	})
	taken := 0
	rapid.Check(t, func(t *rapid.T) {
		old := rapid.SliceOfN(child, 0, 6).Draw(t, "old")
		var changed []*cibxml.Element
		for _, e := range old {
			switch rapid.IntRange(0, 6).Draw(t, "edit") {
			case 1:
				changed = append(changed, e.WithAttr("x", "1"))
			case 2:
				changed = append(changed, child.Draw(t, "inserted"), e)
			case 3: // deleted
			case 4:
				changed = slices.Insert(changed, 0, e)
			default:
				changed = append(changed, e)
			}
		}
		begin := func() *pairing {
			return &pairing{old: old, new: changed, equal: same, toNew: make([]int, len(old)),
				toOld: make([]int, len(changed)), oldHi: len(old), newHi: len(changed)}
		}
		fast, full := begin(), begin()
		if !fast.pairInOrder() {
			return
		}
		taken++
		if full.solve(); !slices.Equal(fast.toNew, full.toNew) || !slices.Equal(fast.toOld, full.toOld) ||
			!slices.Equal(fast.moved, full.moved) {
			t.Fatalf("got %v %v %v, want %v %v %v",
				fast.toNew, fast.toOld, fast.moved, full.toNew, full.toOld, full.moved)
		}
	})
	if taken == 0 {
		t.Error("the fast path was never taken")
	}
}

func TestDiff_AllocatesLittleForScatteredChanges(t *testing.T) {
	old := cibxml.New("lrm_resources")
	for i := range 5000 {
		old.Append(cibxml.New("lrm_resource", "id", fmt.Sprint("r", i)))
	}
	changed := old.WithChild(old.Children[7], old.Children[7].WithAttr("x", "1"))
	changed = changed.WithChild(nil, cibxml.New("lrm_resource", "id", "new"))
	if n := testing.AllocsPerRun(5, func() { Diff(old, changed, DiffOptions{}) }); n > 100 {
		t.Errorf("%v allocations for two changes among 5000 elements", n)
	}
}
