package controller

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/incident"
)

// A DC that goes on without quorum is the one that recovers, so it must record why the others were lost.
func TestLoss_IsInquorateOnlyIfTheDCMayNotRecover(t *testing.T) {
	for _, c := range []struct {
		policy, view string
		want         bool
	}{
		{"stop", "members=n1,n2 lost=n3", false},
		{"stop", "members=n1 lost=n2,n3 quorate=no", true},
		{"freeze", "members=n1 lost=n2,n3 quorate=no", true},
		{"ignore", "members=n1 lost=n2,n3 quorate=no", false},
	} {
		t.Run(c.policy+" "+c.view, func(t *testing.T) {
			w := &world{t: t, now: time.Unix(100000, 0), keys: make(map[string]string)}
			for _, line := range []string{"cluster n1 n1 n2 n3", "options no-quorum-policy=" + c.policy,
				"raft leader=n1", "view ring=1 members=n1,n2,n3", "enlisted n1 n2 n3", "planned"} {
				w.verb(strings.Fields(line))
			}
			for _, o := range w.verb(strings.Fields("view ring=2 " + c.view)) {
				happened, _ := o.(Happened)
				if loss, ok := happened.Event.(incident.Lost); ok && loss.Node == "n3" {
					if loss.IsInquorate != c.want {
						t.Errorf("IsInquorate is %t, want %t", loss.IsInquorate, c.want)
					}
					return
				}
			}
			t.Error("the loss of n3 is not recorded")
		})
	}
}
