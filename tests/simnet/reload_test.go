package simnet

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// reload makes a daemon take over a changed cluster file.
func (d *daemon) reload(text string) error {
	d.t.Helper()
	d.write(text)
	return d.call("POST", api.PathReload, nil, nil)
}

// The nodes learn of a shorter token one after the other. A node that does not know it yet sends its heartbeats less often.
func TestReload_ShorterTokenLosesNobody(t *testing.T) {
	token := func(ms int) string { return clusterText(3, fmt.Sprintf("[totem]\ntoken = %d\n", ms)) }
	cluster(t, 3, "[totem]\ntoken = 10000\n", func(t *testing.T, f *Fabric, ds []*daemon) {
		ring := ds[0].status().View.Ring
		for round := range 5 {
			for _, ms := range []int{10000, 1000} {
				time.Sleep(20*time.Second + time.Duration(round)*337*time.Millisecond)
				for _, d := range ds {
					if err := d.reload(token(ms)); err != nil {
						t.Fatal(err)
					}
					time.Sleep(7 * time.Millisecond)
				}
			}
		}
		time.Sleep(20 * time.Second)
		for _, d := range ds {
			if v := d.status().View; v.Ring != ring || len(v.Members) != 3 {
				t.Errorf("%s went from %s to %s with %v", d.name, ring, v.Ring, ids(&v))
			}
			var links []api.LinkStatus
			if err := d.call("GET", api.PathLinks, nil, &links); err != nil {
				t.Fatal(err)
			}
			for _, l := range links {
				if l.Flaps > 0 {
					t.Errorf("the link from %s to node %d flapped %d times", d.name, l.Node, l.Flaps)
				}
			}
			if versions := d.status().Versions; len(versions) != 3 {
				t.Errorf("the gossip of %s knows only %v", d.name, versions)
			}
		}
	})
}

// A cluster grows from one node to three and then shrinks to two, in the steps that join and remove use.
func TestReload_TwoNodesNeedNobodyElse(t *testing.T) {
	cluster(t, 1, "", func(t *testing.T, f *Fabric, ds []*daemon) {
		quorate := func(what string, ds ...*daemon) {
			t.Helper()
			for _, d := range ds {
				if q := d.status().View.Quorum; !q.Quorate {
					t.Errorf("%s: %s may not act: %s", what, d.name, q.Reason)
				}
			}
		}
		take := func(n int, ds ...*daemon) {
			t.Helper()
			for _, d := range ds {
				if err := d.reload(clusterText(n, "")); err != nil {
					t.Error(err)
				}
			}
		}
		add := func(n int) *daemon {
			d := prepare(t, f, fmt.Sprintf("n%d", n), clusterText(n, ""), "1")
			d.start()
			return d
		}
		n1 := ds[0]
		take(2, n1)
		quorate("n2 is on its way", n1)
		n2 := add(2)
		time.Sleep(3 * time.Second)
		take(3, n1, n2)
		n3 := add(3)
		time.Sleep(3 * time.Second)
		quorate("three nodes", n1, n2, n3)
		n3.stop()
		time.Sleep(time.Second)
		take(2, n1, n2)
		f.Cut(fabricAddr(1), fabricAddr(2), true)
		f.Cut(fabricAddr(2), fabricAddr(1), true)
		time.Sleep(3 * time.Second)
		quorate("n2 has failed", n1)
		n2.stop()
	})
}

// expected_votes_tracking remembers votes over restarts. It must forget those of nodes that are removed.
func TestReload_RemovedNodesAreNotExpectedAnyMore(t *testing.T) {
	for _, more := range []string{"expected_votes_tracking = true", "allow_downscale = true", "allow_downscale = true\nexpected_votes = 2"} {
		more = "[quorum]\n" + more + "\n"
		cluster(t, 5, more, func(t *testing.T, f *Fabric, ds []*daemon) {
			quorate := func(what string, ds ...*daemon) {
				t.Helper()
				for _, d := range ds {
					if q := d.status().View.Quorum; !q.Quorate {
						t.Errorf("%s%s: %s may not act: %s", more, what, d.name, q.Reason)
					}
				}
			}
			time.Sleep(3 * time.Second)
			ds[4].stop()
			ds[3].stop()
			time.Sleep(2 * time.Second)
			stay := ds[:3]
			for _, d := range stay {
				if err := d.reload(clusterText(3, more)); err != nil {
					t.Error(err)
				}
			}
			time.Sleep(2 * time.Second)
			stay[2].stop()
			time.Sleep(time.Second)
			stay[2].start()
			time.Sleep(3 * time.Second)
			quorate("n3 was restarted", stay...)
			for _, d := range stay {
				d.stop()
			}
			time.Sleep(time.Second)
			for _, d := range stay {
				d.start()
			}
			time.Sleep(5 * time.Second)
			quorate("all were off", stay...)
			ds[3].start() // cluster stops all of them
			ds[4].start()
		})
	}
}
