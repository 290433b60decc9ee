package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/testport"
	"github.com/holdfast-ha/holdfast/internal/testtier"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// pair are two real servers on two loopback addresses. The one of the agent is stopped. It was the primary, and has a table "ahead" that the
// other one, which was promoted then, never got.
type pair struct {
	t           *testing.T
	port        string
	own, other  string // data directories
	programs    string
	credentials *syscall.Credential
	params      map[string]string // more parameters of the agent
}

const otherNode = "127.0.0.2"

// serverLog is where the agent's server logs when that directory exists.
const serverLog = "/var/log/postgresql/holdfast-test.log"

// newServer makes the database of a server, with further settings. It does not run.
func newServer(t *testing.T, port, settings string, initdb ...string) *pair {
	t.Helper()
	testtier.Full(t)
	found, _ := filepath.Glob(cmp.Or(os.Getenv("HOLDFAST_POSTGRES"), "/usr/lib/postgresql/*/bin"))
	u, err := user.Lookup("postgres")
	if len(found) == 0 || err != nil || os.Getuid() != 0 {
		t.Skip("PostgreSQL and root's rights are needed")
	}
	uid, _ := strconv.Atoi(u.Uid)
	gid, _ := strconv.Atoi(u.Gid)
	dir, err := os.MkdirTemp("", "pg") // short, since it has unix sockets
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir); os.Remove(serverLog) })
	if err := os.Chown(dir, uid, gid); err != nil {
		t.Fatal(err)
	}
	p := &pair{t: t, port: port, own: dir + "/a", other: dir + "/b", programs: found[len(found)-1],
		credentials: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
	t.Cleanup(p.showLogs)
	p.createDatabase(initdb)
	p.run("mkdir", p.archive())
	settings = fmt.Sprintf("archive_mode=on\narchive_command='test ! -e %[1]s/away -a ! -e %[1]s/%%f && cp %%p %[1]s/.%%f && "+
		"mv %[1]s/.%%f %[1]s/%%f'\nrestore_command='cp %[1]s/%%f %%p 2>/dev/null'\n", p.archive()) + settings
	if err := appendFile(p.own+"/postgresql.conf", "unix_socket_directories='"+dir+"'\nshared_buffers=8MB\nfsync=off\n"+settings); err != nil {
		t.Fatal(err)
	}
	return p
}

// archive is the WAL archive of the servers. It refuses to overwrite a file, and everything while it has a file "away".
func (p *pair) archive() string { return filepath.Dir(p.own) + "/archive" }

// showLogs adds the servers' logs to the output of a failed test.
func (p *pair) showLogs() {
	if !p.t.Failed() {
		return
	}
	for _, path := range []string{p.own + ".log", p.other + ".log", serverLog} {
		if log, err := os.ReadFile(path); err == nil {
			p.t.Logf("%s:\n%s", path, log)
		}
	}
}

func newPair(t *testing.T) *pair {
	t.Helper()
	port := strconv.Itoa(testport.Reserve(t))
	p := newServer(t, port, "listen_addresses='127.0.0.1'\nwal_keep_size=0\nmin_wal_size=32MB\n")
	p.run("cp", "-a", p.own, p.other)
	p.start(p.other, otherNode)
	p.ask(otherNode, "create table noted (n int)")
	p.stop(p.other)
	p.run("rm", "-r", p.own)
	p.run("cp", "-a", p.other, p.own)

	p.run("touch", p.other+"/standby.signal")
	p.start(p.other, otherNode)
	p.ask(otherNode, "select pg_promote()")
	p.ask(otherNode, "select pg_create_physical_replication_slot('"+slot("n1")+"', true)")
	p.start(p.own, "127.0.0.1")
	p.ask("127.0.0.1", "create table ahead as select generate_series(1, 10000) as n")
	p.stop(p.own)
	return p
}

func appendFile(path, text string) error {
	f, err := os.OpenFile(path, os.O_APPEND|os.O_WRONLY, 0)
	if err == nil {
		_, err = f.WriteString(text)
		f.Close()
	}
	return err
}

