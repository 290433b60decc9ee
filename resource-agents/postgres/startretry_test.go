package postgres

import (
	"context"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// isRetryable reports whether crmd would be asked to repeat a start that has failed with this error.
func isRetryable(t *testing.T, err error) bool {
	t.Helper()
	if err == nil {
		t.Fatal("the start succeeded")
	}
	t.Log(err)
	fail := func(context.Context, *ocf.Call) error { return err }
	var stderr strings.Builder
	ocf.Main(t.Context(), &ocf.Agent{Actions: []ocf.Action{{Name: "start", Run: fail}}},
		ocf.Process{Args: []string{"start"}, Stderr: &stderr, Env: func(string) (string, bool) { return "", false }})
	return strings.Contains(stderr.String(), "ocf-retryable\n")
}

func TestStart_IsRetryableUnlessTheDataIsDamaged(t *testing.T) {
	newMachines(t, "", nodeA).checkFailedStarts()
}

func TestStart_ReadsAJSONLog(t *testing.T) {
	c := newMachines(t, "", nodeA)
	if c.readMajorVersion() >= 15 {
		c.configure(nodeA, "log_destination = jsonlog")
	}
	c.checkFailedStarts()
}

func (c *testCluster) checkFailedStarts() {
	check := func(fault string, want bool) {
		c.t.Helper()
		if got := isRetryable(c.t, c.try(nodeA, "start")); got != want {
			c.t.Errorf("%s: retryable is %t, want %t", fault, got, want)
		}
	}
	c.configure(nodeA, "shared_preload_libraries = 'missing'")
	check("a missing library", true)
	c.configure(nodeA, "shared_preload_libraries = ''")
	c.run("mv", c.data(nodeA)+"/pg_wal", c.dir(nodeA))
	check("missing WAL", false)
	c.configure(nodeA, "logging_collector = on\nlog_filename = 'all.log'")
	check("missing WAL, with the logging collector", false)
	c.run("mv", c.dir(nodeA)+"/pg_wal", c.data(nodeA))
	c.run("cp", c.data(nodeA)+"/pg_hba.conf", c.dir(nodeA))
	c.run("sed", "-i", "1i misspelt", c.data(nodeA)+"/pg_hba.conf")
	check("an error in pg_hba.conf, which only the logging collector gets", true)
	c.run("mv", c.dir(nodeA)+"/pg_hba.conf", c.data(nodeA))
	c.configure(nodeA, "unix_socket_directories = '/nonexistent'")
	check("no socket, with the logging collector", true)
	c.run("dd", "if=/dev/zero", "of="+c.data(nodeA)+"/global/pg_control", "bs=8", "seek=3", "count=1", "conv=notrunc")
	check("a wrong checksum in pg_control", false)
}

// A replica whose disk had hung during its start stayed down until a cleanup.
func TestStart_IsRetryableAfterItsTimeout(t *testing.T) {
	c := newMachines(t, "", nodeA)
	err := c.call(nodeA, "start", func(ctx context.Context, x *instance) error {
		ctx, cancel := context.WithTimeout(ctx, 0)
		defer cancel()
		return x.lifecycle().classifyFailure(start(ctx, x))
	})
	if !isRetryable(t, err) {
		t.Error("the start is not retried")
	}
}

func TestStart_WithoutProgramsIsRetryableOnlyWithADatabase(t *testing.T) {
	data := t.TempDir()
	for _, want := range []bool{false, true} {
		code, said := call(t, "start", map[string]string{"OCF_RESKEY_pgdata": data, "OCF_RESKEY_bindir": t.TempDir()})
		if code != int(ocf.ErrInstalled) || strings.Contains(said, "ocf-retryable\n") != want {
			t.Errorf("with a database: %t; exit code %d: %s", want, code, said)
		}
		if err := os.WriteFile(data+"/PG_VERSION", []byte("15\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestMonitor_StartsADatabaseThatWasMountedLate(t *testing.T) {
	c := newMachines(t, "", nodeA)
	version := c.data(nodeA) + "/PG_VERSION"
	c.run("mv", version, version+".away")
	c.must(nodeA, "start")
	c.run("cp", "-p", version+".away", version)
	if c.must(nodeA, "monitor"); exists(c.data(nodeA) + "/postmaster.pid") {
		t.Fatal("started a server on files that may be half restored")
	}
	err := c.call(nodeA, "monitor", func(ctx context.Context, x *instance) error {
		m := x.resyncer().mending()
		m.Device++ // as after a mount
		return m.state(ctx, x)
	})
	if err != nil {
		t.Fatal(err)
	}
	c.expect(nodeA, "select pg_is_in_recovery()", "t")
}

func TestMonitor_StartsADatabaseThatWasMovedBack(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	if birthTime(c.data(nodeB)) == 0 {
		t.Skip("the file system has no birth times")
	}
	c.ask(nodeA, "insert into t values (1)")
	c.powerOff(nodeA)
	c.must(nodeB, "stop")
	c.run("mv", c.data(nodeB), c.data(nodeB)+".old")
	c.must(nodeB, "start")
	c.run("mv", "-T", c.data(nodeB)+".old", c.data(nodeB))
	c.must(nodeB, "monitor")
	c.promote(nodeB)
	c.expect(nodeB, "select count(*) from t", "1")
}

func TestMonitor_OverwritesNoFilesThatWereRestoredDuringTheWait(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	c.must(nodeB, "stop")
	c.run("mv", c.data(nodeB), c.data(nodeB)+".old")
	c.must(nodeB, "start")
	c.run("cp", "-aT", c.data(nodeB)+".old", c.data(nodeB))
	c.notifyPromotion("post", nodeA)
	wantText(t, "the monitor", c.must(nodeB, "monitor"), "crm_resource --restart")
	c.run("diff", "-r", c.data(nodeB)+".old", c.data(nodeB))

	c.must(nodeB, "stop")
	c.must(nodeB, "start")
	c.awaitMembers(nodeA, nodeB)
}

func TestRunningServer_OutlivesItsUserAndPrograms(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	c.ask(nodeA, "create role holdfast_unknown superuser login")
	c.params["user"] = "holdfast_unknown"
	c.must(nodeA, "monitor")
	delete(c.params, "user")

	env := map[string]string{"OCF_RESKEY_pgdata": t.TempDir(), "OCF_RESKEY_bindir": t.TempDir()}
	if _, said := call(t, "promote", env); !strings.Contains(said, "has to be a clone") {
		t.Errorf("a promotion needs the programs: %s", said)
	}
	err := c.call(nodeA, "demote", func(_ context.Context, x *instance) error {
		_, err := x.programs().program("missing")
		return x.lifecycle().classifyFailure(err)
	})
	if e, ok := err.(*ocf.Error); !ok || e.Code != ocf.ErrGeneric {
		t.Errorf("a demotion without programs gives %#v, want a soft error", err)
	}
}

// The server started on its other addresses, and stayed unreachable after the port was free.
func TestStart_IsRetryableWhileThePortIsTaken(t *testing.T) {
	c := newMachines(t, "", nodeB, nodeA)
	c.configure(nodeA, "listen_addresses = '"+nodeA+", "+nodeB+"'")
	other, err := net.Listen("tcp", net.JoinHostPort(nodeB, c.port))
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	if !isRetryable(t, c.try(nodeA, "start")) {
		t.Error("the start is not retried")
	}
	other.Close()
	c.must(nodeA, "start")
	c.expect(nodeB, "select 1", "1")
}
