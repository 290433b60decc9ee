package crmd

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// startMirror returns a crmd whose status shows the shutdown of the node "dc" after a delay.
func startMirror(delay time.Duration) http.Handler {
	showing := func(expected string) snapshot {
		return snapshot{doc: cibxml.New("cib").Append(cibxml.New("status").Append(
			cibxml.New("node_state", "id", "1", "uname", "other", "expected", "down"),
			cibxml.New("node_state", "id", "2", "uname", "dc", "expected", expected)))}
	}
	snaps := &snapshots{}
	replaceSnapshot(snaps, showing("member"))
	time.AfterFunc(delay, func() { replaceSnapshot(snaps, showing("down")) })
	return http.HandlerFunc(snaps.serveShutdownAck)
}

func TestShutdownAcks_TheDCWaitsForEveryMemberThatCanAnswer(t *testing.T) {
	for _, c := range []struct {
		name, member string
		isFollower   bool
		wait         time.Duration
	}{
		{name: "a member applies the status late", member: "slow", wait: 2 * time.Second},
		{name: "a member never does", member: "stuck", wait: callTimeout},
		{name: "an older version lacks the route", member: "older"},
		{name: "another node is the DC", member: "stuck", isFollower: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				members := map[string]http.Handler{"current": startMirror(0), "slow": startMirror(2 * time.Second),
					"stuck": startMirror(time.Hour), "older": ipc.NewMux(nil)}
				snaps, now := &snapshots{}, buildSnapshot(true, 0, "dc", "current", c.member)
				now.dc, now.leads = "dc", !c.isFollower
				for i := range now.status.View.Members {
					now.status.View.Members[i].Incarnation = 1
				}
				replaceSnapshot(snaps, now)
				began := time.Now()
				snaps.awaitShutdownAcks(t.Context(), func(node string) *ipc.Client {
					return ipc.NewClientOn(node, handlerTransport{members[node]})
				})
				if waited := time.Since(began); waited != c.wait {
					t.Errorf("the DC has waited %s, want %s", waited, c.wait)
				}
			})
		})
	}
}
