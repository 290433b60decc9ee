package upgrade

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/probe"
)

// powered waits for a node that the cluster fences by a restart.
func powered(n *lab.Node) func(context.Context) (bool, error) {
	return func(context.Context) (bool, error) { return n.Powered(), errors.New(n.Name + " is off") }
}

// lead makes a node the DC.
func (w *world) lead(n *lab.Node) {
	w.T.Helper()
	w.Until(n.Name+" is the DC", func(ctx context.Context) (bool, error) {
		w.Idle() // first, because a node can lose the role again before the cluster has settled
		s, err := holdfast.Status(ctx, n)
		if err != nil || s.DC == n.Name {
			return err == nil, err
		}
		client := n.Client("crmd")
		defer client.Close()
		err = client.Call(ctx, "POST", api.PathTransfer+"?node="+n.Name, nil, nil)
		return false, errors.Join(fmt.Errorf("the DC is %s", s.DC), err)
	})
}

// write changes the configuration through a node in each way that there is, and waits until every node has it.
func (w *world) write(n *lab.Node, mark string) {
	w.T.Helper()
	w.sh(n, fmt.Sprintf(`
		hcs node attribute %[1]s by-hcs=%[2]s
		crm_attribute -N %[1]s -n by-attribute -v %[2]s
		cibadmin -M -o crm_config --allow-create -X '<cluster_property_set id="own"><nvpair id="own-mark" name="mark" value="%[2]s"/></cluster_property_set>'
		attrd_updater -n seen -U %[2]s -N %[1]s
		hcs resource create %[2]s ocf:lab:journal --wait
		hcs config export >/run/cluster.toml
		sed -i 's/^resource-stickiness = .*/resource-stickiness = %[3]d/' /run/cluster.toml
		hcs apply /run/cluster.toml --yes
		hcs resource delete %[2]s`, n.Name, mark, 10+len(w.fences())+len(mark)))
	w.Until("every node has what was changed on "+n.Name, func(ctx context.Context) (bool, error) {
		want := ""
		for _, n := range w.Nodes() {
			r, err := n.Run(ctx, "sh", "-c", "cibadmin -Q -o configuration; attrd_updater -n seen -Q -A")
			if err != nil || r.Code != 0 || want != "" && want != r.Stdout {
				return false, fmt.Errorf("%s (%v, %d) has\n%s\nnot\n%s", n.Name, err, r.Code, r.Stdout, want)
			}
			want = r.Stdout
		}
		return true, nil
	})
}

// A cluster is upgraded node by node, with a step back on the way, while a client asks its service.
func TestRolling_NothingIsLostButForTheMoves(t *testing.T) { forEachBaseline(t, testRollingUpgrade) }

func testRollingUpgrade(t *testing.T, baseline string) {
	w := form(t, baseline, 3)
	w.service()
	ctx, stop := context.WithCancel(w.Ctx)
	browser := probe.NewBrowser(w.Net.Float(0).String()+":80", 20*time.Millisecond)
	done := make(chan error, 1)
	go func() { done <- browser.Run(ctx) }()
	defer func() { stop(); <-done }()
	for i, step := range []struct{ node, version string }{
		{"n1", holdfast.Present}, {"n2", holdfast.Present}, {"n2", baseline}, {"n2", holdfast.Present}, {"n3", holdfast.Present},
	} {
		began, at := time.Now(), w.Running(w.Ctx)["site"]
		n := w.Node(step.node)
		w.upgrade(n, step.version)
		w.runs("vip", "site", "j1", "j2", "all")
		from, to := browser.LongestGap(began)
		gap := to.At.Sub(from.At)
		t.Logf("%s has %s; the service was on %s and is on %s; longest time without an answer: %v", n.Name, step.version, at, w.Running(w.Ctx)["site"], gap)
		if at != n.Name && (w.Running(w.Ctx)["site"] != at || gap > 5*time.Second) {
			t.Errorf("the service on %s did not go on while %s was upgraded: it is on %s, and gave no answer for %v", at, n.Name, w.Running(w.Ctx)["site"], gap)
		}
		w.write(n, fmt.Sprintf("step%d", i))
		if step.version == holdfast.Present { // the next restarts, of both versions, use the new certificate
			w.sh(n, "hcs cluster renew")
		}
		w.unharmed()
	}
}

// An older version keeps a shutdown request that reaches it after the node has left. The test sets one then.
func TestRolling_LateShutdownRequestDoesNotStopTheUpgradedNode(t *testing.T) {
	forEachBaseline(t, func(t *testing.T, baseline string) {
		const late = "1700000000"
		w := form(t, baseline, 3)
		w.service()
		n3, others := w.Node("n3"), w.Nodes()[:2]
		w.sh(n3, "hcs cluster stop")
		w.Until("the others have seen n3 leave", func(ctx context.Context) (bool, error) {
			for _, n := range others {
				if s, err := holdfast.Status(ctx, n); err != nil || len(s.View.Members) != len(others) {
					return false, err
				}
			}
			return true, nil
		})
		w.sh(others[0], "attrd_updater -N n3 -n shutdown -U "+late)
		w.Must(holdfast.Install(w.Ctx, n3, holdfast.Present))
		w.join(n3)
		w.Until("no node has the request", func(context.Context) (bool, error) {
			for _, n := range w.Nodes() {
				if value := w.sh(n, "attrd_updater -N n3 -n shutdown -Q"); strings.Contains(value, late) {
					return false, fmt.Errorf("%s has %s", n.Name, value)
				}
			}
			return true, nil
		})
		w.unharmed()
	})
}

