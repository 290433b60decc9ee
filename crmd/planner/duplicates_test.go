package planner

import (
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/tests/sketch"
)

func TestSchedule_FindsDuplicatesOnlyByEvidence(t *testing.T) {
	const plain, promotable = `<dummy id="db"/>`, `<clone id="dbs" meta="promotable=true"><stateful id="db"/></clone>`
	for _, c := range []struct{ resources, history, want string }{
		{plain, "n1 db start\nn2 db monitor 0", "db was found active on 2 nodes at once: n1 and n2"},
		{plain, "n1 db start\nn2 db monitor 1", ""}, // a probe that fails has found nothing
		{plain, "n1 db start\nn2 db stop 1", ""},
		{promotable, "n1 db promote\nn2 db monitor 0", ""},
		{promotable, "n1 db promote\nn2 db monitor 8", "db was found promoted on 2 nodes at once: n1 and n2"},
	} {
		text := "-- nodes --\nn1\nn2\n-- resources --\n" + c.resources + "\n-- history --\n" + c.history + "\n"
		s, err := sketch.Read(txtar.Parse([]byte(text)))
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, d := range Schedule(s.CIB, time.Unix(sketch.Now, 0)).Duplicates {
			got += d.Text()
		}
		if got != c.want {
			t.Errorf("%q: %q, want %q", c.history, got, c.want)
		}
	}
}
