package matrix

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestStandardSelection_CoversEveryRow(t *testing.T) {
	names := listStandardNames(false)
	rows := map[string]bool{}
	for _, name := range names {
		for row := range strings.SplitSeq(name, "/") {
			rows[row] = true
		}
	}
	if want := len(clusters) + len(states) + len(events); len(names) < 400 || len(rows) != want {
		t.Errorf("%d cells cover %d of %d rows", len(names), len(rows), want)
	}
}

func TestListedCells_Exist(t *testing.T) {
	exists := map[string]bool{}
	for _, c := range listCells(false) {
		exists[c.String()] = true
	}
	for _, name := range slices.AppendSeq(slices.Clone(sample), maps.Keys(readKnownFailures(t))) {
		if !exists[name] {
			t.Errorf("there is no cell %s", name)
		}
	}
}

func TestSelectCells_RejectsPatternsWithoutCells(t *testing.T) {
	for _, pattern := range []string{"", "two/healthy/* two/typo/*", "two/survivor/*-other",
		"typo/overlaps/1-2", "two/overlaps/2", "two/healthy/refresh+soon+refresh",
		"two/healthy/refresh+1s+switchover"} {
		if cells, err := selectCells(pattern, false); err == nil {
			t.Errorf("%q selected %d cells", pattern, len(cells))
		}
	}
}

func TestRandomOverlap_CanBeSelectedByItsName(t *testing.T) {
	drawn, err := selectCells("two/overlaps/7-7", false)
	if err != nil || len(drawn) != 1 {
		t.Fatal(drawn, err)
	}
	name := drawn[0].String()
	if named, err := selectCells(name, false); err != nil || len(named) != 1 || named[0].String() != name {
		t.Errorf("%s selects %v: %v", name, named, err)
	}
}
