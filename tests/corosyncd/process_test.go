// Package corosyncd tests the heartbeat daemon as processes on loopback.
package corosyncd

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/testbuild"
)

// binary is corosyncd as `make build` makes it.
var binary string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "corosyncd")
	if err != nil {
		panic(err)
	}
	binary = filepath.Join(dir, "corosyncd")
	if err := testbuild.Compile(binary, "../../cmd/corosyncd"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	code := m.Run()
	os.RemoveAll(dir)
	os.Exit(code)
}

// node is a corosyncd process on loopback.
type node struct {
	t      *testing.T
	name   string
	dir    string
	cmd    *exec.Cmd
	exited chan struct{}
	mu     sync.Mutex
	log    bytes.Buffer
	views  chan api.View
	last   api.View // the last one that until looked at
	stop   context.CancelFunc
}

// Write collects the process's log.
func (n *node) Write(p []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.log.Write(p)
}

func (n *node) logged(text string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return strings.Contains(n.log.String(), text)
}

// untilLogged waits for a line of the log, which nothing else waits for.
func (n *node) untilLogged(text string) {
	n.t.Helper()
	n.poll(fmt.Sprintf("does not say %q", text), func() bool { return n.logged(text) })
}

// poll waits for a condition that no view announces.
func (n *node) poll(failure string, holds func() bool) {
	n.t.Helper()
	for end := time.Now().Add(10 * time.Second); !holds(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			n.t.Fatalf("%s %s", n.name, failure)
		}
	}
}

// clusterFile is a cluster of n nodes whose addresses no other test process has.
func clusterFile(n int, more string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "[cluster]\nname = \"shop\"\n")
	for i := 1; i <= n; i++ {
		pid := os.Getpid()
		fmt.Fprintf(&b, "[[node]]\nname = \"n%d\"\nid = %d\nlinks = [\"127.%d.%d.%d\"]\n", i, i, 100+pid%100, pid/100%250, i)
	}
	return b.String() + more
}

// setup writes the files of n nodes, none of which runs.
func setup(t *testing.T, n int, more string) []*node {
	t.Helper()
	var nodes []*node
	for i := 1; i <= n; i++ {
		o := &node{t: t, name: fmt.Sprintf("n%d", i), dir: t.TempDir()}
		o.write("cluster.toml", clusterFile(n, more))
		o.write("gossip.key", strings.Repeat("5a", 32))
		nodes = append(nodes, o)
		t.Cleanup(func() {
			o.signal(syscall.SIGCONT)
			o.kill()
			if t.Failed() {
				t.Logf("log of %s:\n%s", o.name, o.log.String())
			}
		})
	}
	return nodes
}

func (n *node) write(file, text string) {
	n.t.Helper()
	if err := os.WriteFile(filepath.Join(n.dir, file), []byte(text), 0o600); err != nil {
		n.t.Fatal(err)
	}
}

// start runs the daemon and watches its views.
func (n *node) start() {
	n.t.Helper()
	n.cmd = exec.Command(binary)
	n.cmd.Env = append(os.Environ(), "HOLDFAST_ETC_DIR="+n.dir, "HOLDFAST_VAR_DIR="+n.dir, "HOLDFAST_RUN_DIR="+n.dir, "HOLDFAST_NODE="+n.name)
	n.cmd.Stderr = n
	if err := n.cmd.Start(); err != nil {
		n.t.Fatal(err)
	}
	n.exited = make(chan struct{})
	go func(cmd *exec.Cmd, exited chan struct{}) { _ = cmd.Wait(); close(exited) }(n.cmd, n.exited)
	n.views = make(chan api.View, 1000)
	ctx, stop := context.WithCancel(context.Background())
	n.stop = stop
	go n.watch(ctx, n.views)
}

func (n *node) client() *ipc.Client { return ipc.NewClient(filepath.Join(n.dir, "corosyncd.sock")) }

