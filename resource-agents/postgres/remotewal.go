package postgres

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// replicationConnection is that of a WAL receiver. The server ignores dbname, but the password file is searched for it.
const replicationConnection = "replication=true dbname=replication"

// sqlConnection runs SQL in a WAL sender, which does not count towards max_connections.
const sqlConnection = "replication=database dbname=postgres"

// remoteServer logs in to another server as a WAL receiver does.
type remoteServer struct {
	conninfo string
	// run runs a client program of PostgreSQL as the server's user.
	run func(ctx context.Context, program string, args ...string) (string, error)
}

func (x programs) remoteServer(node string) remoteServer {
	return remoteServer{x.conninfo(node), func(ctx context.Context, program string, args ...string) (string, error) {
		return x.runClient(ctx, node, program, args...)
	}}
}

// formatConninfo replaces the node's name, under which a connection would confirm commits.
func (s remoteServer) formatConninfo(settings string) string {
	return s.conninfo + " target_session_attrs=any application_name=" + uncountedName + " " + settings
}

// query runs a statement with additional connection settings.
func (s remoteServer) query(ctx context.Context, settings, statement string) (string, error) {
	return s.run(ctx, "psql", "-XAtqw", "-d", s.formatConninfo(settings), "-c", statement)
}

// remoteWAL describes the WAL of another server.
type remoteWAL struct {
	remoteServer
	system             string
	timeline, position uint64
	historyFile        string
}

// identify needs only the privileges of a WAL receiver.
func (s remoteServer) identify(ctx context.Context) (remoteWAL, error) {
	out, err := s.query(ctx, replicationConnection, "IDENTIFY_SYSTEM")
	if err != nil {
		return remoteWAL{}, err
	}
	c := strings.Split(out, "|")
	if len(c) < 3 {
		return remoteWAL{}, fmt.Errorf("unexpected result of IDENTIFY_SYSTEM: %q", out)
	}
	r := remoteWAL{remoteServer: s, system: c[0], position: lsn(c[2])}
	if r.timeline, err = strconv.ParseUint(c[1], 10, 64); err != nil || r.timeline <= 1 {
		return r, err
	}
	out, err = s.query(ctx, replicationConnection, fmt.Sprintf("TIMELINE_HISTORY %d", r.timeline))
	_, out, _ = strings.Cut(out, "|")
	r.historyFile = strings.ReplaceAll(out, `\x0a`, "\n")
	return r, err
}

// identifyNode fails if the node has another database.
func (x timelineFiles) identifyNode(ctx context.Context, node string) (remoteWAL, error) {
	r, err := x.programs().remoteServer(node).identify(ctx)
	if err != nil {
		return r, fmt.Errorf("cannot get the timeline history from %s: %w", node, err)
	}
	if r.system != x.dir().system() {
		return r, x.peers().anotherDatabase(node, r.system)
	}
	return r, nil
}

// history returns the server's timelines with their ends.
func (r remoteWAL) history() []fork {
	return append(parseForks(r.historyFile), fork{r.timeline, r.position})
}

// readRemoteSample returns no records if the server does not have that WAL.
func (w walDirectory) readRemoteSample(ctx context.Context, s remoteServer, timeline, start uint64) (walSample, error) {
	name := w.segmentName(timeline, start)
	out, err := s.query(ctx, sqlConnection, fmt.Sprintf(
		"select encode(pg_read_binary_file('pg_wal/%s', %d, %d, true), 'hex')", name, start%w.segmentSize, sampleSize))
	data, _ := hex.DecodeString(out)
	if err != nil { // replication must not depend on the privilege for that function
		if data, err = w.streamSample(ctx, s, name, start); isSegmentRemoved(err, name) {
			err = nil
		}
	}
	return w.parseSample(start, data), err
}

// isRemovedFrom reports whether a server refuses to stream the WAL that a replica needs next.
func (w walDirectory) isRemovedFrom(ctx context.Context, source remoteWAL, term, position uint64) bool {
	for _, f := range source.history() {
		if f.timeline >= term && f.at > position {
			name := w.segmentName(f.timeline, position)
			_, err := w.streamSample(ctx, source.remoteServer, name, position)
			return isSegmentRemoved(err, name[8:]) // the last segment of a timeline is sent from the next one's file
		}
	}
	return false
}

// streamSample needs only the privileges of a WAL receiver, but transfers the segment from its beginning.
func (w walDirectory) streamSample(ctx context.Context, s remoteServer, name string, start uint64) ([]byte, error) {
	source, err := s.identify(ctx)
	end := min(start+sampleSize, w.floor(start)+w.segmentSize, source.position)
	if err != nil || end <= start {
		return nil, err
	}
	data, err := os.OpenRoot(filepath.Dir(w.path))
	if err != nil {
		return nil, err
	}
	defer data.Close()
	dir := "base/pgsql_tmp/pgsql_tmp_holdfast_" + rand.Text() // backups skip it, and a start deletes leftovers
	defer data.RemoveAll(dir)
	segment, err := createTemporaryFile(data, dir+"/"+name+".partial") // pg_receivewal resumes with that segment
	if err != nil {
		return nil, fmt.Errorf("cannot create a temporary file for %s: %w", name, err)
	}
	defer segment.Close()
	if err := segment.Truncate(int64(w.segmentSize)); err != nil {
		return nil, err
	}
	_, err = s.run(ctx, "pg_receivewal", "-nw", "--no-sync", "-d", s.formatConninfo(""),
		"-D", filepath.Join(data.Name(), dir), "--endpos", formatLSN(end-1))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.NewSectionReader(segment, int64(start%w.segmentSize), int64(end-start)))
}

// isSegmentRemoved reads the output of pg_receivewal, in which the server's part can have any language.
func isSegmentRemoved(err error, name string) bool {
	if err == nil {
		return false
	}
	_, fromServer, _ := strings.Cut(err.Error(), "unexpected termination of replication stream")
	return strings.Contains(fromServer, name)
}

// createTemporaryFile creates a file and its two parent directories for the owner of a data directory.
func createTemporaryFile(data *os.Root, path string) (*os.File, error) {
	info, err := data.Stat(".")
	if err != nil {
		return nil, err
	}
	owner, dir := info.Sys().(*syscall.Stat_t), filepath.Dir(path)
	if err := data.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	f, err := data.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	for _, name := range []string{path, dir, filepath.Dir(dir)} {
		if err := data.Lchown(name, int(owner.Uid), -1); err != nil {
			return nil, errors.Join(err, f.Close())
		}
	}
	return f, nil
}
