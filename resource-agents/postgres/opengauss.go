package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// openGauss is the engine for openGauss. Its servers know each other by replconninfo in postgresql.conf, keep their own replication slots, and
// have terms instead of timelines. A server starts as "pending": it replays what it has, and receives from nobody.
type openGauss struct{ *instance }

const (
	gaussServer = "gaussdb"
	gaussState  = "gaussdb.state"
	gaussConfig = "postgresql.conf"
	// gaussRecoveryConfig is renamed when archive recovery has finished.
	gaussRecoveryConfig = "recovery.conf"
)

func (openGauss) traits() traits {
	return traits{name: "openGauss", server: gaussServer, log: "pg_xlog"}
}

func (openGauss) environment(program string) []string {
	home := filepath.Dir(filepath.Dir(program))
	return []string{"GAUSSHOME=" + home, "LD_LIBRARY_PATH=" + filepath.Join(home, "lib")}
}

func (x openGauss) replaceAdvice() string { return "run gs_ctl build -b full -D " + x.data }

// sql connects for maintenance, since a pending server lets nobody else in.
func (x openGauss) sql(ctx context.Context, statements ...string) (string, error) {
	dir, port, err := x.process().socket()
	if err != nil {
		return "", err
	}
	var lines []string
	for _, s := range statements {
		out, err := x.programs().run(ctx, "gsql", "-m", "-X", "-A", "-t", "-q", "-d", "postgres", "-h", dir, "-p", port,
			"-c", s)
		if err != nil {
			return "", err
		}
		lines = append(lines, out)
	}
	return strings.TrimSpace(strings.Join(lines, "\n")), nil
}

// control runs gs_ctl.
func (x openGauss) control(ctx context.Context, verb string, args ...string) error {
	cmd, err := x.programs().command(ctx, "gs_ctl", append([]string{verb, "-D", x.data}, args...)...)
	if err != nil {
		return err
	}
	if out, err := cmd.CombinedOutput(); err != nil { // it complains on both streams
		return fmt.Errorf("gs_ctl %s: %w: %s", verb, err, last(string(out)))
	}
	return nil
}

// preset changes settings in the file, which is also what the server does for ALTER SYSTEM.
func (x openGauss) preset(ctx context.Context, settings map[string]string) error {
	return x.editConfig(ctx, func(text string) string { return withSettings(text, settings) })
}

func (x openGauss) set(ctx context.Context, pairs ...string) error {
	settings := map[string]string{}
	for i := 0; i < len(pairs); i += 2 {
		settings[pairs[i]] = pairs[i+1]
	}
	if err := x.preset(ctx, settings); err != nil {
		return err
	}
	for name, value := range settings {
		if err := x.reload(ctx, name, value); err != nil {
			return err
		}
	}
	return nil
}

