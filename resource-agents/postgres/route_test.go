package postgres

import (
	"context"
	"maps"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// fakeRoutes has these fallbacks, and each name gives the same error.
func fakeRoutes(fallbacks map[string]string, byName error) *routes {
	r := newRoutes(func(context.Context, string) error { return byName })
	r.listFallbacks = func() map[string]string { return fallbacks }
	return r
}

func TestSelectFallbacks_NeedsOneLinkDownAndOneUp(t *testing.T) {
	members := []api.Member{{ID: 1, Name: "healthy"}, {ID: 2, Name: "silent"}, {ID: 3, Name: "degraded"}}
	links := []api.LinkStatus{
		{Node: 1, Remote: "10.0.0.1", Connected: true}, {Node: 1, Remote: "10.1.0.1", Connected: true},
		{Node: 2, Remote: "10.0.0.2"}, {Node: 2, Remote: "10.1.0.2"},
		{Node: 3, Remote: "10.0.0.3", Priority: 9}, {Node: 3, Remote: "10.1.0.3", Connected: true},
		{Node: 3, Remote: "10.2.0.3", Connected: true, Priority: 1},
		{Node: 4, Remote: "10.0.0.4"}, {Node: 4, Remote: "10.1.0.4", Connected: true},
	}
	if got := selectFallbacks(members, links); !maps.Equal(got, map[string]string{"degraded": "10.2.0.3"}) {
		t.Errorf("got %v", got)
	}
}

func TestFindHost_KeepsANameThatAnswers(t *testing.T) {
	for byName, want := range map[error]string{nil: "n1", syscall.ECONNREFUSED: "n1",
		os.ErrDeadlineExceeded: "10.1.0.1", syscall.EHOSTUNREACH: "10.1.0.1", &net.DNSError{}: "10.1.0.1"} {
		r := fakeRoutes(map[string]string{"n1": "10.1.0.1"}, byName)
		if got, other := r.findHost("n1"), r.findHost("n2"); got != want || other != "n2" {
			t.Errorf("%v: got %s and %s, want %s and n2", byName, got, other, want)
		}
	}
}

func TestReplica_SwitchesOnlyToARouteThatWorks(t *testing.T) {
	const secondLink = "127.0.0.4"
	const sender, host = "select pid from pg_stat_replication", "select conninfo ~ 'hostaddr=" + secondLink +
		"' from pg_stat_wal_receiver where status = 'streaming'"
	c := newMachines(t, "", nodeA, nodeB)
	c.configure(nodeA, "listen_addresses='"+nodeA+","+secondLink+"'")
	c.form()
	c.ask(nodeA, "create role streamer login replication") // it may terminate its own sender
	c.params["replication_user"] = "streamer"
	c.awaitAnswer(nodeA, "select usename from pg_stat_replication where state = 'streaming'", "streamer")
	c.awaitMembers(nodeA, nodeB)
	old, score := c.ask(nodeA, sender), c.score(nodeB)

	c.ask(nodeA, "alter role streamer noreplication")
	c.fallbacks = map[string]string{nodeA: secondLink}
	c.must(nodeB, "monitor")
	wantText(t, "the notes", strings.Join(c.health(nodeB).Notes, "; "), "cannot replicate through "+secondLink)
	c.expect(nodeA, sender, old)

	c.ask(nodeA, "alter role streamer replication")
	c.awaitAnswer(nodeB, host, "t")
	c.awaitMembers(nodeA, nodeB)
	if c.must(nodeB, "monitor"); c.score(nodeB) <= 0 || c.score(nodeB) >= score {
		t.Errorf("the score is %d on the fallback, and was %d before", c.score(nodeB), score)
	}

	c.fallbacks = nil
	c.awaitAnswer(nodeB, host, "f")
	c.await("the score is restored", func() bool { return c.score(nodeB) == score })
}

// A typo in a parameter reached all replicas at once, and commits waited for them.
func TestReplica_SwitchesOnlyToALoginThatWorks(t *testing.T) {
	const sender = "select pid from pg_stat_replication"
	c := newCluster(t, "", nodeA, nodeB)
	old := c.ask(nodeA, sender)
	c.params["replication_user"] = "streamer"
	c.must(nodeB, "monitor")
	wantText(t, "the notes", strings.Join(c.health(nodeB).Notes, "; "), `role "streamer" does not exist`)
	c.await("an alarm", func() bool { return strings.Contains(c.must(nodeA, "monitor"), "rejects replication") })
	c.expect(nodeA, sender, old)
	c.awaitMembers(nodeA, nodeB)

	c.ask(nodeA, "create role streamer login replication")
	c.awaitAnswer(nodeA, "select usename from pg_stat_replication where state = 'streaming'", "streamer")
}

func TestPrimary_ProbesAgainBeforeItGivesUpItsRole(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB, nodeC)
	c.await("both replicas report a stream", func() bool {
		return c.health(nodeB).Stream == arbitration.Streaming && c.health(nodeC).Stream == arbitration.Streaming
	})
	c.must(nodeA, "monitor")
	for _, node := range c.nodes {
		h := c.health(node)
		h.Probes = nil
		for _, peer := range c.nodes {
			p := arbitration.Probe{Node: peer, Generation: c.record().Generation, Result: arbitration.ProbeOK}
			if node == nodeA || peer == nodeA {
				p.Result = arbitration.ProbeNoAnswer
			}
			if peer != node {
				h.Probes = append(h.Probes, p)
			}
		}
		c.attrs[[2]string{node, arbitration.HealthAttribute(testResource)}] = h.Text()
	}
	if c.must(nodeA, "monitor"); c.score(nodeA) <= 0 {
		t.Error("the primary has given up its role on outdated probes")
	}
}
