package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// postgreSQL is the engine for PostgreSQL 13 to 19.
type postgreSQL struct{ *instance }

func (postgreSQL) traits() traits {
	return traits{name: "PostgreSQL", server: "postgres", log: "pg_wal", relays: true}
}

func (x postgreSQL) replaceAdvice() string { return "empty " + x.data }

// standby reports whether the server runs as a replica, or will do so when it is started.
func (x postgreSQL) standby() bool { return exists(x.file("standby.signal")) }

// signalStandby makes the server a replica from its next start on.
func (x dataDir) signalStandby() error {
	who, err := x.account()
	if err != nil {
		return ocf.Errorf(ocf.ErrInstalled, "%v", err)
	}
	path := x.file("standby.signal")
	f, err := x.openUserFile(path, os.O_WRONLY|os.O_CREATE, x.fileMode(path))
	if err != nil {
		return err
	}
	return errors.Join(f.Chown(int(who.Uid), int(who.Gid)), f.Close())
}

func (x postgreSQL) start(ctx context.Context) error {
	if _, err := x.dir().control(); errors.Is(err, errControlFormat) {
		return err
	}
	c, err := x.peers().configured(ctx)
	if x.restorer().isBackup() {
		if err != nil {
			return fmt.Errorf("cannot start from a backup: %w", err)
		}
		removeIfExists(x.dir().stampNoteFile()) // a backup copies it later than the stamps
	}
	if err := x.restorer().checkRestore(ctx, c.record); err != nil {
		return err
	}
	if c.other == "" {
		x.watermarks().noteManualPromotion(c.record)
		if err := x.watermarks().prepareWatermark(c.record); err != nil {
			return err
		}
	}
	if err := x.restorer().resumeRestore(ctx, c.record); err != nil {
		return err
	}
	removeIfExists(x.file("recovery.signal"))
	return x.serve(ctx, "", "")
}

// checkRestore refuses a point-in-time restore that has been prepared but not run, unless this server is to become a
// replica. The agent would ignore the target, and replay the mistake that the restore is meant to undo.
func (x restorer) checkRestore(ctx context.Context, r arbitration.Record) error {
	if !exists(x.file("recovery.signal")) {
		return nil
	}
	if r.Generation == 0 || r.Primary == x.node {
		for _, suffix := range []string{"", "_name", "_time", "_xid", "_lsn"} {
			if value, _ := x.programs().fileSetting(ctx, "recovery_target"+suffix); value != "" {
				return ocf.Errorf(ocf.ErrGeneric, "%s is prepared for a restore to recovery_target%s = %s: finish it "+
					"by hand, or delete recovery.signal to replay all WAL", x.data, suffix, quote(value))
			}
		}
	}
	return nil
}

// noRecoveryTarget overrides what a point-in-time restore has left in the configuration. A primary ignores these
// settings, but the agent starts every server as a standby. That would stop replaying at the old target, keep
// confirming commits, and discard them when it is promoted.
var noRecoveryTarget = []string{
	"-c", "recovery_target=", "-c", "recovery_target_name=", "-c", "recovery_target_time=",
	"-c", "recovery_target_xid=", "-c", "recovery_target_lsn=", "-c", "recovery_target_timeline=latest",
}

// locationArgs tell the server where its files are.
func (x programs) locationArgs() []string {
	if file := x.configFile(); file != "" {
		return []string{"-D", x.data, "-c", "config_file=" + file}
	}
	return []string{"-D", x.data}
}

// serverArgs also override the settings that a primary ignores and a standby obeys.
func (x programs) serverArgs() []string {
	args := slices.Concat(x.locationArgs(), noRecoveryTarget, []string{"-p", x.call.Text("port"), "-c", "hot_standby=on",
		"-c", "restore_command=" + x.restorer().restoreGate(), "-c", "archive_cleanup_command="})
	if x.dir().major() <= 15 {
		args = append(args, "-c", "promote_trigger_file=")
	}
	if x.dir().major() >= 17 { // that is how the agent says from whom to receive, and for whom commits wait
		args = append(args, "-c", "allow_alter_system=on")
	}
	return args
}

// fileSetting is the value that the configuration files give a setting.
func (x programs) fileSetting(ctx context.Context, name string) (string, error) {
	return x.run(ctx, "postgres", append(x.locationArgs(), "-C", name)...)
}

// serve starts the server as a replica that receives from a source, or from nobody, and waits until it answers.
func (x postgreSQL) serve(ctx context.Context, source, slot string, more ...string) error {
	if err := x.dir().signalStandby(); err != nil {
		return err
	}
	err := x.dir().rewrite("postgresql.auto.conf", func(text string) string {
		return withSettings(ownStandbySlots.ReplaceAllString(text, ""),
			map[string]string{"primary_conninfo": source, "primary_slot_name": slot, "synchronous_standby_names": unready})
	})
	if err == nil && x.process().postmaster() == 0 {
		err = errors.Join(x.wal().mendSegments(), x.wal().removeUnusableHistories(), x.slots().discardConflictSlot(),
			x.slots().noteSlotsOfPrimary())
	}
	err = errors.Join(err, x.programs().writeServiceFile(reconnectUnchecked), x.programs().createStatsDirectory())
	if err != nil {
		return err
	}
	args := append(x.programs().serverArgs(), more...)
	return x.config().launchWithSettings(ctx, func() error {
		err := x.launch(ctx, args)
		if err != nil && ctx.Err() == nil && x.process().postmaster() == 0 {
			if floor := x.config().configuredFloor(ctx, args); floor != nil {
				return x.launch(ctx, slices.Concat(args, floor))
			}
		}
		return err
	})
}

// startAsPrimary starts the recorded primary without a promotion. The rule for commits must be in its files.
func (x postgreSQL) startAsPrimary(ctx context.Context) error {
	removeIfExists(x.file("standby.signal"))
	removeIfExists(x.file("recovery.signal"))
	err := errors.Join(x.programs().writeServiceFile(reconnectUnchecked), x.programs().createStatsDirectory())
	if err != nil {
		return err
	}
	return x.config().launchWithSettings(ctx, func() error { return x.launch(ctx, x.programs().serverArgs()) })
}

// replaying says how much the process that replays the log has read, and whether it runs, or waits for a disk or
// for a program such as restore_command. A process that waits for missing WAL reads its last pages again at each retry,
// but has no segment open in between. It then counts as having read nothing.
func (x postgreSQL) replaying() (read uint64, busy bool) {
	for _, p := range childrenOf(x.process().postmaster()) {
		if !slices.ContainsFunc(proc.Cmdline(p.PID), func(s string) bool { return strings.Contains(s, "startup") }) {
			continue
		}
		if hasOpenSegment(p.PID) {
			read = bytesRead(p.PID)
		}
		return read, p.State == 'R' || p.State == 'D' || len(childrenOf(p.PID)) > 0
	}
	return 0, false
}

// childrenOf works on every kernel; proc.Children does not.
func childrenOf(pid int) []proc.Process {
	return proc.Find(10000, func(p proc.Process) bool { return p.PPID == pid && !p.Gone() })
}

// accepts reports whether the server lets anybody in, whoever that is.
func (x postgreSQL) accepts(ctx context.Context) bool {
	dir, port, err := x.process().socket()
	if err == nil {
		_, err = x.programs().run(ctx, "pg_isready", "-h", dir, "-p", port)
	}
	return err == nil
}

// park has the server start as a replica the next time.
func (x postgreSQL) park() (uint64, error) {
	position, err := x.dir().end()
	if err != nil {
		return 0, err
	}
	return position, x.dir().signalStandby()
}