// reload has the server read its configuration, until a setting has its value. It drops the signal while it is busy with the file.
func (x openGauss) reload(ctx context.Context, name, value string) error {
	for range 50 {
		if pid := x.process().postmaster(); pid != 0 {
			_ = syscall.Kill(pid, syscall.SIGHUP)
		}
		if now, err := x.sql(ctx, "show "+name); err != nil || now == value {
			return err
		}
		if err := pause(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
	return fmt.Errorf("openGauss does not accept %s = %s from %s", name, quote(value), x.file(gaussConfig))
}

// start also sets the name by which the rule for commits knows this server. With most_available_sync a primary would not wait for a lost replica.
func (x openGauss) start(ctx context.Context) error {
	if err := x.refuseUnsupported(ctx); err != nil {
		return err
	}
	if err := x.refuseBackup(ctx); err != nil {
		return err
	}
	if err := x.saveFormerSlots(); err != nil {
		return err
	}
	settings := map[string]string{"application_name": x.node, "most_available_sync": "off", "synchronous_standby_names": unready}
	if err := x.preset(ctx, settings); err != nil {
		return err
	}
	// In the file, the slot's name would be overwritten with the primary's.
	return x.process().launch(ctx, []string{"-D", x.data, "-p", x.call.Text("port"), "-M", "pending",
		"-c", "primary_slotname=" + slot(x.node)})
}

// refuseBackup keeps a restore from counting as complete data. The agent does not control archive recovery in
// openGauss, so a person finishes that, and a backup of a standby is built from the primary.
func (x openGauss) refuseBackup(ctx context.Context) error {
	settings := map[string]string{}
	if readGaussConfig(x.file(gaussRecoveryConfig), 0, settings); settings["restore_command"] != "" {
		return ocf.Errorf(ocf.ErrGeneric, "cannot start an unfinished restore: finish it with gs_ctl start, or delete %s",
			x.file(gaussRecoveryConfig))
	}
	if !x.restorer().isBackup() {
		return nil
	}
	switch c, err := x.peers().configured(ctx); {
	case err != nil:
		return fmt.Errorf("cannot start from a backup: %w", err)
	case c.record.Generation == 0:
		return nil
	case c.record.Primary == x.node:
		return ocf.Errorf(ocf.ErrGeneric, "cannot start the last primary from a backup, which may lack acknowledged "+
			"commits: let a standby take over, then run hcs resource cleanup %s", x.rsc)
	}
	return errIncomplete
}

// gaussMode is the first field of the file in which the server keeps its state.
type gaussMode uint32

const (
	gaussModeUnknown gaussMode = 0
	gaussModeSingle  gaussMode = 1
	gaussModePrimary gaussMode = 2
	gaussModeCascade gaussMode = 4
)

func (x openGauss) mode() gaussMode {
	raw, _ := os.ReadFile(x.file(gaussState))
	if len(raw) < 4 {
		return gaussModeUnknown
	}
	return gaussMode(binary.NativeEndian.Uint32(raw))
}

func (x openGauss) standby() bool {
	mode := x.mode()
	return mode != gaussModeSingle && mode != gaussModePrimary
}

func (x openGauss) replaying() (uint64, bool) {
	return bytesRead(x.process().postmaster()), isBlocked(x.process().postmaster())
}

// accepts cannot tell, and no database is replaced on a guess.
func (openGauss) accepts(context.Context) bool { return true }

func (openGauss) checkpoint() uint64 { return 0 }

func (openGauss) park() (uint64, error) {
	return 0, errors.New("openGauss reports its term only while it is running")
}

// repair leaves it to gs_ctl to find the primary, and to copy what cannot be rewound.
func (x openGauss) repair(ctx context.Context, _, how string) error {
	if !exists(x.file(gaussConfig)) {
		return fmt.Errorf("there is no %s, so openGauss does not know the other servers; set this one up with its own tools first", x.file(gaussConfig))
	}
	if err := x.refuseUnsupported(ctx); err != nil {
		return err
	}
	args := []string{"-M", "standby"} // without -b, the build is incremental where possible
	if x.dir().empty() || how == copyAll {
		args = append(args, "-b", "full")
	}
	if err := x.saveFormerSlots(); err != nil {
		return err
	}
	if err := x.process().halt(ctx, time.Minute); err != nil {
		return err
	}
	if err := atomicfile.Write(x.dir().copying(), nil, 0o600); err != nil {
		return err
	}
	// The build starts the server as a standby, which gets the writes that were made meanwhile. Until it is whole, no commit may count on it.
	// The name of its slot is in no synchronous_standby_names, and as application_name it selects that slot.
	if err := x.preset(ctx, map[string]string{"application_name": slot(x.node)}); err != nil {
		return err
	}
	if err := x.control(ctx, "build", args...); err != nil {
		return err
	}
	removeIfExists(x.watermarks().watermarkFile()) // both describe the data that was replaced
	removeIfExists(x.dir().stampNoteFile())
	// It restarts under its own name. The next monitor decides whom it follows.
	if err := x.restart(ctx); err != nil {
		return err
	}
	return os.Remove(x.dir().copying())
}

// restart makes the server pending.
func (x openGauss) restart(ctx context.Context) error {
	if err := x.process().halt(ctx, time.Minute); err != nil {
		return err
	}
	return x.start(ctx)
}

// The roles of a server that the agent tells apart.
const (
	gaussPrimary = "Primary"
	gaussSingle  = "Normal"
	gaussPending = "Pending"
	gaussCascade = "Cascade Standby"
	gaussMain    = "Main Standby" // of a standby cluster
)

// Whom a standby connects to, as disable_conn takes it.
const (
	toNobody = "prohibit_connection"
	toOne    = "specify_connection"
)

const gaussFactsSQL = `select r.local_role, r.detail_information, l.term,
 case when pg_is_in_recovery() then l.lsn else pg_get_flush_lsn() end,
 (select count(*) from pg_stat_get_wal_receiver()), c.disconn_mode, c.disconn_host || ':' || c.disconn_port, c.redo_finished,
 current_setting('synchronous_standby_names'),
 (select count(*) from pg_replication_slots where slot_type = 'physical' and not active)
 from pg_stat_get_stream_replications() r, pg_last_xlog_replay_location() l, read_disable_conn_file() c`

// gaussFacts is the answer to that.
type gaussFacts struct {
	facts
	role      string
	receiving bool
}

// parseGaussFacts leaves in source the address from which a standby receives, or "anybody".
func parseGaussFacts(line string) (gaussFacts, error) {
	c := strings.Split(line, "|")
	if len(c) != 10 {
		return gaussFacts{}, fmt.Errorf("unexpected status from openGauss: %q", line)
	}
	g := gaussFacts{role: c[0], receiving: c[4] != "0"}
	g.primary, g.names = g.role == gaussPrimary || g.role == gaussSingle, c[8]
	g.slots, g.streaming = c[9] != "0", g.receiving
	g.astray = c[1] == "WAL segment removed" || c[1] == "Timeline not matched"
	g.term, _ = strconv.ParseUint(c[2], 10, 64)
	g.position = lsn(c[3])
	g.replayed, g.whole = g.position, g.primary || strings.HasPrefix(c[7], "t")
	switch {
	case g.primary || g.role == gaussPending || c[5] == toNobody:
	case c[5] == toOne:
		g.source = c[6]
	default:
		g.source = "anybody"
	}
	return g, nil
}

func (x openGauss) describe(ctx context.Context) (gaussFacts, error) {
	out, err := x.sql(ctx, gaussFactsSQL)
	if err != nil {
		return gaussFacts{}, err
	}
	g, err := parseGaussFacts(out)
	if g.role == gaussCascade || g.role == gaussMain {
		err = x.refuseRole(g.role)
	}
	return g, err
}

func (x openGauss) facts(ctx context.Context) (facts, error) {
	g, err := x.describe(ctx)
	if err != nil {
		return facts{}, err
	}
	if g.source != "" {
		list, _ := x.stack.attributes(ctx, x.addressAttribute()) // without the answer it is told anew whom to follow
		for _, a := range list {
			if a.value == g.source {
				g.source = a.node
				break
			}
		}
	}
	raw, _ := os.ReadFile(x.file(gaussConfig))
	g.readOnly = strings.Contains(string(raw), readOnlyLine)
	return g.facts, nil
}

// term is at least 1, which a server without any promotion may not have: 0 stands for no data.
func (openGauss) term(f facts) uint64 { return max(f.term, 1) }

func (openGauss) prepare(r arbitration.Record, m arbitration.Member) (arbitration.Record, func() error, error) {
	return r.After(m), func() error { return nil }, nil
}