func (n *node) watch(ctx context.Context, views chan api.View) {
	c := n.client()
	defer c.Close()
	for ctx.Err() == nil {
		err := ipc.Watch(ctx, c, api.PathViews, func(v api.View) error { views <- v; return nil })
		var e *ipc.Error
		if !errors.As(err, &e) || e.Code != api.CodeNotConnected {
			return
		}
		time.Sleep(2 * time.Millisecond) // the daemon is starting
	}
}

func (n *node) signal(s os.Signal) {
	if n.cmd != nil && n.cmd.Process != nil {
		_ = n.cmd.Process.Signal(s)
	}
}

// kill ends the process at once and waits for it.
func (n *node) kill() {
	if n.cmd == nil {
		return
	}
	n.stop()
	n.signal(syscall.SIGKILL)
	<-n.exited
}

// until waits for a view and reports when it came.
func (n *node) until(what string, ok func(*api.View) bool) time.Time {
	n.t.Helper()
	deadline := time.After(10 * time.Second)
	for {
		select {
		case v := <-n.views:
			n.last = v
			if ok(&v) {
				return time.Now()
			}
		case <-deadline:
			n.t.Fatalf("%s: %s: not within 10 s", n.name, what)
		}
	}
}

func members(n int) func(*api.View) bool {
	return func(v *api.View) bool { return len(v.Members) == n }
}

func formed(nodes []*node) {
	for _, n := range nodes {
		n.start()
	}
	for _, n := range nodes {
		n.until("all members", members(len(nodes)))
		// It is written once the node has heard the others in its view. Until then, losing one costs it its quorum.
		n.poll("has no checkpoint", func() bool {
			_, err := os.Stat(filepath.Join(n.dir, "corosyncd.checkpoint"))
			return err == nil
		})
	}
}

func TestProcess_SurvivorsHaveTheViewInTime(t *testing.T) {
	nodes := setup(t, 3, "[totem]\nstall_grace = 0\n")
	formed(nodes)
	for round := range 3 {
		time.Sleep(time.Duration(300+round*70) * time.Millisecond) // another phase of the heartbeat
		began := time.Now()
		nodes[1].signal(syscall.SIGSTOP) // killed, it would get the time for a restart
		for _, n := range []*node{nodes[0], nodes[2]} {
			took := n.until("n2 is lost", func(v *api.View) bool {
				return !v.Has(2) && len(v.Departed) == 1 && v.Departed[0].How == api.DepartureLost && v.Quorum.Quorate
			}).Sub(began)
			t.Logf("%s had the view after %d ms", n.name, took.Milliseconds())
			if took > 1200*time.Millisecond {
				t.Errorf("%s took %s", n.name, took)
			}
		}
		nodes[1].kill()
		nodes[1].start()
		for _, n := range nodes {
			n.until("all members", members(3))
		}
	}
}

func TestProcess_ARestartWithinTheTokenIsTheSameMember(t *testing.T) {
	nodes := setup(t, 2, "[quorum]\ntwo_node = true\n")
	formed(nodes)
	life := nodes[0].last.Member(2).Incarnation
	nodes[1].kill()
	nodes[1].start()
	nodes[0].until("a new life of n2", func(v *api.View) bool {
		if len(v.Departed) > 0 || len(v.Members) != 2 {
			t.Errorf("n1 saw %+v", v)
		}
		return v.Member(2).Incarnation > life
	})
	nodes[1].until("all members", members(2))
}

func TestProcess_TermSaysGoodbye(t *testing.T) {
	nodes := setup(t, 2, "[quorum]\ntwo_node = true\n")
	formed(nodes)
	began := time.Now()
	nodes[1].signal(syscall.SIGTERM)
	took := nodes[0].until("n2 left", func(v *api.View) bool {
		return len(v.Departed) == 1 && v.Departed[0].How == api.DepartureLeft
	}).Sub(began)
	if took > 500*time.Millisecond {
		t.Errorf("took %s", took)
	}
	<-nodes[1].exited
	if code := nodes[1].cmd.ProcessState.ExitCode(); code != 0 {
		t.Errorf("exit status %d", code)
	}
}

