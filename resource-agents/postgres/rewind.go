package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// repair makes this node's database a copy of another node's. What is there already is rewound if possible. Until all of it is whole, the
// data directory counts as empty, so that an interruption ends in a new copy.
func (x postgreSQL) repair(ctx context.Context, from, how string) error {
	if err := x.dir().checkRewindMounts(); err != nil {
		return err
	}
	removeIfExists(x.restorer().restoreScript())
	if err := x.backup().saveLocalConfig(); err != nil {
		return fmt.Errorf("cannot save the configuration files of this node: %w", err)
	}
	if !x.dir().empty() && how != copyAll {
		if err := x.backup().saveDivergedWAL(ctx, from); err != nil {
			return err
		}
		cannot, err := x.backup().rewind(ctx, from)
		if err != nil {
			return err
		}
		if cannot == nil {
			cannot = x.backup().complete(ctx, from)
		}
		if cannot == nil {
			return nil
		}
		x.call.Logf("taking a base backup, because the database cannot be rewound: %v", cannot)
	}
	if err := x.backup().copy(ctx, from); err != nil {
		return err
	}
	return x.backup().complete(ctx, from)
}

// uncounted is conninfo under uncountedName.
func (x baseBackup) uncounted(from string) string {
	return x.programs().conninfo(from) + " application_name=" + uncountedName
}

// complete starts the server after a copy or a rewind. What it has may need writes that the other server made meanwhile, and it answers
// nobody before it has them. So it receives them.
func (x baseBackup) complete(ctx context.Context, from string) error {
	for _, path := range []string{x.replayer().confirmedFile(), x.restorer().restoringFile(),
		x.watermarks().watermarkFile(), x.watermarks().acknowledgedFile(), x.dir().stampNoteFile()} {
		removeIfExists(path) // they describe the data that was replaced
	}
	if err := x.restoreLocalConfig(); err != nil {
		return err
	}
	if err := x.pg().serve(ctx, x.uncounted(from), slot(x.node)); err != nil {
		return err
	}
	// Whom it follows from now on is for the next monitor to say.
	noSource := []string{"primary_conninfo", "", "primary_slot_name", ""}
	err := x.engine.set(ctx, noSource...)
	if x.bypassLogin(err) {
		err = x.engine.set(ctx, noSource...)
	}
	if err != nil {
		return err
	}
	return errors.Join(os.Remove(x.dir().copying()), os.RemoveAll(x.savedConfig()))
}

// primary makes certain that the server of another node takes writes, and returns what identifies its database.
func (x baseBackup) primary(ctx context.Context, node string) (system string, err error) {
	out, err := x.programs().remote(ctx, node, "dbname=postgres",
		"select pg_is_in_recovery(), system_identifier from pg_control_system()")
	if err != nil {
		return "", fmt.Errorf("cannot resync from %s: %w", node, err)
	}
	standby, system, _ := strings.Cut(out, "|")
	if standby != "f" {
		return "", fmt.Errorf("cannot resync from %s: it is not the primary", node)
	}
	return system, nil
}

// rewind takes back what this node has written and the primary has not. Where PostgreSQL cannot do that, for example because a part of the log is
// gone, it returns the reason. The database may then be copied instead: the primary has every acknowledged commit.
func (x baseBackup) rewind(ctx context.Context, from string) (cannot, err error) {
	if other, err := x.primary(ctx, from); err != nil {
		return nil, err
	} else if other != x.dir().system() {
		return nil, x.peers().anotherDatabase(from, other)
	}
	if err := x.checkpointPrimary(ctx, from); err != nil { // else its control file names the old timeline
		return nil, fmt.Errorf("cannot rewind to %s: %w", from, err)
	}
	if err := x.process().halt(ctx, time.Minute); err != nil {
		return nil, err
	}
	args := []string{"-D", x.data, "--source-server", x.programs().conninfo(from) + " dbname=postgres"}
	cannot = x.tryRewind(ctx, args)
	if _, err := x.primary(ctx, from); err != nil {
		return nil, err
	}
	if cannot != nil && x.hasRemovableLinks() { // another attempt risks only what a base backup would delete anyway
		if _, err := x.planCopy(ctx, from); err == nil {
			cannot = nil
		}
	}
	if cannot != nil { // nothing has changed
		return cannot, nil
	}
	if err := x.beginOverwrite(nil); err != nil {
		return nil, err
	}
	if cannot = x.removeLocalFiles(); cannot == nil {
		_, cannot = x.programs().run(ctx, "pg_rewind", args...)
	}
	return cannot, nil
}

// tryRewind makes a dry run. That also fetches missing WAL from the archive, so the real run needs no configuration.
func (x baseBackup) tryRewind(ctx context.Context, args []string) error {
	args = slices.Concat(args, []string{"--dry-run"}, configOption(x.dir().major(), x.programs().configFile()))
	// Before version 15, pg_rewind finds restore_command only in the data directory.
	if command, _ := x.programs().fileSetting(ctx, "restore_command"); command != "" &&
		(x.dir().major() >= 15 || x.programs().configFile() == "") {
		args = append(args, "--restore-target-wal")
	}
	_, err := x.programs().run(ctx, "pg_rewind", args...)
	return err
}

// beginOverwrite marks the data directory as empty before its first change, so that no server starts with half a resync
// after a power cut. The mark holds the patterns of what the database has elsewhere.
func (x baseBackup) beginOverwrite(away []string) error {
	if err := atomicfile.Write(x.dir().copying(), []byte(strings.Join(away, "\n")), 0o600); err != nil {
		return err
	}
	x.saveLogs()
	return nil
}

// checkpointPrimary has the primary write a checkpoint. If the replication user may not, the primary's agent does it.
func (x baseBackup) checkpointPrimary(ctx context.Context, node string) error {
	_, refused := x.programs().remote(ctx, node, "dbname=postgres", "checkpoint")
	name := arbitration.FlushAttribute(x.rsc)
	if refused == nil || x.stack.publish(ctx, node, name, "1", true) != nil {
		return refused
	}
	for end := time.Now().Add(5 * time.Minute); time.Now().Before(end) && pause(ctx, 200*time.Millisecond) == nil; {
		if list, err := x.stack.attributes(ctx, name); err == nil && !slices.Contains(list, attribute{node, "1"}) {
			return nil
		}
	}
	return refused
}

// configOption tells pg_rewind where the configuration file is. Older ones than that of PostgreSQL 15 do not have the option, and refuse it.
func configOption(major int, file string) []string {
	if file == "" || major < 15 {
		return nil
	}
	return []string{"--config-file", file}
}