// Two versions work in one cluster for as long as it takes: each leads, each is lost and fenced, each writes.
func TestMixed_EachVersionLeadsAndFencesTheOther(t *testing.T) { forEachBaseline(t, testMixedVersions) }

func testMixedVersions(t *testing.T, baseline string) {
	for _, nodes := range []int{3, 2} {
		t.Run(fmt.Sprintf("%d nodes", nodes), func(t *testing.T) {
			w := form(t, baseline, nodes)
			w.service()
			w.upgrade(w.Node("n2"), holdfast.Present)
			for i, c := range []struct{ dc, victim string }{{"n1", "n2"}, {"n2", "n1"}, {"n1", "n1"}, {"n2", "n2"}} {
				w.lead(w.Node(c.dc))
				w.write(w.Node("n1"), fmt.Sprintf("old%d", i))
				w.write(w.Node("n2"), fmt.Sprintf("new%d", i))
				victim, before := w.Node(c.victim), len(w.fences())
				w.Power.Behave(victim.Name, power.Behaviour{KeepOff: true}) // or its services may return to it
				w.Must(victim.PowerOff())
				w.Until("the others go on, and the lost node is fenced", func(ctx context.Context) (bool, error) {
					at, fenced := w.Running(ctx), w.fences()[before:]
					ok := len(fenced) == 1
					for _, r := range []string{"vip", "site", "j1", "j2"} {
						ok = ok && at[r] != "" && at[r] != victim.Name
					}
					return ok, fmt.Errorf("fenced: %v; running: %v", fenced, at)
				})
				w.Must(victim.PowerOn(w.Ctx))
				w.join(victim)
				w.runs("vip", "site", "j1", "j2", "all")
			}
			w.checkHistory(baseline)
			if list := fmt.Sprint(w.fences()); list != "[n2 n1 n1 n2]" {
				t.Errorf("fenced were %s", list)
			}
			w.Once()
		})
	}
}

// checkHistory checks that the upgraded node n2 has recorded the last changes of both versions, and can undo its own.
func (w *world) checkHistory(baseline string) {
	w.T.Helper()
	n1, n2 := w.Node("n1"), w.Node("n2")
	for i, dc := range []*lab.Node{n1, n2} {
		w.lead(dc)
		w.sh(n1, fmt.Sprintf("hcs property set batch-limit=%d", 10+i))
		w.sh(n2, "hcs property set migration-limit=7; hcs config rollback --yes")
		own := `on n2\n\$ hcs property set migration-limit=7\n.*on n2\n\$ hcs config rollback --yes\n`
		if dc == n1 && baseline == "a84c57c" { // this DC drops the name of a request, and the author with it
			own = `\+ migration-limit = 7\n`
		}
		author := `root[^\n]* on n1`
		if baseline == "a84c57c" || baseline == "0de2ac97" { // their requests carry no author
			author = "root on or through n1"
		}
		want := fmt.Sprintf(`(?s)%s\n.*batch-limit[^\n]*%d\n.*%s.*- migration-limit`, author, 10+i, own)
		if got := w.sh(n2, "hcs config history --limit 3"); !regexp.MustCompile(want).MatchString(got) {
			w.T.Errorf("with %s as the DC and %s on n1, the history ends with\n%s", dc.Name, baseline, got)
		}
	}
}

// A node that is down while the others are upgraded and changed comes back with the old version, and follows.
func TestMixed_ANodeThatWasDownFollowsWhatWasAppliedMeanwhile(t *testing.T) {
	forEachBaseline(t, testLateNode)
}

func testLateNode(t *testing.T, baseline string) {
	w := form(t, baseline, 3)
	w.service()
	n1, n2 := w.Node("n1"), w.Node("n2")
	w.upgrade(n2, holdfast.Present)
	w.upgrade(w.Node("n3"), holdfast.Present)
	w.Power.Behave(n1.Name, power.Behaviour{KeepOff: true})
	w.Must(n1.PowerOff())
	w.Until("n1 is fenced", func(context.Context) (bool, error) { return len(w.fences()) == 1, errors.New("it is not") })
	w.Idle()
	w.sh(n2, `
		hcs config export >/run/cluster.toml
		printf '\n[totem]\ntoken = 1500\n\n[[resource]]\nid = "late"\nagent = "ocf:lab:journal"\n' >>/run/cluster.toml
		hcs apply /run/cluster.toml --yes`)
	w.Must(n1.PowerOn(w.Ctx))
	w.join(n1)
	w.Until("n1 has what was applied", func(ctx context.Context) (bool, error) {
		r, err := n1.Run(ctx, "sh", "-c", `cibadmin -Q --xpath '//primitive[@id="late"]' && grep 1500 /etc/holdfast/cluster.toml`)
		return err == nil && r.Code == 0, errors.Join(err, errors.New(r.Stdout+r.Stderr))
	})
	w.Once()
}
