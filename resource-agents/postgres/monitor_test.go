package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// All connections were taken. The cluster stopped the server, and all clients lost what they did.
func TestMonitor_NoConnectionIsFree(t *testing.T) {
	p := newLone(t)
	p.set("max_connections=1\nsuperuser_reserved_connections=0\n")
	p.start(p.own, "''")
	client := exec.Command(p.programs+"/psql", "-XAtqw", "-h", p.sockets(), "-U", "postgres", "-c", "select 1", "-c", "select pg_sleep(600)")
	client.Dir, client.SysProcAttr = "/", &syscall.SysProcAttr{Credential: p.credentials}
	out, err := client.StdoutPipe()
	if err == nil {
		err = client.Start()
	}
	if err == nil {
		_, err = out.Read(make([]byte, 1)) // now it is in
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Process.Kill(); _ = client.Wait() })
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		x.stack = notes{}
		if e := (*ocf.Error)(nil); !errors.As(monitor(ctx, x.instance), &e) || e.Code != ocf.DegradedPromoted {
			t.Errorf("%v", e)
		}
		return nil
	})
}

// A node with another database seemed to have the newest commits.
func TestMonitor_AnotherDatabase(t *testing.T) {
	p := newLone(t)
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		known := notes{"properties": `<nvpair name="replication-holdfast-test" value="4 n2 - 7 1 n2 77"/>`, "n2 replication-holdfast-test": "stopped 0 0 0 - - 0"}
		x.stack = known
		if err := start(ctx, x.instance); err != nil {
			return err
		}
		if e := (*ocf.Error)(nil); !errors.As(monitor(ctx, x.instance), &e) || e.Code != ocf.Degraded ||
			known["n1 master-holdfast-test"] != "-INFINITY" {
			t.Errorf("%v, %v", e, known)
		}
		if m, _ := arbitration.ParseMember("n1", known["n1 replication-holdfast-test"]); m.Term != 0 || m.Position != 0 {
			t.Errorf("it is said to have %+v", m)
		}
		return nil
	})
}

// A process of the server was killed for want of memory. The server recovers from that by itself, and was stopped.
func TestMonitor_ServerRecovers(t *testing.T) {
	p := newLone(t)
	gate := p.own + ".gate"
	p.set("restore_command='until test -e " + gate + "; do sleep 0.1; done; false'\n")
	p.run("touch", p.own+"/standby.signal")
	p.run("mkdir", p.sockets())
	p.run("pg_ctl", "-D", p.own, "-W", "-l", p.own+".log", "-o", "-k "+p.sockets(), "start")
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		x.stack = notes{}
		for refusal(ask(ctx, x)) != notNow {
			if err := pause(ctx, 10*time.Millisecond); err != nil {
				return err
			}
		}
		time.AfterFunc(time.Second, func() { _ = os.WriteFile(gate, nil, 0o644) })
		return monitor(ctx, x.instance)
	})
}

// A disk was busy for six seconds, and the cluster stopped the server.
func TestMonitor_AsksASecondTime(t *testing.T) {
	defer func(d time.Duration) { connecting = d }(connecting)
	connecting = 2 * time.Second
	p := newLone(t) // only for its directory
	dir := filepath.Dir(p.own)
	busy, err := net.Listen("unix", dir+"/.s.PGSQL.5432")
	if err == nil {
		err = errors.Join(os.Chmod(dir+"/.s.PGSQL.5432", 0o666), os.WriteFile(p.own+"/postmaster.pid", []byte("1\n\n\n5432\n"+dir+"\n"), 0o644))
	}
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	defer os.Remove(p.own + "/postmaster.pid")
	go func() {
		for n := 0; ; n++ {
			c, err := busy.Accept()
			if err != nil {
				return
			}
			defer c.Close()
			if n > 0 {
				const refused = "SFATAL\x00C" + tooManyClients + "\x00Mfull\x00\x00"
				_, _ = c.Write(append(binary.BigEndian.AppendUint32([]byte("E"), uint32(len(refused)+4)), refused...))
			}
		}
	}()
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		if _, err := x.supervisor().awake(ctx); refusal(err) != tooManyClients {
			t.Errorf("it was asked once: %v", err)
		}
		return nil
	})
}

func ask(ctx context.Context, x postgreSQL) error {
	_, err := x.sql(ctx, "select 1")
	return err
}

// A server had crashed, and one of its processes did not end. The agent that was to end it killed itself and whoever had called it.
func TestHalt_OfWhatACrashedServerLeaves(t *testing.T) {
	p := newLone(t)
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.serve(ctx, "", ""); err != nil {
			return err
		}
		defer p.freeze(ctx, x)()
		first := x.process().postmaster()
		if err := syscall.Kill(first, syscall.SIGKILL); err != nil {
			return err
		}
		for syscall.Kill(first, 0) == nil && ctx.Err() == nil {
			ended(first, 20*time.Millisecond)
		}
		return errors.Join(x.process().halt(ctx, 0), os.Remove(x.file("postmaster.pid")))
	})
}

// A replica was querying the primary when that lost power, and the failover waited for the monitor's timeout.
func TestRemote_EndsWhenThePrimaryLeaves(t *testing.T) {
	p := newLone(t)
	p.start(p.own, "''")
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		x.stack, x.reports = notes{}, map[string]arbitration.Health{p.sockets(): {Primary: true}} // not a member
		_, err := x.programs().remote(ctx, p.sockets(), "dbname=postgres", "select pg_sleep(600)")
		if !errors.Is(err, errNodeLeft) {
			t.Errorf("got %v", err)
		}
		return nil
	})
}
