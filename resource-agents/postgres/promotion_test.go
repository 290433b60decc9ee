package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// A replica had so much to replay that its promotion was given up. Then it took writes all the same, beside the next primary.
func TestDemote_AfterAPromotionThatWasGivenUp(t *testing.T) {
	p := newLone(t)
	p.within(2*time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.serve(ctx, "", ""); err != nil {
			return err
		}
		x.stack = notes{"properties": `<nvpair name="replication-holdfast-test" value="4 n1 - 2 2 n1,n2 ` +
			x.dir().system() + `"/>`}
		out, err := x.sql(ctx, "select pid from pg_stat_activity where backend_type = 'startup'")
		if err != nil {
			return err
		}
		replays, _ := strconv.Atoi(out)
		if err := syscall.Kill(replays, syscall.SIGSTOP); err != nil { // it has much to do
			return err
		}
		if _, err := x.sql(ctx, "select pg_promote(false)"); err != nil {
			return err
		}
		if err := demote(ctx, x.instance); err != nil {
			return err
		}
		if syscall.Kill(replays, syscall.SIGCONT) == nil {
			t.Error("the process goes on that ends in a primary")
		}
		if f, err := x.facts(ctx); err != nil || f.primary {
			return fmt.Errorf("it is no replica: %+v, %v", f, err)
		}
		return nil
	})
}

// recorder is a cluster that keeps what is recorded of the set.
type recorder struct{ notes }

func (r recorder) change(_ context.Context, _, _ string, in *cibxml.Element) error {
	noting.Lock()
	defer noting.Unlock()
	if in.Get("name") == arbitration.Property("holdfast-test") {
		r.notes["properties"] = in.Compact()
	}
	return nil
}

// The primary was started again while the other servers were being copied, and was lost once more during its promotion. Nobody was promoted any more: it seemed
// to have lost what it was to write.
func TestPromote_AfterALossDuringAPromotion(t *testing.T) {
	p := newLone(t)
	p.within(2*time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.serve(ctx, "", ""); err != nil {
			return err
		}
		x.stack = recorder{notes{"properties": `<nvpair name="replication-holdfast-test" value="4 n1 - 1 2 n1,n2,n3 ` +
			x.dir().system() + `"/>`}}
		for f, err := x.facts(ctx); !f.whole; f, err = x.facts(ctx) { // a lock waits for the end of replay
			if err != nil {
				return err
			}
		}
		out, err := x.sql(ctx, "select pid from pg_stat_activity where backend_type = 'startup'")
		if err != nil {
			return err
		}
		replays, _ := strconv.Atoi(out)
		if err := syscall.Kill(replays, syscall.SIGSTOP); err != nil {
			return err
		}
		began = time.Now().Add(7*time.Second - x.call.Timeout()) // 2 s are left
		if err := promote(ctx, x.instance); err == nil {
			t.Error("it is promoted although nothing goes on")
		}
		if err := errors.Join(x.process().halt(ctx, 0), x.serve(ctx, "", "")); err != nil {
			return err
		}
		began = time.Now()
		if c, err := x.peers().configured(ctx); err != nil || c.record.Generation != 5 ||
			c.record.Term <= x.wal().newestTerm(false) {
			t.Errorf("the lost promotion was not recorded, or has begun: %+v, %v", c.record, err)
		}
		if err := promote(ctx, x.instance); err != nil {
			return err
		}
		if f, err := x.facts(ctx); err != nil || !f.primary {
			return fmt.Errorf("%+v, %v", f, err)
		}
		if _ = monitor(ctx, x.instance); x.dir().claimed() != 0 {
			t.Error("the claim of a primary that writes is still there")
		}
		return nil
	})
}

// A node was lost after it had reserved timelines, and before it was promoted. Its server did not start any more.
func TestReserve_AndThenNoPromotion(t *testing.T) {
	p := newLone(t)
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		for range 2 {
			if err := x.serve(ctx, "", ""); err != nil {
				return err
			}
			if err := x.wal().reserve(2, 3); err != nil {
				return err
			}
			if err := x.process().halt(ctx, time.Minute); err != nil {
				return err
			}
		}
		return nil
	})
}

// An administrator who may have to give up the newest commits wants to know how old the others' are.
func TestDate_OfTheNewestCommit(t *testing.T) {
	p := newLone(t)
	p.start(p.own, "''")
	p.run("psql", "-XAtqw", "-h", p.sockets(), "-U", "postgres", "-c", "create table noted ()")
	p.run("pg_ctl", "-D", p.own, "-w", "-m", "immediate", "stop")
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.serve(ctx, "", ""); err != nil {
			return err
		}
		known := notes{}
		x.stack = known
		x.scores().date(ctx, arbitration.Member{Position: 5}, []arbitration.Member{{Node: "n2", Primary: true}})
		if len(known) != 0 {
			t.Errorf("there is a primary, and it publishes %v", known)
		}
		x.scores().date(ctx, arbitration.Member{Position: 5}, nil)
		if got := known["n1 "+arbitration.CommitAttribute("holdfast-test")]; !strings.HasPrefix(got, "1") && !strings.HasPrefix(got, "2") || !strings.HasSuffix(got, " 5") {
			t.Errorf("%v", known)
		}
		return nil
	})
}

