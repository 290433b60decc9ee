package cib

import (
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

func TestApplyPatch_FindsTheFirstMatchInAnIndexedList(t *testing.T) {
	doc := cibxml.New("cib")
	for i := range minIndexed + 10 {
		doc.Append(cibxml.New("a", "id", fmt.Sprint(i)))
	}
	doc.Append(cibxml.New("a", "id", "20", "twin", "yes"))
	modify := func(id, newID string) Change {
		return Change{Op: ChangeModify, Path: "/cib/a[@id='" + id + "']", Position: -1,
			Result: cibxml.New("a", "id", newID, "was", id)}
	}
	remove := func(id string) Change {
		return Change{Op: ChangeDelete, Path: "/cib/a[@id='" + id + "']", Position: -1}
	}
	var changes []Change
	for i := range scansPerIndex + 3 {
		changes = append(changes, modify(fmt.Sprint(i), fmt.Sprint(i)))
	}
	changes = append(changes, modify("6", "6"), remove("20"), modify("20", "20"), remove("30"), remove("30"),
		modify("9", "40"), remove("40"))
	want := doc // a patch with one change uses no index
	for _, c := range changes {
		var err error
		if want, err = ApplyPatch(want, (&Patch{Changes: []Change{c}}).XML(), false); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := ApplyPatch(doc, (&Patch{Changes: changes}).XML(), false); err != nil || !got.Equal(want) {
		t.Errorf("got %v\n%s\nwant\n%s", err, got, want)
	}
}
