package upgrade

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// world is a cluster that an administrator made with a baseline version.
type world struct{ *trial.Trial }

var joins = regexp.MustCompile(`--token (\S+) --ca-hash (\S+)`)

// machines are on, and members of nothing yet.
func machines(t *testing.T, nodes, bare int, software *lab.Layer) *world {
	t.Helper()
	all := lab.Start(t, lab.Options{Nodes: nodes + bare, Links: 2, Software: software,
		Command: []string{"sh", "-c", holdfast.BareBoot}})
	w := &world{&trial.Trial{Cluster: holdfast.Of(all, nodes), T: t, Ctx: t.Context()}}
	w.Must(all.PowerOnAll(w.Ctx))
	return w
}

// form makes a cluster as the README does: init on one machine, join on the others.
func form(t *testing.T, baseline string, nodes int) *world {
	t.Helper()
	return formWithBare(t, baseline, nodes, 0)
}

// formWithBare also starts machines that do not join.
func formWithBare(t *testing.T, baseline string, nodes, bare int) *world {
	t.Helper()
	software, err := holdfast.Versions(baseline, map[string]string{baseline: baselineDir(baseline)})
	if err != nil {
		t.Fatal(err)
	}
	w := machines(t, nodes, bare, software)
	n1 := w.Node("n1")
	said := w.sh(n1, fmt.Sprintf("hcs cluster init shop n1=%s,%s", n1.Addr(0), n1.Addr(1)))
	for _, n := range w.Nodes()[1:] {
		key := joins.FindStringSubmatch(said)
		w.sh(n, fmt.Sprintf("hcs cluster join %s --link %s --link %s --token %s --ca-hash %s", n1.Addr(0), n.Addr(0), n.Addr(1), key[1], key[2]))
		said = w.sh(n1, "hcs cluster token")
	}
	w.Must(w.WaitMembers(w.Ctx, w.Nodes(), w.Nodes()))
	w.Idle()
	return w
}

// sh runs a script on a node; the test ends if one of its commands fails.
func (w *world) sh(n *lab.Node, script string) string {
	w.T.Helper()
	r, err := n.Run(w.Ctx, "sh", "-ec", script)
	w.Must(err)
	if r.Code != 0 {
		w.T.Fatalf("%s: %s\nexit status %d\n%s%s", n.Name, script, r.Code, r.Stdout, r.Stderr)
	}
	return r.Stdout
}

// service makes the power switch, a web server on a floating address, and witnesses that tell if anything runs twice.
func (w *world) service() {
	w.T.Helper()
	address := w.Net.Float(0)
	w.sh(w.Node("n1"), fmt.Sprintf(`
		hcs stonith create power fence_lab pcmk_host_list="%[1]s"
		hcs resource create vip ocf:holdfast:vip ip=%[2]s/24 --group web
		hcs resource create site ocf:holdfast:script command="holdfast-hello %[2]s:80" --group web
		hcs resource create j1 ocf:lab:journal op monitor interval=2s
		hcs resource create j2 ocf:lab:journal op monitor interval=2s
		hcs resource create all ocf:lab:journal clone
		hcs resource defaults update resource-stickiness=10`, strings.Join(w.Names(), " "), address))
	w.runs("vip", "site", "j1", "j2", "all")
}

// runs waits until the cluster is idle and all of these resources run.
func (w *world) runs(resources ...string) {
	w.T.Helper()
	w.Until("all resources run", func(ctx context.Context) (bool, error) {
		at := w.Running(ctx)
		return !slices.ContainsFunc(resources, func(r string) bool { return at[r] == "" }), fmt.Errorf("running: %v", at)
	})
	w.Idle()
}

// upgrade stops a node in order, gives it another version and starts it.
func (w *world) upgrade(n *lab.Node, version string) {
	w.T.Helper()
	w.sh(n, "hcs cluster stop")
	w.Must(holdfast.Install(w.Ctx, n, version))
	w.join(n)
}

// join starts a node's stack and waits until the cluster is whole.
func (w *world) join(n *lab.Node) {
	w.T.Helper()
	w.sh(n, "hcs cluster start")
	w.Must(w.WaitMembers(w.Ctx, w.Nodes(), w.Nodes()))
	w.Idle()
	w.Until("every node votes", func(ctx context.Context) (bool, error) {
		for _, n := range w.Nodes() {
			s, err := holdfast.Status(ctx, n)
			if err != nil || len(s.Voters) != len(w.Nodes()) {
				return false, fmt.Errorf("%s: voters %v (%v)", n.Name, s.Voters, err)
			}
		}
		return true, nil
	})
}

// fences are the nodes whose power was cut by the cluster, in that order.
func (w *world) fences() (list []string) {
	for _, e := range w.Power.Events() {
		if e.Verb == "off" || e.Verb == "reboot" {
			list = append(list, e.Target)
		}
	}
	return list
}

// unharmed proves that nothing was fenced, nothing failed and nothing ran twice.
func (w *world) unharmed() {
	w.T.Helper()
	if list := w.fences(); len(list) > 0 {
		w.T.Errorf("%v were fenced", list)
	}
	if failed := w.sh(w.Node("n1"), `crm_mon -1 | sed -n '/^Failed /,$p'`); failed != "" {
		w.T.Error(failed)
	}
	w.Once()
}
