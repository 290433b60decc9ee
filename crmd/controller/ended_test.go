package controller

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// n2 was fenced long ago and still runs; n3 is fenced again and again.
func TestEndings_AreBoundedAndKeepWhoStillRuns(t *testing.T) {
	w := &world{t: t, now: time.Unix(100000, 0)}
	w.verb(strings.Fields("cluster n1 n1 n2 n3"))
	w.verb(strings.Fields("view members=n1,n2"))
	fenced := func(node string, i int) {
		w.m.Step(w.now, FenceHistory{[]api.FenceEvent{{Target: node, State: api.FenceDone, Action: "off", Incarnation: api.Incarnation(i), Result: api.FenceResult{Done: int64(i)}}}})
	}
	fenced("n2", 1)
	for i := range 3 * maxEndings {
		fenced("n3", 2+i)
	}
	e := &w.m.endings
	if len(e.incarnations) > maxEndings || e.of("n2", 1) == nil || e.of("n3", 3*maxEndings) == nil {
		t.Errorf("%d are kept; of n2 %v, one of the last of n3 %v", len(e.incarnations), e.of("n2", 1), e.of("n3", 3*maxEndings))
	}
}
