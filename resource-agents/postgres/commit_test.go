package postgres

import (
	"context"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// notes is a cluster that only remembers the attributes of its nodes n1 and n2, by node and name. "properties" is in its configuration.
type notes map[string]string

// noting is held while an action, which does several things at once, reads or writes notes.
var noting sync.Mutex

func (n notes) query(_ context.Context, xpath string) (string, error) {
	noting.Lock()
	defer noting.Unlock()
	if strings.HasSuffix(xpath, "/nodes") {
		return "<nodes>" + n["nodes"] + "</nodes>", nil
	}
	if strings.HasSuffix(xpath, "/configuration") {
		return `<configuration><resources><primitive id="` + testResource + `"/></resources></configuration>`, nil
	}
	if strings.Contains(xpath, "node_state") {
		return n["state"], nil
	}
	return "<crm_config><cluster_property_set>" + n["properties"] + "</cluster_property_set></crm_config>", nil
}
func (n notes) change(context.Context, string, string, *cibxml.Element) error { return nil }
func (n notes) attributes(_ context.Context, name string) ([]attribute, error) {
	noting.Lock()
	defer noting.Unlock()
	return []attribute{{"n1", n["n1 "+name]}, {"n2", n["n2 "+name]}}, nil
}
func (n notes) publish(_ context.Context, node, name, value string, _ bool) error {
	noting.Lock()
	defer noting.Unlock()
	n[node+" "+name] = value
	return nil
}
func (n notes) persist(context.Context, string, string) error { return nil }

func (n notes) members(context.Context) ([]string, bool, error) { return []string{"n1"}, true, nil }

// checkpointer is the pid of that process of the agent's server.
func (x postgreSQL) checkpointer(ctx context.Context) (int, error) {
	out, err := x.sql(ctx, "select pid from pg_stat_activity where backend_type = 'checkpointer'")
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(out)
}

// freeze stops the checkpointer, as a slow disk does, until thaw is called.
func (p *pair) freeze(ctx context.Context, x postgreSQL) (thaw func()) {
	p.t.Helper()
	pid, err := x.checkpointer(ctx)
	if err == nil {
		err = syscall.Kill(pid, syscall.SIGSTOP)
	}
	if err != nil {
		p.t.Fatal(err)
	}
	return func() { _ = syscall.Kill(pid, syscall.SIGCONT) }
}

// The checkpointer makes a new rule count. It was busy when a replica was promoted, and the new primary acknowledged commits that only it had.
func TestPromotion_NoCommitIsAcknowledgedAlone(t *testing.T) {
	p := newPair(t)
	skipIfPromotionAwaitsCheckpointer(t, (&instance{data: p.own}).dir().major())
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.serve(ctx, "", ""); err != nil {
			return err
		}
		thaw := p.freeze(ctx, x)
		defer thaw()
		if err := x.quorum().enforce(ctx, arbitration.Rule{Copies: 2, Members: []string{"n1", "n2"}}); err != nil {
			return err
		}
		if _, err := x.sql(ctx, "select pg_promote(false)", "do $$ begin while pg_is_in_recovery() loop perform pg_sleep(0.01); end loop; end $$"); err != nil {
			return err
		}
		acknowledged := make(chan error, 1)
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		go func() { _, err := x.sql(ctx, "create table public.alone ()"); acknowledged <- err }()
		for {
			select {
			case err := <-acknowledged:
				return fmt.Errorf("a commit that no replica has is acknowledged (%v)", err)
			default:
			}
			if out, err := x.sql(ctx, "select count(*) from pg_stat_activity where wait_event = 'SyncRep'"); err != nil || out == "1" {
				return err
			}
		}
	})
}

// A primary that was alone gets a replica. That one counts only when commits wait for it.
func TestSettled_OnlyWhenCommitsWait(t *testing.T) {
	p := newPair(t)
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		p.start(p.own, "127.0.0.1")
		alone := arbitration.Rule{Copies: 1, Members: []string{"n1"}}
		thaw := p.freeze(ctx, x)
		defer thaw()
		if err := x.quorum().enforce(ctx, alone); err != nil {
			return err
		}
		if ok, err := x.quorum().settled(ctx, alone); ok || err != nil {
			return fmt.Errorf("the rule counts before the server heeds it (%v)", err)
		}
		thaw()
		for {
			if ok, err := x.quorum().settled(ctx, alone); ok || err != nil {
				return err
			}
		}
	})
}

// The others receive from the next primary before they are told to follow it, so that its first commits need not wait for that. They stay locked
// for the old one, and do not stream from a server that is still a primary.
func TestLock_ReceivesFromTheNextPrimary(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB, nodeC)
	c.powerOff(nodeA)
	wantSource := func(want string) {
		t.Helper()
		c.notifyPromotion("pre", nodeB)
		if got := readConninfoValue(c.ask(nodeC, "show primary_conninfo"), "host"); got != want {
			t.Errorf("it receives from %q, want %q", got, want)
		}
		c.must(nodeC, "monitor")
		if m := c.member(nodeC); m.Locked != c.record().Generation || m.Source != "" {
			t.Errorf("it is no longer locked: %+v", m)
		}
	}
	wantSource(nodeB)
	c.ask(nodeB, "select pg_promote()")
	wantSource("")
}