// run runs a program as the servers' user, and returns what it says.
func (p *pair) run(name string, args ...string) string {
	p.t.Helper()
	if at := filepath.Join(p.programs, name); exists(at) {
		name = at
	}
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.SysProcAttr = "/", &syscall.SysProcAttr{Credential: p.credentials}
	out, err := cmd.CombinedOutput()
	if err != nil {
		p.t.Fatalf("%v: %v\n%s", cmd, err, out)
	}
	return strings.TrimSpace(string(out))
}

// start starts a server that no agent looks after.
func (p *pair) start(data, address string) {
	p.t.Helper()
	p.run("mkdir", "-p", data+".sockets")
	p.run("pg_ctl", "-D", data, "-w", "-t", "120", "-l", data+".log", "-o", "-p "+p.port+" -h "+address+" -k "+data+".sockets", "start")
	p.t.Cleanup(func() { p.stop(data) })
}

func (p *pair) stop(data string) {
	if exists(data + "/postmaster.pid") {
		p.run("pg_ctl", "-D", data, "-w", "-t", "120", "-m", "fast", "stop")
	}
}

func (p *pair) ask(address, statement string) string {
	p.t.Helper()
	return p.run("psql", "-XAtqw", "-h", address, "-p", p.port, "-U", "postgres", "-c", statement)
}

// within runs a part of the agent on n1, whose database is "own".
func (p *pair) within(limit time.Duration, run func(context.Context, postgreSQL) error) string {
	p.t.Helper()
	defer func(at time.Time) { began = at }(began)
	began = time.Now() // an agent is a process of its own
	env := map[string]string{"OCF_RESKEY_pgdata": p.own, "OCF_RESKEY_port": p.port, "OCF_RESKEY_bindir": p.programs, "OCF_RESOURCE_INSTANCE": "holdfast-test",
		"OCF_RESKEY_CRM_meta_on_node": "n1", "HA_RSCTMP": filepath.Dir(p.own)}
	for name, value := range p.params {
		env["OCF_RESKEY_"+name] = value
	}
	a := Agent()
	a.Actions = []ocf.Action{{Name: "try", Run: with(func(ctx context.Context, x *instance) error {
		x.varDir = filepath.Dir(p.own)
		return run(ctx, postgreSQL{x})
	})}}
	ctx, cancel := context.WithTimeout(p.t.Context(), limit)
	defer cancel()
	var said strings.Builder
	code := ocf.Main(ctx, a, ocf.Process{Args: []string{"try"}, Stdout: &said, Stderr: &said,
		Env: func(name string) (string, bool) { v, ok := env[name]; return v, ok }})
	p.t.Cleanup(func() { p.stop(p.own) })
	if code != 0 {
		p.t.Fatalf("%d: %s", code, said.String())
	}
	return said.String()
}

// replicates checks that the agent's server is a replica with the other one's table, and without its own.
func (p *pair) replicates() {
	p.t.Helper()
	const tables = "select pg_is_in_recovery(), string_agg(tablename::text, ' ') from pg_tables where schemaname = 'public'"
	if got := p.ask("127.0.0.1", tables); got != "t|noted" {
		p.t.Errorf("the mended server says %s of itself", got)
	}
}

// The database was rewound while the primary went on to write. It needs those writes to be whole, and nobody sent them: it waited for ever.
func TestRepair_RewindsUnderWrites(t *testing.T) {
	p := newPair(t)
	writes := exec.Command(filepath.Join(p.programs, "psql"), "-XAtqw", "-h", otherNode, "-p", p.port, "-U", "postgres", "-c",
		"do $$ begin loop insert into noted values (1); commit; perform pg_sleep(0.002); end loop; end $$")
	if err := writes.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = writes.Process.Kill(); _ = writes.Wait() })
	said := p.within(5*time.Minute, func(ctx context.Context, x postgreSQL) error { return x.repair(ctx, otherNode, "") })
	if strings.Contains(said, "copied") {
		t.Errorf("it was not rewound: %s", said)
	}
	p.replicates()
}

