package databases

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// damageFaults leave a server running or startable, but unfit to be promoted.
var damageFaults = []fault{
	{name: "restored primary", prepare: copyDatabase, do: restorePrimary},
	{name: "backup started by hand", prepare: copyDatabase, do: startBackupByHand},
	{name: "replica started as a primary", do: startReplicaAsPrimary},
	{name: "WAL reset", do: func(w *world, n *lab.Node) error { return restartByHand(w, n, `pg_resetwal -f "$1"`) }},
	{name: "restored machine", prepare: snapshotMachine, do: restoreMachine},
	{name: "missing tablespace", prepare: loseTablespace, do: cutPower, finish: func(w *world) {
		w.sql(w.primary(), "drop tablespace space")
	}},
	{name: "replication link cut", do: cutReplication},
	{name: "full replica", prepare: fillReplica, do: cutPower},
	{name: "replica refuses the agent", prepare: refuseAgent, do: cutPower},
	{name: "misspelt library", prepare: func(w *world, n *lab.Node) error {
		w.refused(n, "auto_explian", "database", "config", "set", "db", "session_preload_libraries=auto_explian")
		return nil
	}, do: cutPower},
	{name: "failed promotion", do: failPromotion},
}

const (
	oldData    = "/var/tmp/old"
	stateDir   = "/var/lib/holdfast"
	oldState   = "/var/tmp/old-state"
	tablespace = "/var/tmp/space"
)

func copyDatabase(w *world, n *lab.Node) error {
	_, err := postgres.Shell(w.Ctx, n, `pg_basebackup -d "$1" -D "$2" -c fast -w`, "host="+n.Name+" "+postgres.Conninfo,
		oldData)
	return err
}

func startBackupByHand(w *world, primary *lab.Node) error {
	return restartByHand(w, primary, `cp -a "$1/pg_replslot" "$2"; rm -r "$1"/*; mv "$2"/* "$1"; rmdir "$2"`,
		trial.Others(w.Nodes(), primary)...)
}

// startReplicaAsPrimary needs a restartpoint on the primary's timeline. Without one, the server would continue the
// previous timeline, and be rewound like a former primary.
func startReplicaAsPrimary(w *world, primary *lab.Node) error {
	const timeline = "select timeline_id from pg_control_checkpoint()"
	replica := w.anyReplica(primary)
	w.sql(primary, "checkpoint")
	w.settles(replica.Name+" has a restartpoint", func() (bool, error) {
		w.sql(replica, "checkpoint")
		return w.sql(replica, timeline) == w.sql(primary, timeline), nil
	})
	return restartByHand(w, replica, `rm "$1/standby.signal"`)
}

// restartByHand changes a server's files in maintenance mode, and lets it write its own version of the timeline.
// It does not archive that WAL, which only an administrator could remove from the archive again.
func restartByHand(w *world, n *lab.Node, change string, replicas ...*lab.Node) error {
	script := `pg_ctl -D "$1" -m immediate stop; ` + change +
		`; pg_ctl -D "$1" -t 180 -l /tmp/by-hand.log -o '-c archive_mode=off' start`
	w.hcs(n, "property", "set", "maintenance-mode=true")
	w.Idle()
	if _, err := postgres.Shell(w.Ctx, n, script, w.pgdata, oldData); err != nil {
		return err
	}
	w.sql(n, "set synchronous_commit = local; create table ahead as select generate_series(1, 100000)")
	for _, replica := range replicas {
		before := w.countMismatches(replica)
		w.settles(replica.Name+" refuses to reconnect", func() (bool, error) {
			return w.countMismatches(replica) > before, nil
		})
	}
	w.hcs(n, "property", "set", "maintenance-mode=false")
	w.after(func() error {
		w.awaitStatus(n, "hcs database reinit db "+n.Name)
		w.hcs(n, "database", "reinit", "db", n.Name, "--yes")
		return nil
	})
	return nil
}

