package postgres

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// The primary was lost for ten minutes, and the replica alone could not be promoted. That was tried three times, and then nobody was promoted any more, although
// the primary was back.
func TestRank_NobodyIsPromotedInVain(t *testing.T) {
	const without = `<nvpair name="stonith-enabled" value="false"/><nvpair name="replication-db" value="4 n2 - 7 2 n1,n2,n3 none"/>`
	for other, want := range map[string]string{
		"":                       "-INFINITY",
		"standby 0 0 0 n2 - 0":   "-INFINITY",
		"standby 0 7 50 - - 0":   "800",
		"primary 0 7 50 - - 0":   "800",
		"stopped 0 0 0 - - 0":    "-INFINITY",
		"standby 4 7 50 n2 - 20": "800",
	} {
		known := notes{"properties": without, "n1 master-db": "500", "n2 replication-db": other}
		x := bare(instance{stack: known, node: "n1", rsc: "db"})
		c, err := x.peers().configured(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		all, _ := x.peers().members(t.Context())
		if err := x.scores().rank(t.Context(), c, arbitration.Member{Node: "n1", Term: 7, Position: 50},
			all); err != nil || known["n1 master-db"] != want {
			t.Errorf("the other one is %q: the score is %q, want %q (%v)", other, known["n1 master-db"], want, err)
		}
	}
}

// Promotions that had failed long ago, each time before another server took over, added up until nobody took over.
func TestFailures_SinceTheLastPromotion(t *testing.T) {
	history := arbitration.History{{Generation: 4, Term: 7, Node: "n2", At: time.Unix(2000, 0), Why: "-"}}
	c := configuration{record: arbitration.Record{Generation: 4, Rule: arbitration.Rule{Copies: 1, Members: []string{"n1"}}}, history: history.Text()}
	const count, last = " fail-count-db#promote_0", " last-failure-db#promote_0"
	for name, x := range map[string]struct {
		known notes
		want  int
	}{
		"before it":          {notes{"n1" + count: "2", "n1" + last: "1999"}, 0},
		"after it":           {notes{"n1" + count: "2", "n1" + last: "2001"}, 2},
		"of another node":    {notes{"n2" + count: "3", "n2" + last: "2001"}, 0},
		"at an unknown time": {notes{"n1" + count: "INFINITY"}, 1000000},
	} {
		failed, _ := bare(instance{stack: x.known, rsc: "db"}).scores().failures(t.Context(), c)
		if got := failed["n1"]; got != x.want {
			t.Errorf("%s: %d, want %d", name, got, x.want)
		}
	}
}

// A replica kept its promotion score while its database was copied. When the primary was lost in that time, the cluster tried to promote it, and not the other one.
func TestStart_WithoutDataNobodyIsPromoted(t *testing.T) {
	known := notes{"n1 master-holdfast-test": "500", "n1 replication-holdfast-test.disk": "95"}
	p := &pair{t: t, own: t.TempDir() + "/a", params: map[string]string{"disk_limit": "90"}}
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		x.stack = known
		if err := start(ctx, x.instance); err != nil {
			return err
		}
		if m := known["n1 replication-holdfast-test"]; known["n1 master-holdfast-test"] != "-INFINITY" ||
			!strings.HasPrefix(m, "standby 0 0 ") {
			t.Errorf("%v", known)
		}
		if err := promote(ctx, x.instance); err == nil || !strings.Contains(err.Error(), "no database yet") {
			t.Errorf("it is promoted: %v", err)
		}
		// The database stayed read-only for the disk of a server that was stopped for good.
		if err := stop(ctx, x.instance); err != nil || known["n1 replication-holdfast-test.disk"] != "" {
			t.Errorf("%v, %v", known, err)
		}
		return nil
	})
}

// On Pacemaker both halves of two nodes may change their configurations. The primary went on alone, and then the other node fenced it and took over.
func TestUndecided_UntilTheLostNodeIsFenced(t *testing.T) {
	c := configuration{fencing: true, record: arbitration.Record{Rule: arbitration.Rule{Copies: 2, Members: []string{"n1", "n2"}}}}
	for state, want := range map[string]bool{
		`<node_state uname="n2" in_ccm="false" crmd="offline" join="down" expected="member"/>`: true,
		`<node_state uname="n2" in_ccm="false" crmd="offline" join="down" expected="down"/>`:   false,
	} {
		x := bare(instance{stack: notes{"state": state}, node: "n1", rsc: "db"})
		if got := x.peers().undecided(t.Context(), c, []string{"n1"}); got != want {
			t.Errorf("%s: %v", state, got)
		}
	}
}

// The package of a new node had made a database there. It never became a replica, and nothing said why.
func TestStranger_HasAnotherDatabase(t *testing.T) {
	dir := t.TempDir()
	if err := errors.Join(os.Mkdir(dir+"/global", 0o700), os.WriteFile(dir+"/PG_VERSION", []byte("15"), 0o600), os.WriteFile(dir+"/global/pg_control", make([]byte, 64), 0o600)); err != nil {
		t.Fatal(err)
	}
	for system, want := range map[string]bool{"0": false, "77": true} {
		known := notes{"properties": `<nvpair name="replication-db" value="4 n2 - 7 1 n2 ` + system + `"/>`, "n2 replication-db": "primary 0 7 50 - - 0"}
		x := bare(instance{stack: known, node: "n1", rsc: "db", data: dir})
		c, err := x.peers().configured(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		all, _ := x.peers().members(t.Context())
		if err := x.peers().stranger(c, all); (err != nil) != want {
			t.Errorf("database %s: %v", system, err)
		}
		// While n2 was away, this node's own database became that of the set. Then n2 was to delete the real one.
		for other, refused := range map[string]bool{"": want, "standby 0 7 50 - - 0": want, "stopped 0 0 0 - - 0": want, "standby 0 0 0 - - 0": false} {
			known["n2 replication-db"], known["n1 master-db"] = other, "1"
			all, _ := x.peers().members(t.Context())
			adopted := x.peers().usurps(c, all)
			err := x.scores().rank(t.Context(), c, arbitration.Member{Node: "n1", Term: 1}, all)
			if (adopted != nil) != refused || err != nil || refused && known["n1 master-db"] != "-INFINITY" {
				t.Errorf("database %s, n2 is %q: %v, %v, score %q", system, other, adopted, err, known["n1 master-db"])
			}
		}
	}
}

// The primary's monitor can score a replica from a report that it has read just before the resync began.
func TestScore_IsWithdrawnAtEachMonitorWithoutData(t *testing.T) {
	c := newMachines(t, "", nodeA, nodeB)
	c.must(nodeB, "start")
	if err := c.publish(t.Context(), nodeB, "master-"+testResource, "100", false); err != nil {
		t.Fatal(err)
	}
	c.must(nodeB, "monitor")
	if score := c.attr(nodeB, "master-"+testResource); score != arbitration.NoPromotion {
		t.Errorf("the score is %s", score)
	}
}
