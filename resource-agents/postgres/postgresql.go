package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// postgreSQL is the engine for PostgreSQL 13 to 18.
type postgreSQL struct{ *instance }

func (postgreSQL) traits() traits {
	return traits{name: "PostgreSQL", server: "postgres", log: "pg_wal", relays: true}
}

func (x postgreSQL) anew() string { return "empty " + x.data }

// standby reports whether the server runs as a replica, or will do so when it is started.
func (x postgreSQL) standby() bool { return exists(x.file("standby.signal")) }

// signalStandby makes the server a replica from its next start on.
func (x postgreSQL) signalStandby() error {
	who, err := x.account()
	if err != nil {
		return ocf.Errorf(ocf.ErrInstalled, "%v", err)
	}
	if err := os.WriteFile(x.file("standby.signal"), nil, 0o600); err != nil {
		return err
	}
	return os.Chown(x.file("standby.signal"), int(who.Uid), int(who.Gid))
}

func (x postgreSQL) start(ctx context.Context) error { return x.serve(ctx, "", "") }

// noRecoveryTarget overrides what a point-in-time restore has left in the configuration. A primary ignores these
// settings, but the agent starts every server as a standby. That would stop replaying at the old target, keep
// confirming commits, and discard them when it is promoted.
var noRecoveryTarget = []string{
	"-c", "recovery_target=", "-c", "recovery_target_name=", "-c", "recovery_target_time=",
	"-c", "recovery_target_xid=", "-c", "recovery_target_lsn=", "-c", "recovery_target_timeline=latest",
}

// serve starts the server as a replica that receives from a source, or from nobody, and waits until it answers.
func (x postgreSQL) serve(ctx context.Context, source, slot string) error {
	if err := x.signalStandby(); err != nil {
		return err
	}
	if err := x.preset(map[string]string{"primary_conninfo": source, "primary_slot_name": slot, "synchronous_standby_names": unready}); err != nil {
		return err
	}
	if x.postmaster() == 0 {
		if err := errors.Join(x.unreserve(), x.mendSegments()); err != nil {
			return err
		}
	}
	args := []string{"-D", x.data, "-p", x.call.Text("port"), "-c", "hot_standby=on"}
	args = append(args, noRecoveryTarget...)
	if x.major() >= 17 { // that is how the agent says from whom to receive, and for whom commits wait
		args = append(args, "-c", "allow_alter_system=on")
	}
	if file := x.configFile(); file != "" {
		args = append(args, "-c", "config_file="+file)
	}
	err := x.launch(ctx, args)
	if err != nil && ctx.Err() == nil && x.postmaster() == 0 {
		if more := x.configuredFloor(ctx, args); more != nil {
			return x.launch(ctx, append(args, more...))
		}
	}
	return err
}

// configFile is the configuration file where it is not in the data directory, as in Debian.
func (x postgreSQL) configFile() string {
	rest, ok := strings.CutPrefix(x.data, "/var/lib/postgresql/")
	if file := "/etc/postgresql/" + rest + "/postgresql.conf"; ok && !exists(x.file("postgresql.conf")) && exists(file) {
		return file
	}
	return ""
}

// replaying says how much the process that replays the log has read, and whether it waits for a disk or for a program such as
// restore_command.
func (x postgreSQL) replaying() (read uint64, busy bool) {
	for _, p := range childrenOf(x.postmaster()) {
		if !slices.ContainsFunc(proc.Cmdline(p.PID), func(s string) bool { return strings.Contains(s, "startup") }) {
			continue
		}
		return bytesRead(p.PID), p.State == 'D' || len(childrenOf(p.PID)) > 0
	}
	return 0, false
}

// childrenOf works on every kernel; proc.Children does not.
func childrenOf(pid int) []proc.Process {
	return proc.Find(10000, func(p proc.Process) bool { return p.PPID == pid && !p.Gone() })
}

// accepts reports whether the server lets anybody in, whoever that is.
func (x postgreSQL) accepts(ctx context.Context) bool {
	dir, port, err := x.socket()
	if err == nil {
		_, err = x.run(ctx, "pg_isready", "-h", dir, "-p", port)
	}
	return err == nil
}

// park has the server start as a replica the next time.
func (x postgreSQL) park() (uint64, error) {
	position, err := x.end()
	if err != nil {
		return 0, err
	}
	return position, x.signalStandby()
}

func (x postgreSQL) checkpoint() uint64 {
	_, at, _ := x.control()
	return at
}

// inOrder is the state of a server that was stopped in order.
const inOrder = 1

// end is where the log of a stopped server ends: its last record is that of the shutdown.
func (x postgreSQL) end() (uint64, error) {
	state, checkpoint, err := x.control()
	if err == nil && state != inOrder {
		err = errors.New("the server has not ended in order")
	}
	return checkpoint, err
}

// control reads in which state a server was when it last wrote that, and where its newest checkpoint is.
func (x postgreSQL) control() (state uint32, checkpoint uint64, err error) {
	raw, err := os.ReadFile(x.file("global/pg_control"))
	if err != nil {
		return 0, 0, err
	}
	// After three numbers that say what the file is there are the state, a time, and the newest checkpoint.
	if len(raw) < 40 {
		return 0, 0, errors.New("the control file is too short")
	}
	return binary.NativeEndian.Uint32(raw[16:]), binary.NativeEndian.Uint64(raw[32:]), nil
}
