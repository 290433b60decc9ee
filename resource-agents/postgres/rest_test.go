package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// What a replica must have to take over from a server that was stopped in order. One that has crashed may have more.
func TestEnd_OnlyOfAServerThatWasStoppedInOrder(t *testing.T) {
	p := newPair(t)
	at := func(data string) (uint64, error) { return bare(instance{data: data}).dir().end() }
	want := p.run("sh", "-c", p.programs+"/pg_controldata "+p.own+" | sed -n 's/^Latest checkpoint location: *//p'")
	if got, err := at(p.own); err != nil || got != lsn(want) || got == 0 {
		t.Errorf("it ends at %X, and not at %s (%v)", got, want, err)
	}
	if got, err := at(p.other); err == nil {
		t.Errorf("a server that runs has ended at %X", got)
	}
}

// A server that had crashed replayed its log for ten minutes. Nobody was promoted meanwhile, since the cluster waited for its start, and then that counted as
// failed.
func TestStart_NobodyWaitsForALongRecovery(t *testing.T) {
	defer func(d time.Duration) { brief = d }(brief)
	brief = 2 * time.Second
	p := newLone(t)
	p.start(p.own, "''")
	p.run("pg_basebackup", "-D", p.other, "-h", p.sockets(), "-c", "fast", "--no-sync", "--no-manifest")
	p.stop(p.own)
	p.run("sh", "-c", "rm -r "+p.own+" && mv "+p.other+" "+p.own) // only a backup is started with its restore_command
	gate := p.own + ".gate"
	p.set("restore_command='until test -e " + gate + "; do sleep 0.1; done; false'\n")
	p.within(2*time.Minute, func(ctx context.Context, x postgreSQL) error {
		const own = "n1 replication-holdfast-test"
		known := notes{"n1 master-holdfast-test": "500",
			"properties": `<nvpair name="replication-holdfast-test" value="4 n1 - 1 2 n1,n2 ` + x.dir().system() +
				`"/>`}
		x.stack = known
		if err := errors.Join(start(ctx, x.instance), monitor(ctx, x.instance)); err != nil {
			return err
		}
		if m, _ := arbitration.ParseMember("n1", known[own]); m.Term != 0 || m.Position == 0 ||
			known["n1 master-holdfast-test"] != "-INFINITY" {
			t.Errorf("the others are told %v", known)
		}
		if err := promote(ctx, x.instance); err == nil {
			t.Error("it is promoted")
		}
		if err := os.WriteFile(gate, nil, 0o644); err != nil {
			return err
		}
		for {
			if err := monitor(ctx, x.instance); !isWorking(err) {
				return err
			}
			if m, _ := arbitration.ParseMember("n1", known[own]); m.IsRestored() { // nothing shows that it is complete
				return nil
			}
			if err := pause(ctx, 50*time.Millisecond); err != nil {
				return err
			}
		}
	})
}

// After a power cut there is the file of a server that runs no more, and its number may be that of another process of the same user.
func TestServe_NumberOfTheLastLifeIsInUse(t *testing.T) {
	p := newPair(t)
	other := exec.Command("sleep", "600")
	other.SysProcAttr = &syscall.SysProcAttr{Credential: p.credentials}
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = other.Process.Kill(); _ = other.Wait() })
	left := fmt.Sprintf("%d\n%s\n1700000000\n%s\n/tmp\n", other.Process.Pid, p.own, p.port)
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		file := x.file("postmaster.pid")
		if err := errors.Join(os.WriteFile(file, []byte(left), 0o600), os.Chown(file, int(p.credentials.Uid), int(p.credentials.Gid))); err != nil {
			return err
		}
		return x.serve(ctx, "", "")
	})
}
