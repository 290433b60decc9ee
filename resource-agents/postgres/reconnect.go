package postgres

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// A replica reconnects by itself, also in maintenance mode, so no action of the agent can check the primary first. But
// PostgreSQL runs restore_command before each attempt, and libpq reads the service file for each connection. So
// restore_command runs checkSource, and switches an invalid setting in that file on and off.

// reconnectState is the line after the header of the service file.
type reconnectState string

const (
	// reconnectUnchecked is for elections, in which the agent chooses and checks each source itself.
	reconnectUnchecked reconnectState = ""
	// These two differ in one byte, so that one overwrites the other atomically.
	reconnectAllowed reconnectState = "#" + blockingSetting
	reconnectBlocked reconnectState = " " + blockingSetting

	blockingSetting = "target_session_attrs=blocked_until_holdfast_has_checked_the_primary"
)

// CheckPrimaryFlag makes this program run CheckPrimary.
const CheckPrimaryFlag = "--check-postgres-primary"

// checkTimeout limits each query of the check.
const checkTimeout = 15 * time.Second

// After a lost connection, the check waits for a primary that may be restarting. If it failed at once, the server would
// sleep for wal_retrieve_retry_interval, and commits would hang meanwhile.
const (
	restartGrace = 5 * time.Second
	restartPoll  = 250 * time.Millisecond
)

// agentProgram returns the path of this program. Tests replace it.
var agentProgram = os.Executable

func readReconnectState(serviceFile io.ReaderAt) reconnectState {
	line := make([]byte, len(reconnectAllowed))
	_, _ = serviceFile.ReadAt(line, int64(len(serviceHeader))) // a shorter file matches neither state
	if state := reconnectState(line); state == reconnectAllowed || state == reconnectBlocked {
		return state
	}
	return reconnectUnchecked
}

func writeReconnectState(serviceFile io.WriterAt, state reconnectState) error {
	_, err := serviceFile.WriteAt([]byte(state), int64(len(serviceHeader)))
	return err
}

func (x programs) reconnectState() reconnectState {
	text, _ := os.ReadFile(x.serviceFile())
	return readReconnectState(bytes.NewReader(text))
}

// reconnectCheckCommand is the shell command that runs the check, without its last argument. It starts no process
// while the check is disabled, because a promotion runs restore_command several times.
func (x programs) reconnectCheckCommand() string {
	// Without either program, the server logs each failure of the command.
	self, _ := agentProgram()
	psql, _ := x.program("psql")
	return fmt.Sprintf(`{ read -r header; read -r state; } <"$PGSERVICEFILE" && test -n "$state" && %s %s %s`,
		shellQuote(self), CheckPrimaryFlag, shellQuote(psql))
}

// CheckPrimary decides whether a replica may connect to its primary. The server runs it in the data directory, with the
// path of psql and the name of the file that restore_command has not found.
func CheckPrimary(ctx context.Context, p ocf.Process) int {
	if len(p.Args) != 2 {
		fmt.Fprintf(p.Stderr, "%s: expected the path of psql and the name of a WAL file\n", CheckPrimaryFlag)
		return int(ocf.ErrArgs)
	}
	serviceFile, _ := p.Env("PGSERVICEFILE")
	x := &instance{data: "."}
	check := reconnectCheck{files: x.wal(), psql: p.Args[0], conninfo: x.dir().readPrimaryConninfo()}
	if err := check.run(ctx, serviceFile, p.Args[1]); err != nil {
		fmt.Fprintf(p.Stderr, "holdfast: cannot reconnect to the primary: %v\n", err)
		return int(ocf.ErrGeneric)
	}
	return 0
}

type reconnectCheck struct {
	files          timelineFiles
	psql, conninfo string
	retryUntil     time.Time
}

var conninfoSetting = regexp.MustCompile(`(?m)^\s*primary_conninfo\s*=\s*'((?:[^']|'')*)'`)

// readPrimaryConninfo needs no login, which the server may refuse. ALTER SYSTEM doubles quotes and backslashes.
func (x dataDir) readPrimaryConninfo() (conninfo string) {
	text, _ := os.ReadFile(x.file("postgresql.auto.conf"))
	for _, match := range conninfoSetting.FindAllSubmatch(text, -1) {
		conninfo = strings.NewReplacer("''", "'", `\\`, `\`).Replace(string(match[1]))
	}
	return conninfo
}

// run writes to the file that it has opened, so its result is void once the agent has replaced that file.
func (c reconnectCheck) run(ctx context.Context, serviceFile, wanted string) error {
	if !isSegmentName(wanted) || !strings.Contains(c.conninfo, "service="+serviceName) {
		return nil
	}
	f, err := os.OpenFile(serviceFile, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	switch readReconnectState(f) {
	case reconnectUnchecked:
		return nil
	case reconnectAllowed:
		c.retryUntil = time.Now().Add(restartGrace)
	}
	if err := writeReconnectState(f, reconnectBlocked); err != nil {
		return err
	}
	if err := c.compareUntilReconfigured(ctx, wanted); err != nil {
		return err
	}
	return writeReconnectState(f, reconnectAllowed)
}

// compareUntilReconfigured does not let a lost primary delay the failover: replay waits for restore_command. A new
// route to the same node is checked at once, because the server sleeps after a failure.
func (c reconnectCheck) compareUntilReconfigured(ctx context.Context, wanted string) error {
	attempt, cancel := context.WithCancel(ctx)
	defer cancel()
	result := make(chan error, 1)
	go func() { result <- c.compare(attempt, wanted) }()
	for c.files.dir().readPrimaryConninfo() == c.conninfo {
		select {
		case err := <-result:
			return err
		case <-time.After(10 * time.Millisecond):
		}
	}
	cancel()
	<-result
	next := c.files.dir().readPrimaryConninfo()
	if readConninfoValue(next, "host") == readConninfoValue(c.conninfo, "host") {
		c.conninfo = next
		return c.compareUntilReconfigured(ctx, wanted)
	}
	return errors.New("primary_conninfo has changed")
}

func (c reconnectCheck) compare(ctx context.Context, wanted string) error {
	w, end := c.files.listWAL(), fork{c.files.newestTerm(false), anyPosition}
	// The replica has a newer timeline's history from a checked source, and no WAL of it that it could lose.
	if newest := c.files.newestTerm(true); newest > end.timeline && w.forks(newest) != nil {
		return nil
	}
	sample := w.readLastSample(w.history(end), end.at)
	if w.segmentStart(wanted) < w.floor(sample.start) { // it is replaying its own WAL, and does not connect yet
		return nil
	}
	server := remoteServer{c.conninfo, c.runClient}
	primary, err := server.identify(ctx)
	for err != nil && time.Now().Before(c.retryUntil) && pause(ctx, restartPoll) == nil {
		primary, err = server.identify(ctx)
	}
	if err != nil {
		return err
	}
	return w.checkSource(ctx, fork{end.timeline, sample.end()}, primary)
}

// runClient uses the environment of the WAL receiver, so the program can log in whenever that can.
func (c reconnectCheck) runClient(ctx context.Context, program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Dir(c.psql)+"/"+program, args...)
	cmd.Env = append(os.Environ(), "LC_ALL=C")
	return output(cmd)
}