// The cluster had chosen an old primary that was to be rewound, although another replica could take over. That was tried until its time was over, three times.
func TestFetch_EndsWhenNothingComes(t *testing.T) {
	defer func(d time.Duration) { stall = d }(stall)
	stall = 0
	p := newPair(t)
	p.within(3*time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.serve(ctx, "", ""); err != nil {
			return err
		}
		if err := x.fetch(ctx, arbitration.Member{Node: otherNode, Term: 2, Position: 1 << 40}); !errors.Is(err, errApart) {
			t.Errorf("from a server with another history: %v", err)
		}
		known := notes{"n1 master-holdfast-test": "500"}
		x.stack = known
		f, err := x.facts(ctx)
		if err != nil {
			return err
		}
		c := configuration{record: arbitration.Record{Generation: 4, Primary: "n3", Term: 2, Rule: arbitration.Rule{Copies: 2, Members: []string{otherNode, "n1"}}}}
		m := arbitration.Member{Node: "n1", Term: 1, Position: f.position}
		if err := x.scores().rank(ctx, c, m, []arbitration.Member{{Node: otherNode, Term: 2}}); err != nil ||
			known["n1 master-holdfast-test"] != "-INFINITY" {
			t.Errorf("the cluster may choose it: %v, %v", known, err)
		}
		if err := x.repair(ctx, otherNode, ""); err != nil {
			return err
		}
		began = time.Now()
		if err := x.fetch(ctx, arbitration.Member{Node: otherNode, Term: 2, Position: 1 << 40}); err == nil || !x.time(ctx) {
			t.Errorf("there is no time to look for another way: %v", err)
		}
		return nil
	})
}

// The last server of a set may not be promoted, since it may lack commits, until an administrator gives these up.
func TestPromote_AfterTheNewestCommitsWereGivenUp(t *testing.T) {
	p := newLone(t)
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.serve(ctx, "", ""); err != nil {
			return err
		}
		r := arbitration.Record{Generation: 4, Primary: "n2", Term: 1, Rule: arbitration.Rule{Copies: 1, Members: []string{"n2"}}}
		known := func(r arbitration.Record) notes {
			return notes{"properties": `<nvpair name="replication-holdfast-test" value="` + r.Text(x.dir().system()) +
				`"/><nvpair name="replication-holdfast-test.paused" value="true"/>`}
		}
		began = time.Now()
		x.stack = known(r)
		if err := promote(ctx, x.instance); err == nil || !strings.Contains(err.Error(), "may lack commits") {
			t.Errorf("it is promoted: %v", err)
		}
		after := known(r.Without(arbitration.Member{Node: "n1", Term: 1}))
		x.stack = after
		if err := errors.Join(monitor(ctx, x.instance), promote(ctx, x.instance)); err != nil {
			return err
		}
		if f, err := x.facts(ctx); err != nil || !f.primary || after["n1 master-holdfast-test"] != "1000" {
			t.Errorf("%+v, %v, %v", f, after, err)
		}
		return nil
	})
}

// The node was lost between two steps of a start, and its server could not read its settings any more.
func TestPreset_AfterACrash(t *testing.T) {
	p := newLone(t)
	file := p.own + "/postgresql.auto.conf"
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		for range 2 {
			if err := x.serve(ctx, "", ""); err != nil {
				return err
			}
			if err := errors.Join(x.process().halt(ctx, time.Minute), os.Chown(file, 0, 0)); err != nil {
				return err
			}
		}
		return nil
	})
}

// deaf is a cluster whose daemons are started anew.
type deaf struct{ notes }

func (deaf) publish(context.Context, string, string, string, bool) error {
	return errors.New("crmd is not running")
}

// The cluster's daemons were away for a moment. The start of the server counted as failed, and it stayed stopped.
func TestStart_WhileTheDaemonsAreAway(t *testing.T) {
	p := newLone(t)
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		x.stack = deaf{notes{}}
		if err := start(ctx, x.instance); err != nil {
			return err
		}
		c := configuration{record: arbitration.Record{Generation: 4, Primary: "n2", Term: 1, Rule: arbitration.Rule{Copies: 1, Members: []string{"n1"}}}}
		return x.election().lead(ctx, c, []arbitration.Member{{Node: "n1", Term: 1}, {Node: "n2", Dead: true}})
	})
}

// A restore had left the setting behind. PostgreSQL exits if it cannot find the command, so no server was promoted.
func TestPromotion_OutlastsAFailedRecoveryEndCommand(t *testing.T) {
	c := newCluster(t, "recovery_end_command = 'echo ''100%%'' >../ended; /no/such/program'\n", nodeA)
	wantText(t, "the command's output", c.run("cat", c.dir(nodeA)+"/ended"), "100%")
}

// The election waited for the lock of the only replica, so a typo in its configuration kept the primary from returning.
func TestRestartedPrimary_NeedsNoLockOfABrokenReplica(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	c.ask(nodeA, "insert into t values (1)")
	c.configure(nodeB, "wrok_mem=1")
	wantText(t, "monitor", c.must(nodeB, "monitor"), "ignores every reload")
	c.powerOff(nodeA)
	c.powerOn(nodeA)
	c.must(nodeA, "promote")
	c.await("a commit is acknowledged", c.beginCommit())
	c.awaitAnswer(nodeB, "select count(*) from t", "2")
}
