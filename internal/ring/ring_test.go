package ring

import (
	"fmt"
	"slices"
	"testing"
)

func listNames(count int) (names []string) {
	for i := 1; i <= count; i++ {
		names = append(names, fmt.Sprint("n", i))
	}
	return names
}

func TestListNeighbours_IsMutualAndBounded(t *testing.T) {
	for _, size := range []int{1, 2, 7, 8, 64, 384} {
		names := listNames(size)
		r := New(names)
		if r.IsSparse() != (size > 7) {
			t.Errorf("%d nodes: IsSparse() = %v", size, r.IsSparse())
		}
		for _, node := range names {
			neighbours := r.ListNeighbours(node)
			if r.IsSparse() && len(neighbours) != 4 || !r.IsSparse() && len(neighbours) != size-1 ||
				slices.Contains(neighbours, node) {
				t.Fatalf("%d nodes: %s has the neighbours %v", size, node, neighbours)
			}
			for _, other := range neighbours {
				if !slices.Contains(r.ListNeighbours(other), node) {
					t.Fatalf("%d nodes: %s is a neighbour of %s, but not the reverse", size, other, node)
				}
			}
		}
	}
}

func TestListNeighbours_OfALostNodeStayTheSame(t *testing.T) {
	names := listNames(32)
	for i, node := range names {
		got := New(slices.Delete(slices.Clone(names), i, i+1)).ListNeighbours(node)
		if want := New(names).ListNeighbours(node); !slices.Equal(got, want) {
			t.Errorf("%s has the neighbours %v after its loss, and had %v", node, got, want)
		}
	}
}

func TestListNeighbours_ReplacesExcludedNodes(t *testing.T) {
	r := New(listNames(32))
	nearest := r.ListNeighbours("n1")
	next := r.ListNeighbours("n1", nearest...)
	if len(next) != 4 || slices.ContainsFunc(next, func(n string) bool { return slices.Contains(nearest, n) }) {
		t.Errorf("without %v, the neighbours are %v", nearest, next)
	}
}
