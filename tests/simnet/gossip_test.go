package simnet

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// n3 is lost in each case. Only a broken path may be reported as one, and by both survivors: either may be the DC.
func TestGossip_TellsABrokenPathFromADeadNode(t *testing.T) {
	cut := func(f *Fabric, from int, broken bool) {
		f.Cut(fabricAddr(3), fabricAddr(from), broken)
		f.Cut(fabricAddr(from), fabricAddr(3), broken)
	}
	for name, c := range map[string]struct {
		fail func(f *Fabric)
		want api.BrokenPath
	}{
		"broken path": {func(f *Fabric) { cut(f, 1, true) }, api.BrokenPath{From: "n1", Via: "n2"}},
		"dead node":   {fail: func(f *Fabric) { cut(f, 1, true); cut(f, 2, true) }},
		"dead after a short outage of the path": {fail: func(f *Fabric) {
			cut(f, 1, true)
			time.Sleep(750 * time.Millisecond)
			cut(f, 1, false)
			time.Sleep(200 * time.Millisecond)
			cut(f, 1, true)
			cut(f, 2, true)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			cluster(t, 3, "", func(t *testing.T, f *Fabric, ds []*daemon) {
				time.Sleep(3 * time.Second)
				c.fail(f)
				time.Sleep(12 * time.Second)
				for _, d := range ds[:2] {
					v := d.status().View
					if got := departure(&Node{View: &v}, 3); got.How != api.DepartureLost || got.BrokenPath != c.want {
						t.Errorf("%s: %+v, want %+v", d.name, got, c.want)
					}
				}
			})
		})
	}
}
