package vm

import (
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
	"github.com/holdfast-ha/holdfast/tests/vm/machine"
	"github.com/holdfast-ha/holdfast/tests/vm/order"
)

const database = `
[properties]
stonith-action = "off"

[[database]]
id = "db"
params = { pgdata = "/var/lib/postgresql/db" }
`

const initDatabase = `set -e; cd; $0/initdb -k -N --wal-segsize=1 db
printf '%s\n' "listen_addresses='*'" "unix_socket_directories='/tmp'" shared_buffers=8MB jit=off >>db/postgresql.conf
echo 'host all,replication postgres 10.77.0.0/24 trust' >>db/pg_hba.conf`

// newDatabaseImage has Holdfast and Debian's PostgreSQL.
func newDatabaseImage(t *testing.T) *image {
	t.Helper()
	if why := postgres.Missing(); why != "" {
		t.Skip(why)
	}
	i := &image{name: "database", ours: cluster, shell: true, files: slices.Concat(dropIns, []machine.File{
		{Path: "/usr/lib/ocf/resource.d/holdfast/postgres", Link: "/usr/sbin/holdfast-agents"},
		{Path: "/etc/passwd", Text: "root:x:0:0::/root:/bin/sh\npostgres:x:100:100::/var/lib/postgresql:/bin/sh\n"},
		{Path: "/etc/group", Text: "root:x:0:\npostgres:x:100:\n"},
		{Path: "/etc/hosts", Text: "127.0.0.1 localhost\n10.77.0.1 n1\n10.77.0.2 n2\n"},
		{Path: "/usr/share/zoneinfo", Dir: true},
		{Path: "/var/lib/postgresql", Dir: true},
		{Path: "/var/log/postgresql", Dir: true},
	})}
	for _, name := range []string{"postgres", "initdb", "psql", "pg_basebackup", "pg_controldata", "pg_isready",
		"pg_rewind", "../lib/libpqwalreceiver.so", "../lib/plpgsql.so", "../lib/dict_snowball.so"} {
		i.programs = append(i.programs, filepath.Join(postgres.Programs(), name))
	}
	share := strings.Replace(filepath.Dir(postgres.Programs()), "/lib/", "/share/", 1)
	if err := filepath.WalkDir(share, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			i.files = append(i.files, machine.File{Path: path, From: path})
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return i
}

// sql fails if a statement does not return within 20 s, as a commit that no replica confirms.
func (n *node) sql(statement string) (string, error) {
	a, err := n.Do(order.Order{Run: []string{"timeout", "-s", "KILL", "20", postgres.Programs() + "/psql", "-XAtq",
		"-h", "/tmp", "-U", "postgres", "-c", statement}})
	if err == nil && a.Code != 0 {
		err = fmt.Errorf("%s on %s: %s", statement, n.Name, a.Output)
	}
	return strings.TrimSpace(string(a.Output)), err
}

func (n *node) mustSQL(statement string) string {
	n.t.Helper()
	out, err := n.sql(statement)
	if err != nil {
		n.t.Fatal(err)
	}
	return out
}

func (n *node) isPrimary() (bool, error) {
	out, err := n.sql("select pg_is_in_recovery()")
	return out == "f", err
}

// takeSnapshot saves the machine's memory, which includes its files, and returns the function that resumes it.
func (n *node) takeSnapshot() (resume func()) {
	n.t.Helper()
	must := func(err error) {
		if n.t.Helper(); err != nil {
			n.t.Fatal(err)
		}
	}
	monitor := func(line string) { must(n.QMP("human-monitor-command", map[string]string{"command-line": line})) }
	path := filepath.Join(n.t.TempDir(), "snapshot")
	must(exec.Command("qemu-img", "create", "-f", "qcow2", path, "1M").Run())
	monitor("drive_add 0 if=none,cache=unsafe,format=qcow2,file=" + path)
	monitor("savevm before")
	in(n.t, n.Machine, order.Order{Write: "/tmp/after", Mode: 0o600})
	return func() {
		monitor("loadvm before")
		if _, err := n.Do(order.Order{Read: "/tmp/after"}); err == nil {
			n.t.Fatalf("%s was not reverted", n.Name)
		}
	}
}

func formDatabase(t *testing.T, i *image) (primary, replica *node) {
	t.Helper()
	p := newPair(t, layout{image: i, memoryMB: 1024, cards: true, resources: database, started: 2,
		has: (*node).isPrimary, prepare: func(n *node) {
			in(t, n.Machine, order.Order{Run: []string{"chown", "postgres", "/var/lib/postgresql"}})
			if n.Name == "n1" {
				in(t, n.Machine, order.Order{Run: []string{"su", "postgres", "-c", initDatabase, postgres.Programs()}})
			}
		}})
	t.Cleanup(func() {
		for _, n := range p.nodes {
			if log, err := n.Do(order.Order{Read: "/var/log/postgresql/db.log"}); err == nil && t.Failed() {
				t.Logf("PostgreSQL on %s:\n%s", n.Name, log.Output)
			}
		}
	})
	p.form()
	p.until("the database can fail over", func() (bool, error) {
		a, err := p.nodes["n1"].Do(order.Order{Run: []string{"hcs", "database", "status"}})
		return strings.Contains(string(a.Output), "yes, to n2"), fmt.Errorf("%s (%v)", a.Output, err)
	})
	return p.nodes["n1"], p.nodes["n2"]
}

// restartCorosyncd gives the node a new incarnation, as an upgrade does.
func (n *node) restartCorosyncd() {
	n.t.Helper()
	in(n.t, n.Machine, order.Order{Run: []string{"sh", "-c", "kill $0; while [ -e /proc/$0/exe ]; do sleep 0.1; done",
		fmt.Sprint(n.daemons["corosyncd"])}})
	in(n.t, n.Machine, order.Order{Run: []string{"corosyncd"}, Background: true})
}

// snapshotAge exceeds the grace period.
const snapshotAge = 30 * time.Second

func TestSnapshot_AResumedPrimaryLosesNoCommit(t *testing.T) {
	needMachines(t)
	i := newDatabaseImage(t)
	for _, c := range []struct {
		name                  string
		restarts, maintenance bool
	}{{name: "managed"}, {name: "upgraded", restarts: true}, {name: "maintenance", maintenance: true}} {
		t.Run(c.name, func(t *testing.T) {
			primary, replica := formDatabase(t, i)
			primary.mustSQL("create table t (n int); select pg_switch_wal()")
			primary.retryHCS("property", "set", fmt.Sprint("maintenance-mode=", c.maintenance))
			resume := primary.takeSnapshot()
			if c.restarts {
				primary.restartCorosyncd()
			}
			primary.mustSQL("insert into t select 1 from generate_series(1, 100)")
			time.Sleep(snapshotAge)
			receiver := replica.mustSQL("select pid from pg_stat_wal_receiver")
			resume()

			// The old connection would last until wal_sender_timeout. Both fail if the node is already fenced.
			_, _ = primary.sql("select pg_terminate_backend(pid) from pg_stat_replication")
			_, _ = replica.Do(order.Order{Run: []string{"kill", receiver}})
			if _, err := primary.sql("insert into t values (2)"); err == nil {
				t.Error("the resumed primary has acknowledged a commit")
			}
			if c.maintenance {
				replica.retryHCS("stonith", "fence", primary.Name, "--off", "--yes")
				replica.retryHCS("property", "set", "maintenance-mode=false")
			}
			replica.until("the replica is promoted", func() (bool, error) {
				if !replica.Running() {
					t.Fatal("the resumed node has fenced the only copy of the commits")
				}
				return replica.isPrimary()
			})
			replica.mustSQL("insert into t values (3)")
			if got := replica.mustSQL("select n, count(*) from t group by n order by n"); got != "1|100\n3|1" {
				t.Errorf("got the rows %q", got)
			}
		})
	}
}

func (n *node) retryHCS(args ...string) {
	n.t.Helper()
	n.until("hcs "+strings.Join(args, " "), func() (bool, error) {
		a, err := n.Do(order.Order{Run: append([]string{"hcs"}, args...)})
		return err == nil && a.Code == 0, fmt.Errorf("%s (%v)", a.Output, err)
	})
}
