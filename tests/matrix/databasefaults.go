package matrix

import (
	"cmp"
	"fmt"
	"os"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
)

// moveAll moves the database too, which follows no preference.
func moveAll(r *rig) {
	if r.moveServices(r.dc); r.hasDatabase {
		r.mustRun(r.dc, "hcs database switchover shop "+r.dc.Name)
		r.awaitReplicas()
	}
}

// pinPrimary makes the primary return to the owner, as the constraint of an interrupted switchover does.
func pinPrimary(r *rig) {
	r.mustRun(r.dc, fmt.Sprintf(`cibadmin --create -o constraints -X '<rsc_location id="pin" rsc="shop-clone"
		role="Promoted" node="%s" score="INFINITY"/>'`, r.owner.Name))
	r.awaitIdle()
}

func switchOver(r *rig, n *lab.Node) {
	r.disrupt(cmp.Or(postgres.Primary(r.ctx, r.nodes), r.owner))
	r.administer(n, "database switchover shop")
}

func crashDatabase(r *rig, n *lab.Node) {
	r.disrupt(n)
	r.tryRun(n, "kill -9 $(pidof postgres)")
}

// crashChild makes PostgreSQL run its own crash recovery, as after an OOM kill.
func crashChild(r *rig, n *lab.Node) {
	r.disrupt(n)
	r.tryRun(n, "pkill -9 -u postgres -f checkpointer")
}

// hangDatabase stops the server's processes, until crmd kills them. That bans a primary from its node.
func hangDatabase(r *rig, n *lab.Node) {
	r.disrupt(n)
	r.tryRun(n, "kill -STOP $(pidof postgres)")
	r.sleep(long)
	r.tryRun(n, "kill -CONT $(pidof postgres)")
	r.atRecovery("hcs resource cleanup shop")
}

// breakServer runs a script in the data directory, after which only a restart lets clients connect again.
func breakServer(script string) action {
	return func(r *rig, n *lab.Node) {
		r.disrupt(n)
		r.tryRun(n, "cd "+postgres.Data+" && { "+script+"; }")
		r.sleep(long)
	}
}

// renameDataDirectory is the first step of a resync by hand, on a server that still runs. It is reverted unless the
// cluster has made a new directory.
func renameDataDirectory(r *rig, n *lab.Node) {
	r.disrupt(n)
	r.tryRun(n, fmt.Sprintf("mv %s %[1]s.old", postgres.Data))
	r.sleep(2 * long)
	r.tryRun(n, fmt.Sprintf("mv -T %s.old %[1]s", postgres.Data))
}

// breakPermissions gives the data directory to root for a while, as a mistake in configuration management does.
func breakPermissions(r *rig, n *lab.Node) {
	r.disrupt(n)
	r.tryRun(n, "chown root "+postgres.Data)
	r.sleep(long)
	r.tryRun(n, "chown postgres "+postgres.Data)
}

// hangReplication stops a server's WAL senders or its WAL receiver.
func hangReplication(r *rig, n *lab.Node) {
	r.disrupt(n)
	r.tryRun(n, "pkill -STOP -u postgres -f 'wal(sender|receiver)'")
	r.sleep(3 * long)
	r.tryRun(n, "pkill -CONT -u postgres")
}

// hangDataDisk justifies a fence only for a primary, whose processes cannot be killed.
func hangDataDisk(r *rig, n *lab.Node) {
	if n == postgres.Primary(r.ctx, r.nodes) {
		r.takeOut(n)
	}
	hangDataDisks(r, n)
}

// hangStorageArray hangs the disks of all servers, so no fence helps.
func hangStorageArray(r *rig, _ *lab.Node) { hangDataDisks(r, r.listPowered()...) }

func hangDataDisks(r *rig, nodes ...*lab.Node) {
	for _, n := range nodes {
		r.must(postgres.HangDisk(r.ctx, n))
	}
	r.sleep(5 * long)
	for _, n := range nodes {
		r.must(n.WorkVolume())
	}
}

func fillDataDisk(r *rig, n *lab.Node)     { fillDataDisks(r, n) }
func fillAllDataDisks(r *rig, _ *lab.Node) { fillDataDisks(r, r.listPowered()...) }

