package postgres

import (
	"os"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

func (c *testCluster) member(node string) arbitration.Member {
	m, _ := arbitration.ParseMember(node, c.attr(node, arbitration.Property(testResource)))
	return m
}

// shutDown stops the cluster's two servers cleanly.
func (c *testCluster) shutDown() {
	c.t.Helper()
	c.must(nodeA, "demote")
	c.must(nodeA, "stop")
	c.must(nodeB, "stop")
}

func (c *testCluster) putBack(node, backup string) {
	c.t.Helper()
	c.run("sh", "-ec", "rm -r "+c.data(node)+"; cp -a "+backup+" "+c.data(node))
}

// A primary that was put back to a snapshot was promoted, and the replica with the commits was overwritten.
func TestRestoredPrimary_DiscardsNoCommit(t *testing.T) {
	c := newCluster(t, "restore_command=''\n", nodeA, nodeB)
	c.run("pg_basebackup", "-D", c.other, "-h", nodeA, "-p", c.port, "-c", "fast", "--no-sync")
	c.run("rm", c.other+"/backup_label") // as in a snapshot, nothing shows that it is a copy
	c.ask(nodeA, "insert into t values (1)")
	c.shutDown()
	c.putBack(nodeA, c.other)
	c.must(nodeA, "start")
	c.await("the restore is noticed", func() bool { return c.member(nodeA).IsRestored() })
	wantText(t, "monitor", c.must(nodeA, "monitor"), "but had reached")
	if c.notifyPromotion("pre", nodeA); c.score(nodeA) != 0 || c.try(nodeA, "promote") == nil {
		t.Fatalf("it is promoted, or has the score %d", c.score(nodeA))
	}

	// A snapshot of the whole machine takes the watermark back too. The replica then keeps its data.
	if err := os.RemoveAll(c.dir(nodeA) + "/postgres"); err != nil {
		t.Fatal(err)
	}
	c.promote(nodeA)
	c.must(nodeB, "start")
	c.await("the replica keeps its data", func() bool { return c.health(nodeB).Retained })
	wantText(t, "monitor", c.must(nodeB, "monitor"), "commits that the primary has lost")
	c.expect(nodeB, "select count(*) from t", "1")
}

// A restart closed the archive, and the server was promoted with a part of it.
func TestRestore_ReachesTheEndOfTheArchive(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	c.run("pg_basebackup", "-D", c.other, "-h", nodeA, "-p", c.port, "-c", "fast", "--no-sync")
	gap := c.ask(nodeA, "insert into t values (1); select pg_walfile_name(pg_switch_wal() - 1)")
	last := c.ask(nodeA, "insert into t values (2); select pg_walfile_name(pg_switch_wal() - 1)")
	c.await("the WAL is archived", func() bool { return exists(c.archive() + "/" + last) })
	c.shutDown()
	clear(c.properties) // the cluster is new too, so only the archive can tell where the WAL ends
	c.putBack(nodeA, c.other)
	c.run("rm", "-r", c.data(nodeB))
	c.run("mv", c.archive()+"/"+gap, c.other+".gap")
	c.must(nodeA, "start")
	c.await("the gap is reported", func() bool {
		return strings.Contains(c.must(nodeA, "monitor"), "the archive has "+last)
	})
	if c.score(nodeA) != 0 || c.try(nodeA, "promote") == nil {
		t.Fatalf("it is promoted, or has the score %d", c.score(nodeA))
	}
	c.must(nodeA, "stop")
	c.run("mv", c.other+".gap", c.archive()+"/"+gap)
	c.must(nodeA, "start")
	c.await("it may be promoted", func() bool { return c.score(nodeA) != 0 })
	c.promote(nodeA)
	c.expect(nodeA, "select count(*) from t", "2")
}
