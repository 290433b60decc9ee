package databases

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// dbaFaults are ordinary acts of a DBA, each followed by the loss of the primary or by a switchover.
var dbaFaults = []fault{
	{name: "typo on the primary", prepare: func(w *world, n *lab.Node) error {
		if err := w.configure("work_men = 8MB", n); err != nil {
			return err
		}
		return w.restartReceivers(trial.Others(w.Nodes(), n)...)
	}, do: cutPower},
	{name: "typo on a replica", prepare: func(w *world, n *lab.Node) error {
		return w.configure("work_men = 8MB", w.anyReplica(n))
	}, do: cutPower},
	{name: "typo everywhere", prepare: func(w *world, _ *lab.Node) error {
		return w.configure("work_mem = '8 MB", w.Nodes()...)
	}, do: cutPower},
	{name: "ALTER SYSTEM", prepare: alterSystem, do: switchOver},
	{name: "config set and a rolling restart", prepare: setConfig, do: func(w *world, n *lab.Node) error {
		_, err := n.Exec(w.Ctx, "hcs", "database", "restart", "db")
		return err
	}},
	{name: "backup", prepare: (*world).backUp, do: cutPower},
	{name: "started clone", prepare: startClone, do: cutPower},
	{name: "trial restore that archives", prepare: restoreIntoTheArchive, do: cutPower},
	{name: "leftover recovery target", prepare: func(w *world, _ *lab.Node) error {
		target := time.Now().UTC().Format("recovery_target_time = '2006-01-02 15:04:05+00'")
		return w.configure(target, w.Nodes()...)
	}, do: rebootPrimary},
	{name: "long query on a replica", prepare: func(w *world, n *lab.Node) error {
		return w.blockReplay(n, w.anyReplica(n))
	}, do: cutPower},
	{name: "long query on every replica", prepare: func(w *world, n *lab.Node) error {
		return w.blockReplay(n, trial.Others(w.Nodes(), n)...)
	}, do: cutPower},
	{name: "broken archive and a switchover", prepare: breakArchive, do: switchOver},
	{name: "broken archive and a power cut", prepare: breakArchive, do: cutPower},
}

func (w *world) anyReplica(primary *lab.Node) *lab.Node {
	replicas := trial.Others(w.Nodes(), primary)
	return replicas[rand.IntN(len(replicas))]
}

// configure adds a line to the configuration of servers and reloads it, until the fault ends.
func (w *world) configure(line string, nodes ...*lab.Node) error {
	write := func(text string) (err error) {
		for _, n := range nodes {
			err = errors.Join(err, n.WriteFile(postgres.LocalSettings, []byte(text), 0o644))
			if n.Powered() { // a server that is down reads the file when it starts
				_, _ = postgres.Ask(w.Ctx, n.Addr(0).String(), "select pg_reload_conf()")
			}
		}
		return err
	}
	w.after(func() error { return write("") })
	return write(line + "\n")
}

// restartReceivers makes replicas connect to the primary again.
func (w *world) restartReceivers(replicas ...*lab.Node) (err error) {
	for _, n := range replicas {
		_, failed := postgres.Shell(w.Ctx, n, `psql -XAtc 'select pid from pg_stat_wal_receiver' | xargs -r kill`)
		err = errors.Join(err, failed)
	}
	return err
}

// alterSystem changes a setting on every server, and expects it to be in force after the fault.
func alterSystem(w *world, _ *lab.Node) error {
	want := fmt.Sprintf("%dkB", 4097+2*rand.IntN(1000))
	for _, n := range w.Nodes() {
		w.sql(n, "alter system set work_mem = '"+want+"'")
		w.sql(n, "select pg_reload_conf()")
	}
	w.after(func() error {
		if got := w.sql(w.primary(), "show work_mem"); got != want {
			return fmt.Errorf("work_mem is %s after ALTER SYSTEM has set it to %s", got, want)
		}
		return nil
	})
	return nil
}

// setConfig tries an invalid value for all servers, and then sets one that needs a restart.
func setConfig(w *world, n *lab.Node) error {
	w.refused(n, "shared_buffers", "database", "config", "set", "db", "shared_buffers=plenty")
	want := fmt.Sprintf("%dMB", 17+rand.IntN(15))
	w.after(func() error {
		if got := w.sql(w.primary(), "show shared_buffers"); got != want {
			return fmt.Errorf("shared_buffers is %s after a restart for %s", got, want)
		}
		return nil
	})
	_, err := n.Exec(w.Ctx, "hcs", "database", "config", "set", "db", "shared_buffers="+want)
	return err
}