func (w *world) countMismatches(n *lab.Node) int {
	log, err := n.Exec(w.Ctx, "sed", "-n", "/cannot reconnect/p", "/var/log/postgresql/db.log")
	w.Must(err)
	return strings.Count(log, "WAL mismatch")
}

// restorePrimary stops all servers, and puts the primary back to its backup.
func restorePrimary(w *world, n *lab.Node) error {
	w.hcs(n, "resource", "disable", "db-clone", "--wait="+patience.String())
	_, err := n.Exec(w.Ctx, "sh", "-ec", `rm -r "$1"; mv "$2" "$1"`, "restore", w.pgdata, oldData)
	w.hcs(n, "resource", "enable", "db-clone")
	return err
}

// snapshotMachine copies the database and the cluster's state so that nothing marks them as a copy.
func snapshotMachine(w *world, n *lab.Node) error {
	w.settles("the state is copied", func() (bool, error) { // cp fails if a file is renamed meanwhile
		// The agent would recognize a copy of its watermark, unlike one in a snapshot of the disk.
		_, err := n.Exec(w.Ctx, "sh", "-ec", `rm -rf "$2"; cp -a "$1" "$2"; rm -r "$2/postgres"`, "snapshot", stateDir,
			oldState)
		return err == nil, err
	})
	// The database comes second, so that it reaches the WAL positions in that state.
	_, err := postgres.Shell(w.Ctx, n, `pg_basebackup -d "$1" -D "$2" -c fast -w && rm "$2/backup_label"`,
		"host="+n.Name+" "+postgres.Conninfo, oldData)
	return err
}

// restoreMachine cuts all power, and boots the primary from its snapshot while no replica's server can start.
func restoreMachine(w *world, n *lab.Node) error {
	for _, o := range w.Nodes() {
		w.Must(o.Freeze())
	}
	replicas := trial.Others(w.Nodes(), n)
	for _, o := range w.Nodes() {
		w.Must(o.PowerOff())
	}
	revertMachine(w, n)
	for _, o := range replicas {
		w.Must(os.Chmod(o.AtRest(w.pgdata), 0o777)) // PostgreSQL refuses that
	}
	for _, o := range w.Nodes() {
		w.Must(o.PowerOn(w.Ctx))
	}
	w.Idle() // a cleanup before the replicas' starts have failed would clear nothing
	w.settles(n.Name+" is shown as restored", func() (bool, error) {
		out, err := n.Exec(w.Ctx, "hcs", "database", "status")
		return strings.Contains(out, " restored, "), fmt.Errorf("%s (%v)", out, err)
	})
	for _, o := range replicas {
		w.Must(os.Chmod(o.AtRest(w.pgdata), 0o700))
	}
	w.cleanUp(n, n)
	return nil
}

// loseTablespace creates a tablespace, and takes its directory away from one replica.
func loseTablespace(w *world, primary *lab.Node) error {
	for _, n := range slices.Concat(w.Nodes(), w.Bare()) { // the spare machine replays the archive
		if _, err := postgres.Shell(w.Ctx, n, `mkdir -p "$1"`, tablespace); err != nil {
			return err
		}
	}
	w.sql(primary, "create tablespace space location '"+tablespace+"'")
	replica := w.anyReplica(primary)
	w.settles(replica.Name+" has the tablespace", func() (bool, error) {
		out, err := postgres.Ask(w.Ctx, replica.Addr(0).String(), "select count(*) from pg_tablespace")
		return out == "3", err
	})
	w.after(func() error {
		_, err := replica.Exec(w.Ctx, "mv", tablespace+".away", tablespace)
		w.cleanUp(replica, primary)
		return err
	})
	_, err := replica.Exec(w.Ctx, "mv", tablespace, tablespace+".away")
	return err
}

// cleanUp clears the failures of the database, for which the former primary's vote may be needed.
func (w *world) cleanUp(at, former *lab.Node) {
	w.Must(former.PowerOn(w.Ctx))
	w.settles("the failures are cleared", func() (bool, error) {
		_, err := at.Exec(w.Ctx, "hcs", "resource", "cleanup", "db")
		return err == nil, err
	})
}