// The primary was lost while somebody loaded many rows. Nobody took over: the replica had been 20 MB behind for a moment, and did not count any more.
func TestPresent_WhileMuchIsWritten(t *testing.T) {
	p := newLone(t)
	p.start(p.own, "''")
	p.run("mkdir", p.other)
	replica := exec.Command(p.programs+"/pg_receivewal", "-D", p.other, "-h", p.sockets(), "-U", "postgres", "--synchronous",
		"--slot", slot("n2"))
	p.ask(p.sockets(), "select pg_create_physical_replication_slot('"+slot("n2")+"')")
	replica.Dir, replica.SysProcAttr, replica.Env = "/", &syscall.SysProcAttr{Credential: p.credentials}, []string{"PGAPPNAME=n2"}
	if err := replica.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = replica.Process.Kill(); _ = replica.Wait() })
	p.within(2*time.Minute, func(ctx context.Context, x postgreSQL) error {
		for {
			if names, err := x.quorum().present(ctx, []string{"n2"}, nil); err != nil {
				return err
			} else if len(names) == 2 {
				break
			}
		}
		if err := replica.Process.Signal(syscall.SIGSTOP); err != nil {
			return err
		}
		defer replica.Process.Kill() // or the server's shutdown waits for it until wal_sender_timeout
		p.run("psql", "-XAtqw", "-h", p.sockets(), "-U", "postgres", "-c", "create table many as select generate_series(1, 400000) as n")
		for counted, want := range map[string]int{"n2": 2, "n3": 1} {
			if names, err := x.quorum().present(ctx, []string{"n2"}, []string{counted}); err != nil ||
				len(names) != want {
				t.Errorf("%s counted before, now %v do (%v)", counted, names, err)
			}
		}
		return nil
	})
}

// The old primary was back after a few minutes, and had to be copied: the new one had kept no log for it.
func TestLead_KeepsTheLogForThoseWhoAreAway(t *testing.T) {
	p := newLone(t)
	p.within(2*time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.serve(ctx, "", ""); err != nil {
			return err
		}
		x.stack = notes{}
		c := configuration{record: arbitration.Record{Generation: 4, Primary: "n2", Term: 1, Rule: arbitration.Rule{Copies: 2, Members: []string{"n1", "n2", "n3"}}}}
		if err := x.election().lead(ctx, c, []arbitration.Member{{Node: "n1", Term: 1},
			{Node: "n2", Dead: true}, {Node: "n3", Dead: true}}); err != nil {
			return err
		}
		if got, err := x.sql(ctx, "select string_agg(slot_name, ' ' order by slot_name) from pg_replication_slots"); got != "holdfast_n2 holdfast_n3" {
			t.Errorf("there are slots for %q (%v)", got, err)
		}
		return nil
	})
}

// Before a switchover the server writes to its disk while clients still work. What is left then is little.
func TestFlush_BeforeASwitchover(t *testing.T) {
	p := newPair(t)
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		p.start(p.own, "127.0.0.1")
		wish := "n1 " + arbitration.FlushAttribute("holdfast-test")
		known := notes{wish: "1"}
		x.stack = known
		written := p.ask("127.0.0.1", "create table new as select generate_series(1, 1000); select pg_current_wal_lsn()")
		x.supervisor().flush(ctx)
		if done := p.ask("127.0.0.1", "select redo_lsn from pg_control_checkpoint()"); lsn(done) < lsn(written) || known[wish] != "" {
			t.Errorf("written up to %s, and not %s; the wish is %q", done, written, known[wish])
		}
		return nil
	})
}

// A replica that has begun to count was not promoted in place of a primary that was lost before the replica's next monitor. A primary whose score was forgotten
// lost its role.
func TestRate_ReplicaMayTakeOverAsSoonAsItCounts(t *testing.T) {
	r := arbitration.Record{Generation: 1, Primary: "n1", Rule: arbitration.Rule{Copies: 2, Members: []string{"n1", "n2"}}}
	for name, c := range map[string]struct {
		properties string
		data       bool
		want       string
	}{
		"it has the data":    {"", true, "800"},
		"it is being copied": {"", false, "-INFINITY"},
		"a pause":            {`<nvpair name="replication-db.paused" value="true"/>`, true, "-500000"},
	} {
		known := notes{"properties": c.properties}
		n2 := arbitration.Member{Node: "n2"}
		if c.data {
			n2.Term = 2
		}
		x := bare(instance{stack: known, node: "n1", rsc: "db"})
		all := []arbitration.Member{{Node: "n1", Primary: true, Term: 2}, n2}
		if err := x.quorum().rate(t.Context(), configuration{record: r}, all, r.Members); err != nil ||
			known["n2 master-db"] != c.want || known["n1 master-db"] != "1000" {
			t.Errorf("%s: %v, %v", name, known, err)
		}
	}
}
