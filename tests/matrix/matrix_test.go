package matrix

import (
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
	"github.com/holdfast-ha/holdfast/tests/matrix/judge"
)

var (
	cellsFlag  = flag.String("cells", "sample", "standard, sample, or globs of the form CLUSTER/STATE/EVENT")
	peerFlag   = flag.Bool("peer", false, "run the cells on Corosync and Pacemaker")
	namesFlag  = flag.Bool("names", false, "print the names of the cells instead of running them")
	nodesFlag  = flag.Int("nodes", 0, "how many nodes run at once; 0 derives it from the number of cores")
	recordFlag = flag.String("record", "", "update the list of known failures: prune or add")
)

const (
	// nodesPerCore leaves CPU time for bursts, and maxNodes bounds the memory.
	nodesPerCore = 16
	maxNodes     = 64
	// sharedNodes applies to the sample, which shares the machine with other tests, and to the heavier Pacemaker.
	sharedNodes = 14
	// startGap keeps clusters from booting at the same moment.
	startGap = time.Second
)

func TestMain(m *testing.M) {
	holdfast.Main(m.Run, func() error { return room.Build(buildDir, "./tests/matrix/workload") })
}

func TestCells(t *testing.T) {
	cells, err := selectCells(*cellsFlag, *peerFlag)
	if err != nil {
		t.Fatal(err)
	}
	if *namesFlag {
		for _, c := range cells {
			fmt.Println(c)
		}
		return
	}
	if why := room.Missing(); why != "" && *cellsFlag == "sample" { // any other selection fails instead
		t.Skipf("no lab on this machine: %s", why)
	}
	s := holdfastStack
	if *peerFlag {
		s = pacemakerStack
	}
	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	results, began, budget := newReport(t, len(cells)), time.Now(), chooseNodeBudget()
	slots := semaphore.NewWeighted(int64(budget))
	var running sync.WaitGroup
	for _, c := range cells {
		weight := int64(min(c.cluster.nodes, budget))
		if slots.Acquire(ctx, weight) != nil {
			break
		}
		running.Go(func() {
			defer slots.Release(weight)
			t.Run(c.String(), func(t *testing.T) { runCell(ctx, t, c, s, results) })
		})
		time.Sleep(startGap)
	}
	running.Wait()
	results.printSummary(time.Since(began))
	if ctx.Err() != nil {
		t.Error("the run was interrupted")
	}
}

func chooseNodeBudget() int {
	switch {
	case *nodesFlag > 0:
		return *nodesFlag
	case *peerFlag || *cellsFlag == "sample":
		return sharedNodes
	}
	return min(nodesPerCore*runtime.GOMAXPROCS(0), maxNodes)
}

func newReport(t *testing.T, total int) *report {
	root, err := room.Root()
	if err != nil {
		t.Fatal(err)
	}
	if *peerFlag {
		return &report{out: os.Stdout, dir: filepath.Join(root, "bin/matrix-peer"), total: total, peer: true}
	}
	p := &report{out: os.Stdout, dir: filepath.Join(root, "bin/matrix"), total: total, known: readKnownFailures(t)}
	switch *recordFlag {
	case "":
	case "add":
		p.record = judge.KnownFailures.Add
	case "prune":
		p.record = judge.KnownFailures.Prune
	default:
		t.Fatalf("invalid RECORD %q: use prune or add", *recordFlag)
	}
	return p
}

func readKnownFailures(t *testing.T) judge.KnownFailures {
	text, err := os.ReadFile(knownFile)
	if err != nil {
		t.Fatal(err)
	}
	known, err := judge.ParseKnownFailures(string(text))
	if err != nil {
		t.Fatal(err)
	}
	return known
}
