package database

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// healthySet has the primary n2, and the replicas n1 and n3.
func healthySet() *set {
	replica := arbitration.Health{Source: "n2", Stream: arbitration.Streaming, Config: arbitration.Config{Digest: "d"}}
	rule := arbitration.Rule{Copies: 2, Members: []string{"n1", "n2", "n3"}}
	return &set{name: "shop", fencing: true, record: arbitration.Record{Generation: 1, Primary: "n2", Term: 2,
		Rule: rule},
		members: []arbitration.Member{
			{Node: "n1", Term: 2, Source: "n2"}, {Node: "n2", Term: 2, Primary: true},
			{Node: "n3", Term: 2, Source: "n2"}},
		health: map[string]arbitration.Health{"n1": replica, "n3": replica, "n2": {Primary: true, Position: 9000,
			Senders: []arbitration.Sender{{Node: "n1", Flushed: 9000, Replayed: 1000}, {Node: "n3", Flushed: 8000}},
			Config:  arbitration.Config{Digest: "d"}}}}
}

func (x *set) change(node string, change func(*arbitration.Health)) *set {
	h := x.health[node]
	change(&h)
	x.health[node] = h
	return x
}

func refuseConnections(h *arbitration.Health) {
	h.Login, h.Alarms = arbitration.LoginPending, []string{"hot standby awaits a snapshot"}
}

func TestRestartOrder(t *testing.T) {
	pending := func(h *arbitration.Health) { h.Config.PendingRestart = []string{"shared_buffers"} }
	typo := func(h *arbitration.Health) { h.Config.Error = "postgresql.conf:3" }
	for _, c := range []struct {
		x       *set
		named   []string
		pending bool
		want    string
	}{
		{healthySet(), nil, false, "n1 n3 n2"},
		{healthySet(), []string{"n2", "n3"}, false, "n3 n2"},
		{healthySet().change("n2", pending).change("n3", pending), nil, true, "n3 n2"},
		{healthySet(), []string{"n4"}, false, "shop is not running on n4"},
		{healthySet().change("n2", typo), nil, false,
			"cannot restart shop on n2: it would not start again: postgresql.conf:3. Nothing was restarted"},
		{healthySet().change("n3", refuseConnections), nil, false,
			"cannot restart shop on n3: hot standby awaits a snapshot. Nothing was restarted"},
	} {
		order, err := c.x.restartOrder(c.named, c.pending)
		got := strings.Join(order, " ")
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestRestart_WaitsForReplication(t *testing.T) {
	dropped := healthySet()
	dropped.record.Members = []string{"n2", "n3"}
	for want, now := range map[string]*set{
		"":                    healthySet(),
		"n1 has not reported": healthySet().change("n1", func(h *arbitration.Health) { h.Config.Digest = "" }),
		"n1 is not streaming": healthySet().change("n2", func(h *arbitration.Health) { h.Senders = nil }),

		"n1 has not become synchronous again": dropped,
		"hot standby awaits a snapshot":       healthySet().change("n1", refuseConnections),
	} {
		if got := now.lacksSince(healthySet(), "n1"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// A replica with megabytes to replay was shown with a lag of 0 kB.
func TestStatus_HasBothLags(t *testing.T) {
	list := healthySet().servers()
	if list[0].Lag != 0 || *list[0].ReplayLag != 8000 || list[2].Lag != 1000 || list[1].Archive.State != "off" {
		t.Errorf("%+v", list)
	}
}

func TestSuccessor_KeepsTheArchiveWhole(t *testing.T) {
	x := healthySet().change("n1", func(h *arbitration.Health) { h.Archive.Oldest = 500 })
	x.change("n2", func(h *arbitration.Health) {
		h.Archive = arbitration.Archive{Failing: "f", Horizon: arbitration.Horizon{Position: 400}}
	})
	if _, err := x.successor("n1"); err == nil || !strings.Contains(err.Error(), "the archive would have a gap") {
		t.Errorf("got %v", err)
	}
	if node, err := x.successor(""); node != "n3" {
		t.Errorf("got %q, %v", node, err)
	}
}