// forget has the primary throw away the log that a replica needs which was away for long.
func (p *pair) forget() {
	p.t.Helper()
	p.ask(otherNode, "select pg_drop_replication_slot('"+slot("n1")+"')")
	for range 4 {
		p.ask(otherNode, "insert into noted values (1)")
		p.ask(otherNode, "select pg_switch_wal()")
		p.ask(otherNode, "checkpoint")
	}
	p.ask(otherNode, "select pg_create_physical_replication_slot('"+slot("n1")+"', true)")
}

// A replica whose log the primary has thrown away would ask for it for ever.
func TestForsaken_OnlyWithoutItsLog(t *testing.T) {
	p := newPair(t)
	p.within(5*time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.repair(ctx, otherNode, ""); err != nil {
			return err
		}
		f, err := x.detach(ctx)
		if err != nil {
			return err
		}
		if x.forsaken(ctx, f, otherNode) {
			t.Error("a replica that can go on is given up")
		}
		p.forget()
		if x.forsaken(ctx, f, otherNode) || !exists(x.restorer().restoreScript()) {
			t.Error("a replica with a restore_command is not sent to the archive")
		}
		p.set("restore_command=''\n")
		if !x.forsaken(ctx, f, otherNode) {
			t.Error("a replica that can never go on is not found")
		}
		return nil
	})
}

// What an interrupted rewind leaves behind is the data of a later time, and no log of that.
func TestRepair_OfWhatLacksItsLog(t *testing.T) {
	defer func(d time.Duration) { idle = d }(idle)
	idle = 3 * time.Second
	p := newPair(t)
	for _, c := range []struct {
		name   string
		gone   bool // the primary has thrown that log away, too
		copied bool
	}{{"the primary has it", false, false}, {"nobody has it", true, true}} {
		said := p.within(5*time.Minute, func(ctx context.Context, x postgreSQL) error {
			p.run("rm", "-r", p.own)
			p.run("pg_basebackup", "-D", p.own, "-h", otherNode, "-p", p.port, "-X", "none", "-c", "fast", "--no-sync", "--no-manifest")
			if c.gone {
				p.forget()
			}
			if err := x.serve(ctx, "", ""); err != errIncomplete {
				return fmt.Errorf("a server without its log is started: %v", err)
			}
			return x.repair(ctx, otherNode, "")
		})
		if strings.Contains(said, "taking a base backup, because") != c.copied {
			t.Errorf("%s: %s", c.name, said)
		}
		p.replicates()
		p.stop(p.own)
	}
}

// A waiting server reads its last WAL pages again at each retry. That is no progress, however often it retries.
func TestRepair_FallsBackDespiteFastRetries(t *testing.T) {
	defer func(d time.Duration) { idle = d }(idle)
	idle = 10 * time.Second
	p := newPair(t)
	p.set("wal_retrieve_retry_interval=20ms\n")
	p.forget()
	said := p.within(4*time.Minute, func(ctx context.Context, x postgreSQL) error {
		return x.repair(ctx, otherNode, "")
	})
	if !strings.Contains(said, "cannot be rewound: "+errIncomplete.Error()) {
		t.Errorf("it did not wait for the removed WAL: %s", said)
	}
	p.replicates()
}

// A server on a slow link waits most of the time too, and must not be taken for one that lacks WAL.
func TestReplaying_CountsTheReadsOfAStreamingServer(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	c.ask(nodeA, "create table streamed as select 1")
	c.awaitAnswer(nodeB, "select count(*) from pg_tables where tablename = 'streamed'", "1")
	c.awaitUnmonitored("the reads of the waiting server count", func() bool {
		return c.call(nodeB, "observe", func(_ context.Context, x *instance) error {
			if read, busy := x.engine.replaying(); busy || read == 0 {
				return errors.New("it is busy, or counts as having read nothing")
			}
			return nil
		}) == nil
	})
}
