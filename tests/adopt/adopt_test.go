package adopt

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-ha/holdfast/hcs/adopt/course"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// The services of a cluster run on while it changes to Holdfast and back, as often as somebody likes: a web server on a file system, and a PostgreSQL with
// replicas, both behind an address.
func TestThereAndBack(t *testing.T) {
	if !everything {
		t.Skip("part of make adopt; the page does it once")
	}
	for _, nodes := range []int{3, 2} {
		t.Run(map[int]string{2: "two nodes", 3: "three nodes"}[nodes], func(t *testing.T) {
			x := start(t, nodes, database(t, nodes))
			for range trial.Runs(1) {
				x.undisturbed("n1", "hcs", "--yes", "cluster", "adopt")
				x.undisturbed("n2", "hcs", "--yes", "cluster", "return")
			}
		})
	}
}

// Where root has no ssh, somebody carries the parts to the other nodes. Nothing changes before the last one has its part.
func TestAdopt_ByHand(t *testing.T) {
	if !everything {
		t.Skip("part of make adopt")
	}
	x := start(t, 3)
	before := x.done()
	answer := make(chan string, 1)
	go func() {
		out, err := x.Node("n1").Exec(t.Context(), append(slices.Clone(there.command), "--by-hand")...)
		t.Log(out, err)
		answer <- out
	}()
	x.reach("n1", course.Gathering)
	for _, name := range []string{"n2", "n3"} {
		part, err := x.Node("n1").ReadFile("/var/lib/holdfast/adopt/" + name + ".part")
		x.must(err)
		x.charge("Pacemaker")
		x.must(x.Node(name).WriteFile("/root/"+name+".part", part, 0o600))
		x.exec(name, "hcs", "cluster", "adopt", "--part", "/root/"+name+".part")
	}
	if out := <-answer; !strings.Contains(out, "Holdfast looks after the services") {
		t.Fatal(out)
	}
	x.unnoticed(before)
	x.charge("Holdfast")
	if _, err := x.Node("n1").ReadFile("/var/lib/holdfast/adopt/n2.part"); err == nil {
		t.Error("the keys for n2 are still on n1")
	}
}

// When all nodes lose their power in the middle, nobody is left who could end maintenance mode: the command does it, on any of them.
func TestAdopt_AfterAPowerCutOfEveryNode(t *testing.T) {
	if !everything {
		t.Skip("part of make adopt")
	}
	for _, w := range []way{there, back} {
		t.Run(w.name, func(t *testing.T) {
			x := start(t, 3)
			x.way = w
			if w.name == back.name {
				x.undisturbed("n1", there.command...)
			}
			x.client.pause()
			var command sync.WaitGroup
			command.Go(func() { x.Node("n1").Run(t.Context(), w.command...) })
			x.reach("n2", course.Entering)
			for _, n := range x.Nodes() {
				x.must(n.PowerOff())
			}
			command.Wait()
			for _, n := range x.Nodes() {
				x.must(n.PowerOn(t.Context()))
			}
			x.until("the command has an end", func(ctx context.Context) (bool, error) {
				r, err := x.Node("n2").Run(ctx, w.command...)
				return err == nil && (r.Code == 0 || strings.Contains(r.Stdout+r.Stderr, "switch was rolled back")), fmt.Errorf("%w %s%s", err, r.Stdout, r.Stderr)
			})
			x.until("the service answers again", func(ctx context.Context) (bool, error) { err := x.client.ask(ctx); return err == nil, err })
			x.whole()
		})
	}
}
