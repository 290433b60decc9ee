package postgres

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// restart is what hcs database restart does on a node. It returns the agent's answer.
func (c *testCluster) restart(node string) string {
	c.t.Helper()
	name := arbitration.RestartAttribute(testResource)
	_ = c.publish(c.t.Context(), node, name, arbitration.RestartRequested, true)
	c.await("the restart", func() bool { return c.attr(node, name) != arbitration.RestartRequested })
	return c.attr(node, name)
}

func TestSettings_OfAllServers(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	c.alterSystem(nodeB, "work_mem", "7MB")
	const good = `work_mem=9MB max_connections=60 application.note='it''s a \n'`
	c.params["settings"] = good
	c.awaitAnswer(nodeA, "select current_setting('work_mem'), current_setting('application.note')", `9MB|it's a \n`)
	c.expect(nodeB, "show work_mem", "7MB")
	got := c.health(nodeB).Config
	if !slices.Equal(got.Overridden, []string{"work_mem"}) ||
		!slices.Equal(got.PendingRestart, []string{"max_connections"}) {
		t.Errorf("the replica reports %+v", got)
	}

	c.params["settings"] = "work_mem=5MB work_mme=1"
	wantText(t, "monitor", c.must(nodeA, "monitor"), `unrecognized configuration parameter "work_mme"`)
	c.expect(nodeA, "show work_mem", "9MB")

	c.params["settings"] = good
	generation := c.record().Generation
	for _, node := range []string{nodeA, nodeB} { // a lower max_connections has to begin on the primary
		c.awaitAnswer(nodeB, "select pg_last_wal_replay_lsn() >= "+
			quote(c.ask(nodeA, "checkpoint; select pg_current_wal_flush_lsn()")), "t")
		c.ask(nodeB, "checkpoint")
		wantText(t, "restart", c.restart(node), arbitration.RestartDone)
		c.expect(node, "show max_connections", "60")
	}
	if c.awaitMembers(nodeA, nodeB); c.record().Generation != generation ||
		c.health(nodeB).Config.PendingRestart != nil {
		t.Errorf("%+v, %+v", c.record(), c.health(nodeB).Config)
	}

	c.params["settings"] = good + " listen_addresses=''"
	c.restart(nodeB)
	wantText(t, "monitor", c.must(nodeB, "monitor"), "listen_addresses leaves out")
	c.expect(nodeB, "show listen_addresses", nodeB)

	c.params["settings"] = good + " shared_preload_libraries=missing"
	c.restart(nodeB)
	wantText(t, "monitor", c.must(nodeB, "monitor"), `could not access file "missing"`)

	c.run("sh", "-c", "echo host all all nonsense >>"+c.data(nodeB)+"/pg_hba.conf")
	wantText(t, "restart", c.restart(nodeB), "left running: "+c.data(nodeB)+"/pg_hba.conf:")

	c.configure(nodeA, "shared_buffers = many")
	wantText(t, "restart", c.restart(nodeA), `left running: configuration file`)
	c.powerOff(nodeB) // it logs to the same file
	c.powerOff(nodeA)
	wantText(t, "start", c.try(nodeA, "start").Error(), `invalid value for parameter "shared_buffers": "many"`)
}

// The next monitor ended an administrator's write freeze.
func TestReadOnly_OnlyTheAgentsOwnIsReset(t *testing.T) {
	p := newLone(t)
	p.start(p.own, "''")
	p.within(2*time.Minute, func(ctx context.Context, x postgreSQL) error {
		for _, own := range []string{"", "on", "off", "true"} {
			if own != "" {
				p.ask(p.sockets(), "alter system set "+readOnlySetting+" = "+quote(own))
			}
			if err := x.refuseWrites(ctx, true); err != nil {
				return err
			}
			if got := p.run("postgres", "-D", p.own, "-C", readOnlySetting); got != "on" {
				t.Errorf("%q: a full disk makes it %s", own, got)
			}
			if x.retire(ctx); x.dir().readOnlyValue() != own {
				t.Errorf("%q has become %q", own, x.dir().readOnlyValue())
			}
		}
		return nil
	})
}
