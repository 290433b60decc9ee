package databases

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
)

// manual is docs/backup.md, with the names and paths of the lab.
type manual struct {
	w    *world
	text string
}

var codeBlock = regexp.MustCompile("(?s)```(ini|console)[^\n]*\n(.*?)```")

// blocks returns the code blocks of one kind below a heading.
func (m manual) blocks(heading, kind string) (list []string) {
	m.w.T.Helper()
	_, section, _ := strings.Cut(m.text, "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, block := range codeBlock.FindAllStringSubmatch(section, -1) {
		if block[1] == kind {
			list = append(list, block[2])
		}
	}
	if len(list) == 0 {
		m.w.T.Fatalf("the manual has no %s block below %q", kind, heading)
	}
	return list
}

// follow types the commands below a heading. The pairs are replaced in them, prompts included.
func (m manual) follow(heading string, pairs ...string) {
	m.w.T.Helper()
	for line := range strings.Lines(strings.Join(m.blocks(heading, "console"), "")) {
		node, command, _ := strings.Cut(strings.NewReplacer(pairs...).Replace(line), "# ")
		_, err := m.w.Node(node).Exec(m.w.Ctx, "sh", "-ec", "cd /; "+command)
		m.w.Must(err)
	}
}

// createDebianCluster makes a database as Debian's package does, with its configuration in /etc/postgresql. One of
// the machine that runs the lab is hidden first, in the node's own overlay.
const createDebianCluster = `rm -rf "/etc/postgresql/$1/main" "/var/lib/postgresql/$1/main"
pg_createcluster "$1" main --start-conf=manual -- -k -N --pwfile="$2" >/dev/null
printf %s "$3" >/etc/postgresql/$1/main/conf.d/lab.conf
printf %s "$4" >>/etc/postgresql/$1/main/pg_hba.conf
[ "$5" = n1 ] || find /var/lib/postgresql/$1/main -mindepth 1 -delete`

// Every command of docs/backup.md is typed, on Debian's layout.
func TestPgBackRest_TheManualWorks(t *testing.T) {
	if _, err := exec.LookPath("pgbackrest"); err != nil || postgres.Chosen != "" {
		t.Skip("Debian's PostgreSQL and pgBackRest are needed (apt-get install pgbackrest)")
	}
	const tmpfiles = "install -d -o postgres /run/postgresql" // systemd does that with each boot
	w := machines(t, 3, holdfast.Options{Bare: 1, Before: tmpfiles})
	version := filepath.Base(filepath.Dir(postgres.Programs()))
	page, err := os.ReadFile("../../docs/backup.md")
	w.Must(err)
	m := manual{w, strings.NewReplacer("shop", "db", "/15/", "/"+version+"/", " 15 main", " "+version+" main",
		"/srv/backup", postgres.Repository, "--wait", "--wait="+patience.String()).Replace(string(page))}
	w.pgdata = "/var/lib/postgresql/" + version + "/main"
	w.Must(w.spare().PowerOn(w.Ctx))
	all := slices.Concat(w.Nodes(), w.Bare())
	w.Must(postgres.PrepareProduction(w.Ctx, all))
	files := m.blocks("Set it up", "ini")
	for _, n := range all {
		_, err := n.Exec(w.Ctx, "sh", "-c", tmpfiles)
		w.Must(err)
		_, err = n.Exec(w.Ctx, "sh", "-ec", createDebianCluster, "create", version, postgres.PasswordFile,
			postgres.Settings+postgres.TLSSettings+"unix_socket_directories = '/run/postgresql'\n",
			postgres.ProductionAccess, n.Name)
		w.Must(err)
		w.Must(n.WriteFile("/etc/pgbackrest.conf", []byte(files[0]), 0o644))
		w.Must(n.WriteFile("/etc/postgresql/"+version+"/main/conf.d/archive.conf", []byte(files[1]), 0o644))
	}
	w.create("")
	n1, n2, n3 := w.Node("n1"), w.Node("n2"), w.Node("n3")
	m.follow("Set it up")
	w.sql(n1, "create table orders as select 1 as n")

	// A replica that is copied from the primary would not have this file. One from the backup has.
	marker := w.pgdata + "/in-the-backup"
	_, err = postgres.Shell(w.Ctx, n1, `touch "$1"`, marker)
	w.Must(err)
	m.follow("Make a backup", "n1#", "n2#")
	m.follow("Make a backup")
	_, err = n1.Exec(w.Ctx, "rm", marker)
	w.Must(err)

	w.hcs(n1, "database", "switchover", "db", "n2")
	w.whole(3)
	w.sql(n2, "insert into orders values (2)")
	m.follow("Make a replica from a backup")
	w.whole(3)
	w.awaitOrders(n3, "1,2")
	if _, err := n3.Exec(w.Ctx, "test", "-e", marker); err != nil {
		t.Errorf("the replica was copied from the primary, and not taken from the backup: %v", err)
	}

	// pgBackRest picks a backup that ended in an earlier second than the target.
	target := w.sql(n2, "select clock_timestamp() from pg_sleep(1)")
	w.sql(n2, "delete from orders")
	checkArchive := func(n *lab.Node) {
		_, err := postgres.Shell(w.Ctx, n, "PGHOST=/run/postgresql pgbackrest --stanza=db check")
		w.Must(err)
	}
	checkArchive(n2)
	m.follow("Restore to a point in time", "2026-03-01 10:38:00+00", target)
	w.whole(3)
	w.sql(w.primary(), "insert into orders values (3)")

	// The restored database fails over like any other, and its archive leads from the old backup to its newest commit.
	old := w.primary()
	w.commitLocally(old, "insert into orders values (99)")
	w.Must(cutPower(w, old))
	w.awaitOrders(w.primary(), "1,2,3")
	w.Must(old.PowerOn(w.Ctx))
	w.whole(3)
	w.sql(w.primary(), "insert into orders values (4)")
	checkArchive(w.primary())
	m.follow("Try a restore", "spare#", w.spare().Name+"#")
	w.awaitOrders(w.spare(), "1,2,3,4")

	// The former primary has saved the commit that only it had.
	out, err := postgres.Shell(w.Ctx, old, `cd "$1.diverged"; cp -r timeline-* "$2"; ls`, w.pgdata, postgres.Repository)
	w.Must(err)
	save := strings.TrimSpace(out)
	_, err = postgres.Shell(w.Ctx, w.spare(), `pg_ctlcluster "$1" main stop`, version)
	w.Must(err)
	m.follow("Recover discarded commits", "spare#", w.spare().Name+"#", "timeline-2-from-0-3000148", save,
		"--target-timeline=2", "--target-timeline="+strings.Split(save, "-")[1])
	w.awaitOrders(w.spare(), "1,2,3,99")
}

// commitLocally stops the primary's WAL senders, and commits a statement that no replica receives.
func (w *world) commitLocally(primary *lab.Node, statement string) {
	w.T.Helper()
	senders := w.sql(primary, "select string_agg(pid::text, ' ') from pg_stat_replication")
	_, err := primary.Exec(w.Ctx, "sh", "-ec", "kill -STOP "+senders)
	w.Must(err)
	w.sql(primary, "set synchronous_commit = local; "+statement)
}

func (w *world) awaitOrders(n *lab.Node, want string) {
	w.T.Helper()
	w.settles(n.Name+" has the orders "+want, func() (bool, error) {
		out, err := postgres.Ask(w.Ctx, n.Addr(0).String(), "select string_agg(n::text, ',' order by n) from orders")
		return out == want, fmt.Errorf("it has %q (%v)", out, err)
	})
}
