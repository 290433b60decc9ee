package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// breakStream terminates the WAL senders of nodeA, and waits for a new one without running any action.
func (c *testCluster) breakStream() {
	c.t.Helper()
	const sender = "select pid from pg_stat_replication where state = 'streaming'"
	old := c.ask(nodeA, sender)
	c.ask(nodeA, "select pg_terminate_backend(pid) from pg_stat_replication")
	c.awaitUnmonitored("the replica reconnects", func() bool {
		pid := c.ask(nodeA, sender)
		return pid != "" && pid != old
	})
}

// stallReconnect breaks the stream of nodeB, whose check then waits for the stopped postmaster of nodeA.
func (c *testCluster) stallReconnect() {
	c.t.Helper()
	c.signalPrimary(syscall.SIGSTOP)
	c.run("sh", "-c", "kill "+c.ask(nodeB, "select pid from pg_stat_wal_receiver"))
	c.awaitUnmonitored("the check waits for the primary", func() (isBlocked bool) {
		_ = c.call(nodeB, "state", func(_ context.Context, x *instance) error {
			isBlocked = x.programs().reconnectState() == reconnectBlocked
			return nil
		})
		return isBlocked
	})
}

func (c *testCluster) signalPrimary(signal syscall.Signal) {
	c.t.Helper()
	if err := c.call(nodeA, "signal", func(_ context.Context, x *instance) error {
		return syscall.Kill(x.process().postmaster(), signal)
	}); err != nil {
		c.t.Fatal(err)
	}
}

func TestReconnect_NeedsNoAgentAndNoPrivilege(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	for _, writes := range []string{"insert into t values (1)", "select pg_switch_wal()",
		"select pg_logical_emit_message(false, 'spans segments', repeat('x', 3000000))"} {
		c.ask(nodeA, writes)
		c.breakStream()
	}

	c.ask(nodeA, "create role streamer login replication")
	c.params["replication_user"], c.params["conninfo"] = "streamer", `password='a\'b\\c'`
	c.awaitAnswer(nodeA, "select usename from pg_stat_replication where state = 'streaming'", "streamer")
	c.breakStream()
	for _, writes := range []string{"select pg_switch_wal()", "insert into t values (2)"} {
		c.ask(nodeA, writes)
		c.breakStream()
	}
	if log := c.readLog(nodeB); strings.Contains(log, "cannot reconnect") {
		t.Errorf("a check has failed:\n%s", log)
	}
	wantText(t, "the primary's log", c.readLog(nodeA), "permission denied for function pg_read_binary_file")
}

func TestReconnect_DoesNotHoldUpAFailover(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	c.params["conninfo"] = "connect_timeout=0"
	c.awaitAnswer(nodeB, "select conninfo like '%connect_timeout=0%' from pg_stat_wal_receiver", "t")
	c.stallReconnect()
	c.online = []string{nodeB}
	c.notifyPromotion("pre", nodeB)
	c.awaitUnmonitored("the check is cancelled", func() bool {
		return strings.Contains(c.readLog(nodeB), "primary_conninfo has changed")
	})
}

func TestReconnect_DuringAMonitorKeepsTheReplicaSynchronous(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	c.awaitMembers(nodeA, nodeB)
	c.must(nodeB, "monitor")
	c.ask(nodeA, "insert into t values (1)")
	c.stallReconnect()
	c.must(nodeB, "monitor")
	if stream := c.health(nodeB).Stream; stream != arbitration.Connecting {
		t.Errorf("the first report after the lost connection says %q", stream)
	}

	c.signalPrimary(syscall.SIGCONT)
	c.ask(nodeA, "insert into t values (2)")
	c.awaitUnmonitored("the replica streams", func() bool {
		return c.ask(nodeA, "select state from pg_stat_replication") == "streaming"
	})
	c.must(nodeA, "monitor")
	if members := c.record().Members; !slices.Contains(members, nodeB) {
		t.Errorf("the synchronous quorum is %v", members)
	}
}