// A process that was stopped for longer than the token must not act, and may return as a new incarnation.
func TestProcess_AStoppedNodeStaysOut(t *testing.T) {
	nodes := setup(t, 2, "[quorum]\ntwo_node = true\n[totem]\ntoken = 500\nstall_grace = 500\n")
	formed(nodes)
	nodes[0].signal(syscall.SIGSTOP)
	nodes[1].until("n1 is lost", members(1))
	nodes[0].signal(syscall.SIGCONT)
	nodes[0].until("n1 may not act", func(v *api.View) bool { return !v.Quorum.Quorate && len(v.Members) == 1 })
	nodes[0].untilLogged("not scheduled for")
	nodes[0].kill()
	nodes[0].start()
	for _, n := range nodes {
		n.until("together again", func(v *api.View) bool { return len(v.Members) == 2 && v.Quorum.Quorate })
	}
}

func TestProcess_AnotherClusterIsRefusedOnBothSides(t *testing.T) {
	nodes := setup(t, 2, "")
	nodes[1].write("cluster.toml", strings.Replace(clusterFile(2, ""), "shop", "shpo", 1))
	for _, n := range nodes {
		n.start()
	}
	for end := time.Now().Add(10 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		if nodes[0].logged(`it belongs to cluster \"shpo\", this is cluster \"shop\"`) && nodes[1].logged(`n1 of cluster \"shop\" refuses to let this node join`) {
			return
		}
		if time.Now().After(end) {
			t.Fatal("not both said it")
		}
	}
}

func TestProcess_AWrongFileEndsItWithAllProblems(t *testing.T) {
	n := setup(t, 1, "[totem]\ntoken = \"1s\"\nconsenus = 1\n")[0]
	n.start()
	<-n.exited
	if code := n.cmd.ProcessState.ExitCode(); code != api.CodeConfig {
		t.Errorf("exit status %d", code)
	}
	for _, want := range []string{`totem.token: is "1s", must be a number of milliseconds`, `totem.consenus: unknown key; did you mean "consensus"?`} {
		if !n.logged(want) {
			t.Errorf("does not say %q", want)
		}
	}
}

func TestProcess_IsSmall(t *testing.T) {
	nodes := setup(t, 3, "")
	formed(nodes)
	pid := nodes[0].cmd.Process.Pid
	before := cpuTime(t, pid)
	time.Sleep(5 * time.Second) // what is measured is time
	used := cpuTime(t, pid) - before
	pss := pssKiB(t, pid)
	t.Logf("%d KiB PSS, %.2f %% of a CPU", pss, 100*used.Seconds()/5)
	if pss > 30*1024 {
		t.Errorf("%d KiB PSS", pss)
	}
	// The target is 1 %, which make bench measures (footprint). The same work takes more on a machine whose caches
	// belong to others, and time is counted in steps of 10 ms: what is caught here is a loop that does not rest.
	if used > 150*time.Millisecond {
		t.Errorf("%s of CPU in 5 s", used)
	}
}

func cpuTime(t *testing.T, pid int) time.Duration {
	t.Helper()
	raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		t.Fatal(err)
	}
	f := strings.Fields(string(raw[bytes.LastIndexByte(raw, ')')+2:]))
	user, _ := strconv.Atoi(f[11])
	system, _ := strconv.Atoi(f[12])
	return time.Duration(user+system) * 10 * time.Millisecond
}

func pssKiB(t *testing.T, pid int) int {
	t.Helper()
	f, err := os.Open(fmt.Sprintf("/proc/%d/smaps_rollup", pid))
	if err != nil {
		t.Skip(err)
	}
	defer f.Close()
	for s := bufio.NewScanner(f); s.Scan(); {
		var kib int
		if n, _ := fmt.Sscanf(s.Text(), "Pss: %d kB", &kib); n == 1 {
			return kib
		}
	}
	t.Fatal("no Pss")
	return 0
}
