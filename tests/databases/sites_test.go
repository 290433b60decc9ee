package databases

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// The site with most of the nodes burns, and its fence devices with it. One command has the other one go on, and the first one replicates when it is back.
func TestSite_IsGivenUpAndComesBack(t *testing.T) {
	w := machines(t, 3, holdfast.Options{})
	north, south := w.Nodes()[:2], w.Node("n3")
	for _, n := range north {
		w.hcs(south, "node", "attribute", n.Name, "site=north")
	}
	w.hcs(south, "node", "attribute", south.Name, "site=south")
	w.initdb()
	w.create("", "sites=north south")
	_, err := postgres.Ask(w.Ctx, w.vip, "create table before ()")
	w.Must(err)
	w.settles("the other site has the table", func() (bool, error) {
		_, err := postgres.Ask(w.Ctx, south.Addr(0).String(), "table before")
		return err == nil, err
	})

	w.refused(south, "n1 is an active member of the cluster", "node", "give-up", "--site", "north", "--yes")
	for _, n := range north {
		w.Power.Behave(n.Name, power.Behaviour{Fail: "no route to the device"})
		w.Must(n.PowerOff())
	}
	w.settles("the last node has no quorum", func() (bool, error) {
		v, err := holdfast.View(w.Ctx, south)
		return err == nil && len(v.Members) == 1 && !v.Quorum.Quorate, err
	})
	w.refused(south, "known sites: north and south", "node", "give-up", "--site", "west", "--yes")
	w.refused(south, "--yes", "node", "give-up", "--site", "north")
	w.refused(south, "n2", "node", "give-up", "n1", "--yes")

	out := w.hcs(south, "node", "give-up", "--site", "north", "--yes", "--wait="+patience.String())
	t.Logf("\n%s", out)
	if !strings.Contains(out, "n3 is now the primary of db") {
		t.Errorf("the command does not say who the primary is:\n%s", out)
	}
	w.settles("the address for writing takes a commit", func() (bool, error) {
		_, err := postgres.Ask(w.Ctx, w.vip, "create table if not exists after (like before)")
		return err == nil, err
	})

	for _, n := range north {
		w.Power.Behave(n.Name, power.Behaviour{})
		w.Must(n.PowerOn(w.Ctx))
	}
	w.whole(3)
	for _, n := range north {
		if out, err := postgres.Ask(w.Ctx, n.Addr(0).String(), "select pg_is_in_recovery(), count(*) from after"); out != "t|0" {
			t.Errorf("%s is no replica with what was written meanwhile: %s (%v)", n.Name, out, err)
		}
	}
	if v, err := holdfast.View(w.Ctx, south); err != nil || v.Quorum.Expected != 3 {
		t.Errorf("%d votes are expected of three nodes (%v)", v.Quorum.Expected, err)
	}
}

// refused types a command that has to fail, and to say something.
func (w *world) refused(n *lab.Node, want string, args ...string) {
	w.T.Helper()
	r, err := n.Run(w.Ctx, append([]string{"hcs"}, args...)...)
	w.Must(err)
	if r.Code == 0 || !strings.Contains(r.Stderr, want) {
		w.T.Fatalf("hcs %s ends with %d, and should say %q:\n%s%s", strings.Join(args, " "), r.Code, want, r.Stdout, r.Stderr)
	}
}

// Of two sites the one goes on that reaches the third place, although the primary stands at the other one.
func TestSite_AThirdPlaceDecides(t *testing.T) {
	w := machines(t, 2, holdfast.Options{Bare: 1})
	first, arbiter := w.Node("n1"), w.Bare()[0]
	w.Must(arbiter.PowerOn(w.Ctx))
	w.hcs(arbiter, "qdevice", "setup")
	_, err := arbiter.Start(exec.Command("hcs", "qdevice", "serve"))
	w.Must(err)
	w.hcs(first, "qdevice", "certs", "request", "-o", "/tmp/lab.crq")
	w.carry(first, arbiter, "/tmp/lab.crq")
	w.hcs(arbiter, "qdevice", "sign", "lab", "/tmp/lab.crq", "-o", "/tmp/lab.crt")
	w.carry(arbiter, first, "/tmp/lab.crt")
	w.carry(arbiter, first, "/etc/holdfast/qnetd/ca.crt")
	w.hcs(first, "qdevice", "certs", "import", "--ca", "/etc/holdfast/qnetd/ca.crt", "--cert", "/tmp/lab.crt")
	w.hcs(first, "quorum", "device", "add", "timeout=3000", "model", "net", "host="+arbiter.Name, "algorithm=ffsplit")
	for _, n := range w.Nodes() {
		w.settles("the third place votes for "+n.Name, func() (bool, error) {
			v, err := holdfast.View(w.Ctx, n)
			return err == nil && v.Quorum.Device.Cast, err
		})
	}
	w.initdb()
	w.create("")
	writers := w.write()

	old := w.primary()
	other := trial.Others(w.Nodes(), old)[0]
	w.Power.Behave(old.Name, power.Behaviour{KeepOff: true})
	writers.begin()
	w.Must(w.Net.Partition(3, []int{old.ID}, []int{other.ID, arbiter.ID}))
	w.settles("the other site has the primary", func() (bool, error) { return postgres.Primary(w.Ctx, []*lab.Node{other}) != nil, nil })
	writers.goOn("the primary's site is cut off")
	if other.Boot() != 1 {
		t.Errorf("%s was fenced, although it had reached the third place", other.Name)
	}
	w.Must(w.Net.Heal())
	w.Must(old.PowerOn(w.Ctx))
	w.whole(2)
	writers.check()
}

// carry copies a file to another machine.
func (w *world) carry(from, to *lab.Node, path string) {
	w.T.Helper()
	raw, err := from.ReadFile(path)
	w.Must(err)
	w.Must(to.WriteFile(path, raw, 0o644))
}
