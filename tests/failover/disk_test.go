package failover

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// stateSize is the room for the daemons' files on each node of a cluster that is to run out of it.
const stateSize = 8 << 20

func TestDiskFull_TheClusterKeepsServingAndLosesNothing(t *testing.T) {
	w := startWith(t, holdfast.Options{Options: lab.Options{Nodes: 3, StateSize: stateSize}}, 1)
	property := func(value string) (string, error) {
		in := `<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="cib-bootstrap-options-stonith-timeout" name="stonith-timeout" value="` +
			value + `"/></cluster_property_set></crm_config>`
		out, err := holdfast.CIB(w.Ctx, w.Node("n1"), api.CIBRequest{Op: "modify", Section: "crm_config", Input: in, AllowCreate: true})
		return out.Version, err
	}
	if _, err := property("61s"); err != nil {
		t.Fatal(err)
	}
	for _, n := range w.Nodes() {
		w.fill(n)
	}
	var failure error
	w.Until("a change is refused because the disks are full", func(context.Context) (bool, error) {
		for i := range 50 {
			if _, failure = property(fmt.Sprintf("%ds", 100+i)); failure != nil {
				return true, nil
			}
		}
		return false, nil
	})
	t.Log(failure)
	committed := w.option("stonith-timeout")
	victim := w.WaitRunning("j1")
	w.lose(victim)
	w.Until("j1 fails over although nothing can be written", func(ctx context.Context) (bool, error) {
		at := w.Running(ctx)["j1"]
		return at != "" && at != victim.Name, fmt.Errorf("j1 is on %q", at)
	})
	for _, n := range trial.Others(w.Nodes(), victim) {
		if _, err := n.Exec(w.Ctx, "sh", "-c", "rm -f /var/lib/holdfast/ballast*"); err != nil {
			t.Fatal(err)
		}
	}
	if got := w.option("stonith-timeout"); got != committed {
		t.Errorf("the committed %q became %q", committed, got)
	}
	w.Until("changes are accepted again", func(context.Context) (bool, error) {
		_, err := property("62s")
		return err == nil, err
	})
	w.Once()
}

// The node on which the commands are typed cannot store any change.
func TestDiskFull_CommandsThatAreTypedThereWork(t *testing.T) {
	w := startWith(t, holdfast.Options{Options: lab.Options{Nodes: 3, StateSize: stateSize}}, 1)
	s, err := holdfast.Status(w.Ctx, w.Node("n1"))
	w.Must(err)
	dc := w.Node(s.DC)
	full := trial.Others(w.Nodes(), dc)[0]
	w.fill(full)
	// This change does not fit into the free pages of the raft log's file.
	w.Modify("crm_config", `<crm_config><cluster_property_set id="large"><nvpair id="large-x" name="x" value="`+strings.Repeat("x", 256<<10)+`"/></cluster_property_set></crm_config>`)
	_, err = holdfast.CIB(w.Ctx, dc, api.CIBRequest{Op: "delete", XPath: "//*[@id='large']"})
	w.Must(err)
	to := trial.Others(w.Nodes(), w.WaitRunning("j1"))[0]
	if out, err := full.Exec(w.Ctx, "hcs", "resource", "move", "j1", to.Name, "--wait=120"); err != nil || !strings.Contains(out, "Moved j1") {
		t.Errorf("%s%v", out, err)
	}
	if at := w.Running(w.Ctx)["j1"]; at != to.Name {
		t.Errorf("j1 runs on %q", at)
	}
	// A node whose copy lags behind would see nothing to undo.
	for _, c := range []struct{ do, undo, trace string }{
		{"hcs node standby " + to.Name, "hcs node unstandby " + to.Name, `name="standby"`},
		{"crm_resource --ban -r j1 -N " + to.Name, "crm_resource --clear -r j1", "cli-ban-j1"},
		{"crm_attribute -n mark -v 1", "crm_attribute -n mark -D", `name="mark"`},
	} {
		_, err := dc.Exec(w.Ctx, "sh", "-c", c.do)
		w.Must(err)
		w.Until(full.Name+" shows "+c.trace, func(ctx context.Context) (bool, error) {
			out, err := full.Exec(ctx, "cibadmin", "-Q", "-o", "configuration")
			return strings.Contains(out, c.trace), err
		})
		_, err = full.Exec(w.Ctx, "sh", "-c", c.undo)
		w.Must(err)
		if out, err := dc.Exec(w.Ctx, "cibadmin", "-Q", "-o", "configuration"); err != nil || strings.Contains(out, c.trace) {
			t.Errorf("%s has done nothing: %v", c.undo, err)
		}
	}
	_, err = dc.Exec(w.Ctx, "crm_attribute", "-n", "last", "-v", "1")
	w.Must(err)
	w.Until(full.Name+" follows the raft log without its disk", func(ctx context.Context) (bool, error) {
		own, err := holdfast.CIB(ctx, full, api.CIBRequest{Op: "query", Section: "crm_config", Local: true})
		return strings.Contains(own.XML, `name="last"`), err
	})
	w.Until(full.Name+" reports its disk", func(ctx context.Context) (bool, error) {
		out, _ := full.Exec(ctx, "hcs", "status")
		return strings.Contains(out, "cannot store the configuration"), nil
	})
}

// fill leaves no room on a node's disk.
func (w *world) fill(n *lab.Node) {
	w.T.Helper()
	_, err := n.Exec(w.Ctx, "sh", "-c", "dd if=/dev/zero of=/var/lib/holdfast/ballast bs=4k 2>/dev/null; dd if=/dev/zero of=/var/lib/holdfast/ballast2 bs=1 count=8k 2>/dev/null; true")
	w.Must(err)
}

// option is a cluster option as the surviving nodes have it.
func (w *world) option(name string) string {
	w.T.Helper()
	for _, n := range w.Nodes() {
		if !n.Powered() {
			continue
		}
		out, err := holdfast.CIB(w.Ctx, n, api.CIBRequest{Op: "query", XPath: "//nvpair[@name='" + name + "']", Local: true})
		if err != nil {
			continue
		}
		_, rest, _ := strings.Cut(out.XML, `value="`)
		value, _, _ := strings.Cut(rest, `"`)
		return value
	}
	return ""
}
