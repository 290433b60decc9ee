package databases

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// revertMajority commits a row while one replica is down, cuts all power, and reverts the other replica to a snapshot.
// It boots these two, which cannot know of the row, and returns the former primary.
func revertMajority(w *world) (primary *lab.Node) {
	primary = w.primary()
	replicas := trial.Others(w.Nodes(), primary)
	reverted, absent := replicas[0], replicas[1]
	w.sql(primary, "create table t (n int)")
	w.Must(cutPower(w, absent))
	w.whole(2)
	w.Must(snapshotMachine(w, reverted))
	w.sql(primary, "insert into t values (1)")
	end := w.sql(primary, "select pg_current_wal_flush_lsn() - '0/0'")
	w.settles("a monitor has noted the commit", func() (bool, error) {
		_, err := primary.Exec(w.Ctx, "awk", "{ exit $4 < "+end+" }", stateDir+"/postgres/db.acknowledged")
		return err == nil, err
	})
	w.Must(errors.Join(primary.Freeze(), cutPower(w, reverted), cutPower(w, primary)))
	revertMachine(w, reverted)
	w.powerOn(reverted, absent)
	return primary
}

// The former primary has the only copy of the row, and must keep it until an administrator agrees.
func TestRevertedMajority_OverwritesNoCommit(t *testing.T) {
	w := start(t, 3, "")
	former := revertMajority(w)
	w.whole(2)
	w.powerOn(former)
	w.awaitStatus(former, "commits that the primary has lost")
	if rows := w.sql(former, "select count(*) from t"); rows != "1" {
		t.Fatalf("the former primary has %s rows", rows)
	}
	w.hcs(former, "database", "reinit", "db", former.Name, "--yes")
	w.whole(3)
}

func TestRevertedMajority_LosesNoCommitWithWaitForAll(t *testing.T) {
	w := form(t, 3, "", holdfast.Options{Sections: "[quorum]\nwait_for_all = true\n"})
	former := revertMajority(w)
	w.awaitStatus(trial.Others(w.Nodes(), former)[0], "waiting for all nodes")
	w.powerOn(former)
	w.whole(3)
	if rows := w.sql(w.primary(), "select count(*) from t"); rows != "1" {
		t.Errorf("the primary has %s rows", rows)
	}
}

func (w *world) awaitStatus(n *lab.Node, text string) {
	w.T.Helper()
	w.settles("the status says "+text, func() (bool, error) {
		r, err := n.Run(w.Ctx, "hcs", "status")
		return strings.Contains(r.Stdout, text), fmt.Errorf("%s%s (%v)", r.Stdout, r.Stderr, err)
	})
}

func (w *world) powerOn(nodes ...*lab.Node) {
	w.T.Helper()
	for _, n := range nodes {
		w.Power.Behave(n.Name, power.Behaviour{})
		w.Must(n.PowerOn(w.Ctx))
	}
}

// revertMachine puts a node that is off back to the state of snapshotMachine.
func revertMachine(w *world, n *lab.Node) {
	const replace = `find "$2" -mindepth 1 -delete; cp -a "$1/." "$2"; rm -r "$1"` // $2 may be a mount point
	for from, to := range map[string]string{oldData: w.pgdata, oldState: stateDir} {
		w.Must(exec.CommandContext(w.Ctx, "sh", "-ec", replace, "revert", n.AtRest(from), n.AtRest(to)).Run())
	}
}