func TestReconnect_WaitsForTheRestartOfAPrimaryOnlyOnce(t *testing.T) {
	for _, state := range []reconnectState{reconnectAllowed, reconnectBlocked} {
		t.Chdir(t.TempDir())
		for name, text := range map[string]string{
			"postgresql.auto.conf": "primary_conninfo = 'service=" + serviceName + "'\n",
			"service":              serviceHeader + string(state) + "\n",
			"psql":                 "#!/bin/sh\n[ -e up ] || { : >up; exit 2; }\necho '7|1|0/100|'\n",
		} {
			if err := os.WriteFile(name, []byte(text), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		check := reconnectCheck{files: timelineFiles{&instance{data: "."}}, psql: "./psql",
			conninfo: dataDir{&instance{data: "."}}.readPrimaryConninfo()}
		err := check.run(t.Context(), "service", "000000010000000000000001")
		if (err == nil) != (state == reconnectAllowed) {
			t.Errorf("after the state %q: got %v", state, err)
		}
	}
}

func TestReconnect_ContinuesWithANewRouteToTheSameNode(t *testing.T) {
	for next, isAllowed := range map[string]bool{"host=n1 hostaddr=10.1.0.1": true, "host=n2": false} {
		t.Chdir(t.TempDir())
		for name, text := range map[string]string{
			"postgresql.auto.conf": "primary_conninfo = '" + next + "'\n",
			"psql":                 "#!/bin/sh\necho '7|1|0/100|'\n",
		} {
			if err := os.WriteFile(name, []byte(text), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		check := reconnectCheck{files: timelineFiles{&instance{data: "."}}, psql: "./psql", conninfo: "host=n1"}
		if err := check.compareUntilReconfigured(t.Context(), "000000010000000000000001"); (err == nil) != isAllowed {
			t.Errorf("%s: got %v", next, err)
		}
	}
}

func TestReadPrimaryConninfo(t *testing.T) {
	t.Chdir(t.TempDir())
	for text, want := range map[string]string{
		"# primary_conninfo = 'host=a'\n":                       "",
		"primary_conninfo = 'host=a'\nprimary_conninfo = ''\n":  "",
		" primary_conninfo='host=a' # it's edited\r\nb = 'c'\n": "host=a",
		`primary_conninfo = 'password=''a\\''b'''`:              `password='a\'b'`,
	} {
		if err := os.WriteFile("postgresql.auto.conf", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := (dataDir{&instance{data: "."}}).readPrimaryConninfo(); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

// A comparison that failed counted as a match.
func TestCompareWAL_FailsUnlessTheServerHasAnswered(t *testing.T) {
	p := newServer(t, "5432", "", "--wal-segsize=1")
	w, history := timelineFiles{&instance{data: p.own}}.listWAL(), []fork{{1, anyPosition}}
	name := w.segmentName(1, w.readLastSample(history, anyPosition).start)
	const terminated = "pg_receivewal: error: unexpected termination of replication stream: "
	for failure, isMatch := range map[string]bool{
		terminated + "FEHLER: das angeforderte WAL-Segment " + name + " wurde schon entfernt": true,
		terminated + "server closed the connection unexpectedly":                              false,
		`could not write 8192 bytes to WAL file "` + name + `": No space left on device`:      false,
	} {
		server := remoteServer{run: func(_ context.Context, _ string, args ...string) (string, error) {
			if slices.Contains(args, "IDENTIFY_SYSTEM") {
				return "7|1|1/0|", nil
			}
			return "", errors.New(failure)
		}}
		if err := w.compareWAL(t.Context(), history, history, server); (err == nil) != isMatch {
			t.Errorf("%s: got %v", failure, err)
		}
	}
	if left, _ := os.ReadDir(p.own + "/base/pgsql_tmp"); len(left) > 0 {
		t.Errorf("temporary files are left: %v", left)
	}
}

func TestReconnect_IsReportedAsUncheckedAfterAStartByHand(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	isReported := func() bool {
		h := c.health(nodeB)
		return h.Stream == arbitration.Streaming && strings.Contains(fmt.Sprint(h.Notes), "without checking")
	}
	if c.must(nodeB, "monitor"); isReported() {
		t.Errorf("after a start by the agent: %q", c.health(nodeB).Notes)
	}
	c.stop(c.data(nodeB))
	c.startOnAddress(nodeB)
	c.await("it streams, with a note", isReported)

	c.restart(nodeB)
	c.awaitAnswer(nodeB, "select current_setting('primary_conninfo') ~ 'service="+serviceName+"' "+
		"from pg_stat_wal_receiver where status = 'streaming'", "t")
	if c.must(nodeB, "monitor"); isReported() {
		t.Errorf("after hcs database restart: %q", c.health(nodeB).Notes)
	}
}

func TestPromotion_OfTheSameNodeKeepsAReplicaThatReportedTheOutage(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	c.awaitMembers(nodeA, nodeB)
	crash := func(ctx context.Context, x *instance) error { return x.process().halt(ctx, 0) }
	if err := c.call(nodeA, "kill", crash); err != nil {
		t.Fatal(err)
	}
	c.awaitUnmonitored("the replica reports the outage", func() bool {
		return strings.Contains(c.must(nodeB, "monitor"), "does not stream from "+nodeA)
	})
	c.must(nodeA, "stop")
	c.must(nodeA, "start")
	c.promote(nodeA)
	c.ask(nodeA, "insert into t values (1)")

	c.awaitUnmonitored("the replica is synchronous before its own next monitor", func() bool {
		c.must(nodeA, "monitor")
		return slices.Contains(c.record().Members, nodeB)
	})
}