// cutReplication drops PostgreSQL's traffic between the primary and the other nodes, while heartbeats pass.
func cutReplication(w *world, n *lab.Node) error {
	rules := func(verb string) (err error) {
		for _, o := range trial.Others(w.Nodes(), n) {
			for _, port := range []string{"sport", "dport"} {
				_, failed := n.Exec(w.Ctx, "ip", "rule", verb, "to", o.Addr(0).String(), "ipproto", "tcp", port, "5432",
					"blackhole")
				err = errors.Join(err, failed)
			}
		}
		return err
	}
	w.after(func() error { return rules("del") })
	return rules("add")
}

// fillReplica takes every connection of a replica.
func fillReplica(w *world, primary *lab.Node) error {
	replica := w.anyReplica(primary)
	for {
		conn, err := postgres.Connect(w.Ctx, replica.Addr(0).String())
		if refused := (*pgconn.PgError)(nil); errors.As(err, &refused) && refused.Code == "53300" {
			return nil
		} else if err != nil {
			return err
		}
		w.after(func() error {
			ctx, cancel := context.WithTimeout(w.Ctx, time.Second)
			defer cancel()
			_ = conn.Close(ctx) // the agent may have terminated it
			return nil
		})
	}
}

// refuseAgent makes a replica reject logins on its unix socket, and from its own addresses.
func refuseAgent(w *world, primary *lab.Node) error {
	replica := w.anyReplica(primary)
	edit := func(script string) error {
		_, err := postgres.Shell(w.Ctx, replica, `sed -i "$1" "$2/pg_hba.conf"; pg_ctl -D "$2" -s reload`, script,
			w.pgdata)
		return err
	}
	w.after(func() error { return edit("1,2d") })
	return edit(`1i local all all reject\nhost all all samehost reject`)
}

// failPromotion cuts the primary's power, and lets the promotion of the first replica fail once: the agent cannot write
// its claim file over a directory.
func failPromotion(w *world, primary *lab.Node) error {
	replica, claim := trial.Others(w.Nodes(), primary)[0], w.pgdata+"/holdfast.claim"
	if _, err := postgres.Shell(w.Ctx, replica, `mkdir "$1"`, claim); err != nil {
		return err
	}
	if err := cutPower(w, primary); err != nil {
		return err
	}
	w.settles("the promotion has failed, or the other replica was chosen", func() (bool, error) {
		_, err := replica.Exec(w.Ctx, "sh", "-c",
			"attrd_updater -Q -n 'fail-count-db#promote_0' | grep -q 'value=.[1-9]'")
		return err == nil || postgres.Primary(w.Ctx, trial.Others(w.Nodes(), primary)) != nil, err
	})
	w.after(func() error { w.cleanUp(replica, primary); return nil })
	_, err := replica.Exec(w.Ctx, "rmdir", claim)
	return err
}

// resumeLimit is how soon after a fence writes have to resume, if the status has promised a failover.
const resumeLimit = 10 * time.Second

// checkLiveness measures from the first fence of the present fault, if it has one, to the next acknowledged write.
func (w *world) checkLiveness(fault string, writers *writers) {
	w.T.Helper()
	writers.mu.Lock()
	defer writers.mu.Unlock()
	for _, e := range w.Power.Events() {
		if e.Verb != "off" && e.Verb != "reboot" || e.Answered.Before(writers.since) {
			continue
		}
		i := slices.IndexFunc(writers.acks, func(a ack) bool { return a.to.After(e.Answered) })
		if i < 0 {
			return // writes have resumed before the fence
		}
		took := writers.acks[i].to.Sub(e.Answered)
		if w.T.Logf("%s: writes resumed %.1f s after the fence", fault, took.Seconds()); took > resumeLimit {
			w.T.Errorf("%s: that is later than %v, although the status had promised a failover", fault, resumeLimit)
		}
		return
	}
}
