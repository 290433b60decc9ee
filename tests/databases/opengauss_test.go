package databases

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/opengauss"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// With the commands of openGauss the standbys are built, the primary is moved, and it is lost twice: when the cluster prefers a standby that lacks
// commits, and when it has written what nobody else has.
func TestOpenGauss_NoAcknowledgedWriteIsLost(t *testing.T) {
	w := machines(t, 3, holdfast.Options{})
	w.Must(opengauss.Init(w.Ctx, w.Nodes()))
	w.create("", "bindir="+opengauss.Programs)
	writers := w.write()

	// Slots of the installer and of an earlier agent are abandoned. That of a backup tool is not.
	first := w.primary()
	for _, name := range []string{opengauss.InstalledName(w.Node("n2")), "n3", "holdfast_copy", "backup"} {
		w.sql(first, "select pg_create_physical_replication_slot('"+name+"')")
	}
	w.awaitSlots(first, "backup", "holdfast_n2", "holdfast_n3")

	old := trial.Others(w.Nodes(), w.primary())[0]
	writers.begin()
	w.hcs(old, "database", "switchover", "db", old.Name)
	writers.goOn("switchover")
	w.whole(3)
	if at := w.primary(); at != old {
		t.Fatalf("the primary is on %s after a switchover to %s", at.Name, old.Name)
	}

	w.awaitSlots(first, "backup")

	rest := trial.Others(w.Nodes(), old)
	behind, best := rest[0], rest[1]
	w.Modify("constraints", `<constraints><rsc_location id="wish" rsc="db-clone" role="Promoted" node="`+behind.Name+`" score="50"/></constraints>`)
	started := w.sql(best, "select pg_postmaster_start_time()")
	w.starve(old, behind)
	writers.goOn("one standby gets nothing")
	w.Power.Behave(old.Name, power.Behaviour{KeepOff: true})
	writers.begin()
	w.Must(old.PowerOff())
	writers.goOn("power cut")
	if at := w.primary(); at != best {
		t.Errorf("%s is the primary, although %s had more", at.Name, best.Name)
	}
	if w.sql(best, "select pg_postmaster_start_time()") != started {
		t.Errorf("the failover has restarted the standby %s", best.Name)
	}
	w.Power.Behave(old.Name, power.Behaviour{})
	w.Must(old.PowerOn(w.Ctx))
	w.whole(3)

	w.dieAhead(writers)
	w.checkRestoredPrimaryWaits(writers)
	writers.check()
	w.checkServing()
}

// checkRestoredPrimaryWaits puts the primary back to a cold copy, and starts it before the others.
func (w *world) checkRestoredPrimaryWaits(writers *writers) {
	w.T.Helper()
	whileStopped := func(n *lab.Node, script string) {
		w.hcs(n, "resource", "disable", "db-clone", "--wait="+patience.String())
		_, err := n.Exec(w.Ctx, "sh", "-ec", script, "restore", w.pgdata, oldData)
		w.Must(err)
	}
	n := w.primary()
	whileStopped(n, `cp -a "$1" "$2"`)
	writers.begin()
	w.hcs(n, "resource", "enable", "db-clone")
	writers.goOn("cold copy")
	w.whole(3)

	whileStopped(n, `rm -r "$1"; mv "$2" "$1"`)
	others := trial.Others(w.Nodes(), n)
	w.hcs(n, "node", "standby", others[0].Name, others[1].Name)
	writers.begin()
	w.hcs(n, "resource", "enable", "db-clone")
	w.settles(n.Name+" is shown as restored", func() (bool, error) {
		out, err := n.Exec(w.Ctx, "hcs", "database", "status")
		return strings.Contains(out, " restored, "), fmt.Errorf("%s (%v)", out, err)
	})
	w.hcs(n, "node", "unstandby", others[0].Name, others[1].Name)
	writers.goOn("restored primary")
	w.Idle() // until the promotion's notifications have ended, the quorum lists replicas that have not caught up
	w.whole(3)
}

// awaitSlots waits until a server has exactly these replication slots.
func (w *world) awaitSlots(n *lab.Node, want ...string) {
	w.T.Helper()
	w.settles(fmt.Sprintf("%s has the slots %v", n.Name, want), func() (bool, error) {
		out, err := postgres.Ask(w.Ctx, n.Addr(0).String(), "select slot_name from pg_replication_slots order by 1")
		return slices.Equal(strings.Fields(out), want), fmt.Errorf("%q (%v)", out, err)
	})
}
