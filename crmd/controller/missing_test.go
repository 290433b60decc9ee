package controller

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

func TestAdmit_RefusesAnActingDCWhileTheElectedOneIsHeard(t *testing.T) {
	for _, c := range []struct {
		leader, asks string
		term         uint64
		refused      bool
	}{{"n1", "n2", 4, true}, {"n1", "n1", 4, false}, {"n1", "n2", 5, false}, {"", "n2", 4, false}} {
		w := &world{t: t, now: time.Unix(100000, 0)}
		for _, line := range []string{"cluster n3 n1 n2 n3", "raft term=4 leader=" + c.leader, "view members=n1,n2,n3"} {
			w.verb(strings.Fields(line))
		}
		if err := w.m.Admit(api.Enlist{DC: c.asks, Generation: api.Generation{Epoch: 1, Ring: 9, Term: c.term}}); (err != nil) != c.refused {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