// fillDataDisks leaves the servers no room, and makes them need new WAL segments.
func fillDataDisks(r *rig, nodes ...*lab.Node) {
	r.disrupt(nodes...)
	for _, n := range nodes {
		r.must(runInRoom(`fallocate -l 1G "$1"; ! cat /dev/zero >>"$1"`, n.OnVolume("ballast")))
	}
	_, err := postgres.Ask(r.ctx, r.formatDatabaseAddress(),
		"select pg_logical_emit_message(false, '', ''), pg_switch_wal() from generate_series(1, 6)")
	r.logf("switched WAL segments: %v", err)
	r.sleep(2 * long)
	for _, n := range nodes {
		r.must(os.Remove(n.OnVolume("ballast")))
	}
}

// writeProtectDataDisk also crashes the server, whose open files would stay writable.
func writeProtectDataDisk(r *rig, n *lab.Node) {
	r.tryRun(n, fmt.Sprintf("mount --bind -o ro %s %[1]s", postgres.Data))
	crashDatabase(r, n)
	r.sleep(long)
	r.tryRun(n, "mount -o remount,bind,rw "+postgres.Data)
}

// hidePrograms removes PostgreSQL's programs for a while, as a reinstallation does.
func hidePrograms(r *rig, n *lab.Node) {
	r.tryRun(n, "mount -t tmpfs none "+postgres.Programs())
	r.sleep(long)
	r.tryRun(n, "umount "+postgres.Programs())
}

// hideUser removes the server's user for a while, as a replaced /etc/passwd does.
func hideUser(r *rig, n *lab.Node) {
	r.tryRun(n, "grep -v postgres /etc/passwd >/var/passwd; mount --bind /var/passwd /etc/passwd")
	r.sleep(2 * long)
	r.tryRun(n, "umount /etc/passwd")
}

// hideHostNames keeps a node from resolving its peers' names, as an outage of DNS does.
func hideHostNames(r *rig, n *lab.Node) {
	r.tryRun(n, "grep -v 'n[0-9]' /etc/hosts >/var/hosts; mount --bind /var/hosts /etc/hosts")
	r.sleep(2 * long)
	r.tryRun(n, "umount /etc/hosts")
}

// blockReplication drops the packets between a node's server and its peers. Clients and the cluster are unaffected.
func blockReplication(r *rig, n *lab.Node) {
	r.disrupt(n)
	changeRules := func(verb string) {
		for _, peer := range r.nodes {
			r.tryRun(n, fmt.Sprintf("for end in sport dport; do ip rule %s to %s ipproto tcp $end %d blackhole; done",
				verb, peer.Addr(0), postgres.Port))
		}
	}
	changeRules("add")
	r.sleep(3 * long)
	changeRules("del")
}

func restartDatabase(r *rig, n *lab.Node) {
	r.disrupt(r.nodes...)
	out, err := r.runScript(n, "hcs database restart shop", time.Minute)
	r.logf("restarted the database: %s %v", out, err)
}

func reinitReplica(r *rig, n *lab.Node) { r.administer(n, "database reinit --yes shop "+n.Name) }

// slowBackup limits pg_basebackup, so that it takes about 20 s.
const slowBackup = `set -e; cp %[1]s/pg_basebackup /var/pg_basebackup
printf '#!/bin/sh\nLD_LIBRARY_PATH=%[1]s/../lib exec /var/pg_basebackup "$@" -r 1M\n' >/var/slow; chmod 755 /var/slow
mount --bind /var/slow %[1]s/pg_basebackup`

// holdResync returns when the DC's replica has deleted its data, and is taking a base backup.
func holdResync(r *rig) {
	r.mustRun(r.dc, fmt.Sprintf(slowBackup, postgres.Programs()))
	reinitReplica(r, r.dc)
	r.await("a base backup is in flight", func() bool {
		out, _ := postgres.Ask(r.ctx, r.formatDatabaseAddress(), "select phase from pg_stat_progress_basebackup")
		return out == "streaming database files"
	})
}

// requireStandby lets no commit be acknowledged without a replica.
func requireStandby(r *rig) {
	r.mustRun(r.dc, "hcs resource update shop min_standbys=1")
	r.awaitIdle()
	r.awaitService()
}
