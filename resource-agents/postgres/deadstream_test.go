package postgres

import (
	"context"
	"io"
	"net"
	"sync"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// startFirewall forwards connections from one address to another. dropFlows silences those that exist at that moment,
// without closing either end.
func startFirewall(t *testing.T, from, to string) (dropFlows func()) {
	listener, err := net.Listen("tcp", from)
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	var flows []context.CancelFunc
	var group sync.WaitGroup
	t.Cleanup(func() { listener.Close(); group.Wait() })
	forward := func(flow context.Context, dst, src net.Conn) {
		context.AfterFunc(t.Context(), func() { src.Close() })
		if _, _ = io.Copy(flowWriter{flow, dst}, src); flow.Err() == nil {
			dst.Close()
		}
	}
	group.Go(func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			server, err := net.Dial("tcp", to)
			if err != nil {
				client.Close()
				continue
			}
			flow, drop := context.WithCancel(t.Context())
			mu.Lock()
			flows = append(flows, drop)
			mu.Unlock()
			group.Go(func() { forward(flow, server, client) })
			group.Go(func() { forward(flow, client, server) })
		}
	})
	return func() {
		mu.Lock()
		defer mu.Unlock()
		for _, drop := range flows {
			drop()
		}
	}
}

type flowWriter struct {
	flow context.Context
	conn net.Conn
}

func (w flowWriter) Write(data []byte) (int, error) {
	if err := w.flow.Err(); err != nil {
		return 0, err
	}
	return w.conn.Write(data)
}

// Commits hung until wal_sender_timeout, although new connections worked.
func TestReplica_ReplacesADeadConnection(t *testing.T) {
	const firewall, sender = "127.0.0.4", "select pid from pg_stat_replication where state = 'streaming'"
	c := newMachines(t, "wal_sender_timeout=0\nwal_receiver_timeout=0\n", nodeA, nodeB)
	dropFlows := startFirewall(t, net.JoinHostPort(firewall, c.port), net.JoinHostPort(nodeA, c.port))
	c.fallbacks, c.params["min_standbys"] = map[string]string{nodeA: firewall}, "1"
	c.form()
	c.ask(nodeA, "create role streamer login replication")
	c.params["replication_user"] = "streamer"
	c.awaitAnswer(nodeA, "select usename from pg_stat_replication where state = 'streaming'", "streamer")

	dropFlows()
	c.ask(nodeA, "set synchronous_commit = local; create table t (n int)")
	c.awaitUnmonitored("the primary reports the stall", func() bool {
		c.must(nodeA, "monitor")
		return c.health(nodeA).Commits == arbitration.CommitsBlocked
	})
	c.awaitUnmonitored("the replica has the table", func() bool {
		c.must(nodeB, "monitor")
		return c.ask(nodeB, "select count(*) from pg_tables where tablename = 't'") == "1"
	})
	c.ask(nodeA, "insert into t values (1)")

	replaced := c.ask(nodeA, sender)
	c.must(nodeB, "monitor") // the primary's report still shows the stall
	c.expect(nodeA, sender, replaced)
}
