package databases

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/hcs/database"
	"github.com/holdfast-ha/holdfast/internal/testtier"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// short is how many of them `make test-all` tries.
const short = 4

// order is which fault comes when: the first ones for `make test-all`, else every one as often as the others, mixed by HOLDFAST_SEED. With
// HOLDFAST_FAULT it is only those of these names, with commas between them.
func order(t *testing.T, rounds int) (list []fault) {
	seed, err := strconv.ParseUint(os.Getenv("HOLDFAST_SEED"), 10, 64)
	if err != nil {
		seed = uint64(time.Now().UnixNano() % 1e6)
	}
	mix := rand.New(rand.NewPCG(seed, 0))
	some := slices.Concat(faults, dbaFaults, damageFaults)
	only := os.Getenv("HOLDFAST_FAULT")
	if err := lab.Volumes(); err != nil {
		testtier.SkipPart(t, "disk faults", "no volumes in the lab: "+err.Error())
		some = slices.DeleteFunc(some, fault.ofDisk)
	}
	if faketime() == "" {
		testtier.SkipPart(t, "clock jumps", "libfaketime is not installed")
		some = slices.DeleteFunc(some, fault.ofClock)
	}
	some = slices.DeleteFunc(some, func(f fault) bool {
		return only != "" && !slices.Contains(strings.Split(only, ","), f.name)
	})
	if len(some) == 0 {
		t.Fatalf("there is no fault HOLDFAST_FAULT=%q", only)
	}
	for len(list) < rounds {
		if rounds > short {
			mix.Shuffle(len(some), func(i, j int) { some[i], some[j] = some[j], some[i] })
		}
		list = append(list, some...)
	}
	if rounds > short {
		t.Logf("HOLDFAST_SEED=%d", seed)
	}
	return list[:rounds]
}

func ids(nodes []*lab.Node) (list []int) {
	for _, n := range nodes {
		list = append(list, n.ID)
	}
	return list
}

// Each round is one of the faults. In between all servers have to replicate again, the old primary too.
func TestFaults_NoAcknowledgedWriteIsLost(t *testing.T) { outlive(t, 3, trial.Runs(short)) }

// Of two servers one goes on alone, and no commit of that time gets lost when the other one is back.
func TestTwoServers_NoAcknowledgedWriteIsLost(t *testing.T) { outlive(t, 2, trial.Runs(1)) }

func outlive(t *testing.T, nodes, rounds int) {
	options := holdfast.Options{Bare: 1, Sections: "[health_check]\nlisten = \"node\"\n"}
	if lab.Volumes() == nil {
		options.Volume = &lab.Volume{At: disk, Size: 800 << 20}
	}
	list := order(t, rounds)
	w := machines(t, nodes, options)
	w.initdb()
	if slices.ContainsFunc(list, fault.ofClock) {
		w.create("", "bindir="+w.ownClocks())
	} else {
		w.create("")
	}
	writers := w.write()
	w.Must(w.backUp(w.primary()))
	watch := w.watchPrimary("/primary", 100*time.Millisecond)
	took := map[string][]time.Duration{}
	for i, f := range list {
		if end, ok := t.Deadline(); ok && rounds > short && time.Until(end) < 4*time.Minute {
			t.Errorf("only %d of %d faults fit into -timeout; the final checks follow", i, len(list))
			break
		}
		t.Logf("fault %d of %d: %s of %s", i+1, len(list), f.name, w.primary().Name)
		gap, promised := w.inject(f, writers)
		if took[f.name] = append(took[f.name], gap); promised && rounds > short {
			w.checkLiveness(f.name, writers)
		}
		watch.checkHandover(f.name)
		if f.name == "frozen server" { // a server that has hung stays off its node until a cleanup
			_, err := w.primary().Exec(w.Ctx, "hcs", "resource", "cleanup", "db")
			w.Must(err)
		}
		w.repair()
		if f.finish != nil {
			f.finish(w)
		}
		watch.checkHandover("the end of " + f.name)
		writers.checkNoneLost(f.name)
	}
	writers.check()
	w.checkArchive(writers)
	for name, all := range took {
		slices.Sort(all)
		t.Logf("%s: from the fault to the next write %.1f s (median of %d), at most %.1f s", name, all[len(all)/2].Seconds(), len(all), all[len(all)-1].Seconds())
	}
	w.checkServing()
}