// startClone starts a backup of a replica as it is. The clone has the replica's name and slot, and gets the chance to
// take them.
func startClone(w *world, primary *lab.Node) error {
	replica := w.anyReplica(primary)
	w.after(w.stopSpare)
	_, err := postgres.Shell(w.Ctx, w.spare(), `pg_basebackup -d "$1" -D "$2" -c fast -w -N; touch "$2/standby.signal"
		pg_ctl -D "$2" -l "$2/log" -w -o '-c wal_retrieve_retry_interval=10ms' start >/dev/null`,
		"host="+replica.Name+" "+postgres.Conninfo, spareData)
	if err != nil {
		return err
	}
	return w.restartReceivers(replica)
}

// restoreIntoTheArchive tries the newest backup, and forgets to turn archiving off. That leaves the history of a
// foreign timeline in the archive.
func restoreIntoTheArchive(w *world, primary *lab.Node) error {
	timeline := w.sql(primary, "select ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int")
	if err := w.restore(w.Ctx, w.backups[len(w.backups)-1], "-c recovery_target_timeline="+timeline); err != nil {
		return err
	}
	w.settles("the trial restore has archived its history", func() (bool, error) {
		out, err := postgres.Ask(w.Ctx, w.spare().Addr(0).String(), "select archived_count > 0 from pg_stat_archiver")
		return out == "t", err
	})
	return w.stopSpare()
}

// blockReplay starts a report on replicas that may delay replay forever, and has the primary write what conflicts
// with it.
func (w *world) blockReplay(primary *lab.Node, replicas ...*lab.Node) error {
	err := w.configure("max_standby_streaming_delay = -1\nmax_standby_archive_delay = -1", replicas...)
	if err != nil {
		return err
	}
	w.sql(primary, "create table if not exists report ()")
	ctx, cancel := context.WithCancel(w.Ctx)
	var reports sync.WaitGroup
	w.after(func() error { cancel(); reports.Wait(); return nil })
	for _, n := range replicas {
		conn, err := postgres.Connect(ctx, n.Addr(0).String())
		if err != nil {
			return err
		}
		reports.Go(func() { <-ctx.Done(); conn.Close(w.Ctx) })
		w.settles("a report runs on "+n.Name, func() (bool, error) {
			_, err := postgres.Query(ctx, conn, "rollback; begin; table report")
			return err == nil, err
		})
	}
	w.sql(primary, "truncate report")
	return nil
}

// breakArchive leaves the primary with WAL segments that it cannot archive.
func breakArchive(w *world, primary *lab.Node) error {
	w.after(func() error {
		_, err := w.spare().Exec(w.Ctx, "rm", postgres.ArchiveOutage)
		return err
	})
	if _, err := w.spare().Exec(w.Ctx, "touch", postgres.ArchiveOutage); err != nil {
		return err
	}
	for range 2 {
		w.sql(primary, "select pg_logical_emit_message(true, 'archive', '')")
		w.sql(primary, "select pg_switch_wal()")
	}
	return nil
}

// rebootPrimary cuts the primary's power, and has it start again while the DBA's change is still there.
func rebootPrimary(w *world, n *lab.Node) error {
	if err := cutPower(w, n); err != nil {
		return err
	}
	w.settles("another server is the primary", func() (bool, error) {
		return postgres.Primary(w.Ctx, trial.Others(w.Nodes(), n)) != nil, nil
	})
	if err := n.PowerOn(w.Ctx); err != nil {
		return err
	}
	w.whole(len(w.Nodes()))
	return nil
}

// awaitMonitors waits until the monitors, on which the status rests, have seen what the DBA has done. Each node
// publishes a new LSN with each monitor while clients write; the first one may have begun too early.
func (w *world) awaitMonitors(n *lab.Node) {
	const monitorInterval = 6 * time.Second
	ctx, cancel := context.WithTimeout(w.Ctx, 3*monitorInterval) // if nobody can write, no LSN changes
	defer cancel()
	seen := map[string]map[string]bool{}
	_ = holdfast.Poll(ctx, "", patience, func(ctx context.Context) (bool, error) {
		var values []api.AttrValue
		client := n.Client("crmd")
		defer client.Close()
		if err := client.Call(ctx, "GET", api.PathAttrs+"?name=replication-db", nil, &values); err != nil {
			return false, err
		}
		all := len(values) > 0
		for _, v := range values {
			if seen[v.Node] == nil {
				seen[v.Node] = map[string]bool{}
			}
			seen[v.Node][v.Value] = true
			all = all && len(seen[v.Node]) > 2
		}
		return all, nil
	})
}