// checkServing expects a status in which every server is synchronous and one is the primary, and a read address that
// answers. That address returns to a replica at the replica's first monitor after a fault, so it may be moving.
func (w *world) checkServing() {
	w.T.Helper()
	var primaries, synchronous []string
	for _, server := range w.readStatus(w.primary()) {
		if server.Role == "primary" {
			primaries = append(primaries, server.Node)
		}
		if server.Synchronous {
			synchronous = append(synchronous, server.Node)
		}
	}
	if len(primaries) != 1 || len(synchronous) != len(w.Nodes()) {
		w.T.Errorf("the status shows %v as primary and %v as synchronous; want one and all", primaries, synchronous)
	}
	w.Until("the read address answers", func(ctx context.Context) (bool, error) {
		_, err := postgres.Ask(ctx, w.Net.Float(1).String(), "select count(*) from noted")
		return err == nil, err
	})
}

// inject causes a fault, and returns for how long no write was acknowledged. If the status has said that a failover is
// possible, writes have to resume while the fault lasts. If not, they have to when it has ended.
func (w *world) inject(f fault, writers *writers) (gap time.Duration, promised bool) {
	w.T.Helper()
	primary := w.primary()
	w.settles("the status says that a failover is possible", func() (bool, error) { return w.canFailOver(primary) })
	possible := true
	if f.prepare != nil {
		w.Must(f.prepare(w, primary))
		w.awaitMonitors(primary)
		primary = w.primary()
		var why error
		if possible, why = w.canFailOver(primary); !possible {
			w.T.Logf("%s: %v", f.name, why)
		}
	}
	writers.begin()
	if err := f.do(w, primary); possible {
		w.Must(err)
	} else {
		w.T.Logf("%s: repairing it, since no failover was promised (%v)", f.name, err)
		w.repair()
	}
	return writers.goOn(f.name), possible
}

// repair ends the faults, and waits until all servers replicate.
func (w *world) repair() {
	w.T.Helper()
	w.Must(w.Net.Heal())
	w.mend()
	for _, n := range w.Nodes() {
		w.Power.Behave(n.Name, power.Behaviour{})
		w.Must(n.PowerOn(w.Ctx))
	}
	w.whole(len(w.Nodes()))
}

// readStatus returns the output of hcs database status on a node.
func (w *world) readStatus(n *lab.Node) (servers []database.Server) {
	w.T.Helper()
	out, err := n.Exec(w.Ctx, "hcs", "database", "status", "db", "--json")
	w.Must(err)
	w.Must(json.Unmarshal([]byte(out), &servers))
	return servers
}

// canFailOver returns the answer of hcs database status, and the reason for a no.
func (w *world) canFailOver(n *lab.Node) (bool, error) {
	servers := w.readStatus(n)
	if len(servers) == 0 || servers[0].Failover == nil {
		w.T.Fatalf("the status does not say whether a failover is possible: %+v", servers)
	}
	if answer := servers[0].Failover; !answer.Possible {
		return false, fmt.Errorf("no failover is possible: %s", answer.Reason)
	}
	return true, nil
}

// Without fencing the old primary lives on behind a cut, and clients still reach it. The locks alone keep it from acknowledging anything.
func TestCut_WithoutFencingOnlyOneSideAcknowledges(t *testing.T) {
	w := start(t, 3, `<nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>`)
	writers := w.write()
	writers.goOn("before the cut")
	old := w.primary()
	rest := trial.Others(w.Nodes(), old)
	w.Must(w.Net.Partition(3, []int{old.ID}, []int{rest[0].ID, rest[1].ID}))
	w.Until("another server is the primary", func(ctx context.Context) (bool, error) {
		for _, n := range rest {
			if out, err := postgres.Ask(ctx, n.Addr(0).String(), "select pg_is_in_recovery()"); err == nil && out == "f" {
				return true, nil
			}
		}
		return false, nil
	})
	writers.goOn("cut")
	w.Must(w.Net.Heal())
	w.whole(3)
	writers.check()
}
