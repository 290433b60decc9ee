package databases

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/haproxy"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// healthCheck sends one check, as a load balancer does. The status is 0 without a response.
func healthCheck(ctx context.Context, n *lab.Node, path string) (status int, body api.HealthCheck) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	request, _ := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://%s:8008%s", n.Addr(0), path), nil)
	transport := http.Transport{DisableKeepAlives: true, DialContext: (&net.Dialer{Timeout: time.Second}).DialContext}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return 0, api.HealthCheck{Reason: err.Error()}
	}
	defer response.Body.Close()
	if err := json.NewDecoder(response.Body).Decode(&body); err != nil {
		return 0, api.HealthCheck{Reason: err.Error()}
	}
	return response.StatusCode, body
}

// awaitPassing waits until exactly these nodes pass a check.
func (w *world) awaitPassing(path string, want ...*lab.Node) {
	w.T.Helper()
	w.settles(fmt.Sprintf("nodes %v pass %s", ids(want), path), func() (bool, error) {
		for _, n := range w.Nodes() {
			if !n.Powered() {
				continue
			}
			if status, body := healthCheck(w.Ctx, n, path); (status == http.StatusOK) != slices.Contains(want, n) {
				return false, fmt.Errorf("%s answers %d %+v", n.Name, status, body)
			}
		}
		return true, nil
	})
}

// awaitRefusal waits until a node fails a check for a reason.
func (w *world) awaitRefusal(n *lab.Node, path, reason string) {
	w.T.Helper()
	w.settles(fmt.Sprintf("%s fails %s: %s", n.Name, path, reason), func() (bool, error) {
		status, body := healthCheck(w.Ctx, n, path)
		refused := status == http.StatusServiceUnavailable && strings.Contains(body.Reason, reason)
		return refused, fmt.Errorf("%d %+v", status, body)
	})
}

// pass is a check that a node has passed at some moment between two times.
type pass struct {
	node           string
	sent, answered time.Time
}

// primaryWatch polls a path on every node, and records who passes.
type primaryWatch struct {
	w      *world
	path   string
	stop   func()
	mu     sync.Mutex
	passes []pass
}

func (w *world) watchPrimary(path string, interval time.Duration) *primaryWatch {
	ctx, cancel := context.WithCancel(w.Ctx)
	var all sync.WaitGroup
	x := &primaryWatch{w: w, path: path, stop: func() { cancel(); all.Wait() }}
	w.T.Cleanup(x.stop)
	for _, n := range w.Nodes() {
		all.Go(func() {
			for ctx.Err() == nil {
				sent := time.Now()
				if status, _ := healthCheck(ctx, n, path); status == http.StatusOK {
					x.mu.Lock()
					x.passes = append(x.passes, pass{n.Name, sent, time.Now()})
					x.mu.Unlock()
				}
				select {
				case <-ctx.Done():
				case <-time.After(interval):
				}
			}
		})
	}
	return x
}

// checkHandover fails the test if, since the last call, a node has passed between two passes of another one. Between
// two calls, the role must not return to a node that has had it.
func (x *primaryWatch) checkHandover(what string) {
	x.w.T.Helper()
	x.mu.Lock()
	passes := x.passes
	x.passes = nil
	x.mu.Unlock()
	first, last := map[string]time.Time{}, map[string]time.Time{}
	for _, p := range passes {
		if _, seen := first[p.node]; !seen {
			first[p.node] = p.answered
		}
		last[p.node] = p.sent
	}
	for a := range first {
		for b := range first {
			if a < b && first[a].Before(last[b]) && first[b].Before(last[a]) {
				x.w.T.Errorf("%s: two nodes have passed %s: %s from %s to %s, and %s from %s to %s", what, x.path,
					a, first[a].Format(time.StampMilli), last[a].Format(time.StampMilli),
					b, first[b].Format(time.StampMilli), last[b].Format(time.StampMilli))
			}
		}
	}
}

// awaitProxy waits until a port of HAProxy leads to one of these nodes.
func (w *world) awaitProxy(port int, want ...*lab.Node) {
	w.T.Helper()
	proxy := fmt.Sprintf("%s:%d", w.Bare()[0].Addr(0), port)
	w.settles(fmt.Sprintf("%s leads to one of the nodes %v", proxy, ids(want)), func() (bool, error) {
		for range len(w.Nodes()) { // HAProxy takes the servers in turn
			out, err := postgres.Ask(w.Ctx, proxy, "select host(inet_server_addr())")
			if !slices.ContainsFunc(want, func(n *lab.Node) bool { return n.Addr(0).String() == out }) {
				return false, fmt.Errorf("it leads to %q (%v)", out, err)
			}
		}
		return true, nil
	})
}

// HAProxy, configured as in the manual, follows the primary through a switchover and a power cut, and drops a replica
// that lags. In maintenance mode the checks follow what is done to the servers by hand.
func TestHAProxy_FollowsThePrimary(t *testing.T) {
	if why := haproxy.Missing(); why != "" {
		t.Skip(why)
	}
	w := form(t, 3, "", holdfast.Options{Bare: 1})
	first := w.primary()
	rest := trial.Others(w.Nodes(), first)
	if status, _ := healthCheck(w.Ctx, first, "/primary"); status != 0 {
		t.Fatalf("health checks are not configured, and %s answers %d", first.Name, status)
	}
	w.hcs(rest[0], "health-check", "enable")
	w.Must(haproxy.Start(w.Ctx, w.Bare()[0], w.Nodes()))
	watch := w.watchPrimary("/primary", 20*time.Millisecond)
	w.awaitPassing("/primary", first)
	w.awaitPassing("/sync", rest...)
	w.awaitPassing("/resource/db/read-only", w.Nodes()...)
	w.awaitProxy(haproxy.WritePort, first)
	w.awaitProxy(haproxy.ReadPort, rest...)
	table := w.hcs(first, "health-check", "status")
	if t.Logf("\n%s", table); strings.Count(table, " 200 ") != 1 || strings.Count(table, " 503 ") != 2 {
		t.Errorf("hcs does not show one node that passes and two that do not")
	}

	w.sql(rest[1], "select pg_wal_replay_pause()")
	w.sql(first, "select pg_logical_emit_message(true, 'lag', repeat('x', 17 << 20))")
	w.awaitRefusal(rest[1], "/replica?lag=16MB", "exceeds")
	w.awaitProxy(haproxy.ReadPort, rest[0])
	w.sql(rest[1], "select pg_wal_replay_resume()")
	w.awaitPassing("/replica?lag=16MB", rest...)

	w.hcs(first, "database", "switchover", "db", rest[0].Name)
	w.awaitProxy(haproxy.WritePort, rest[0])
	watch.checkHandover("switchover")
	w.whole(3)

	// Clients that connect and send nothing neither lock HAProxy out nor hold up the failover.
	for _, n := range []*lab.Node{first, rest[1]} {
		for range 300 {
			idle, err := net.Dial("tcp", n.Addr(0).String()+":8008")
			w.Must(err)
			defer idle.Close()
		}
	}
	w.Power.Behave(rest[0].Name, power.Behaviour{KeepOff: true})
	w.Must(rest[0].PowerOff())
	primary := w.primary()
	w.awaitProxy(haproxy.WritePort, primary)
	watch.checkHandover("power cut")

	replica := trial.Others(w.Nodes(), primary, rest[0])[0]
	w.awaitPassing("/replica?lag=1MB", replica)
	w.hcs(primary, "property", "set", "maintenance-mode=true")
	w.Idle()
	w.sql(replica, "select pg_promote()")
	w.awaitRefusal(replica, "/replica", "accepts writes")
	w.hcs(primary, "resource", "refresh", "db")
	w.awaitRefusal(replica, "/primary", "not recorded")
	w.awaitPassing("/primary", primary)
	_, err := primary.Signal("postgres", syscall.SIGKILL)
	w.Must(err)
	w.awaitRefusal(primary, "/primary", "not running")
	watch.checkHandover("maintenance")
}

// Without fencing, and with no-quorum-policy=freeze, an isolated node keeps its promoted instance while the others
// promote another one. Only the health checks tell a load balancer which one to use.
func TestHealthCheck_OnePrimaryWithoutFencing(t *testing.T) {
	const path = "/resource/state/primary"
	if _, err := os.Stat("/usr/lib/ocf/resource.d/heartbeat/Stateful"); err != nil {
		t.Skip("the agent Stateful is not installed (apt-get install resource-agents)")
	}
	w := &world{Trial: trial.Start(t, holdfast.Options{Options: lab.Options{Nodes: 3},
		Sections: "[health_check]\nlisten = \"0.0.0.0\"\n"})}
	n1 := w.Node("n1")
	w.hcs(n1, "property", "set", "stonith-enabled=false", "no-quorum-policy=freeze")
	w.hcs(n1, "resource", "create", "state", "ocf:heartbeat:Stateful", "promotable")
	w.hcs(n1, "resource", "create", "web", "ocf:lab:journal")
	w.hcs(n1, "constraint", "location", "web", "prefers", "n1")
	watch := w.watchPrimary(path, 5*time.Millisecond)
	findPrimary := func(nodes []*lab.Node) (found *lab.Node) {
		t.Helper()
		w.settles("a node passes "+path, func() (bool, error) {
			var answers []string
			for _, found = range nodes {
				status, body := healthCheck(w.Ctx, found, path)
				if status == http.StatusOK {
					return true, nil
				}
				answers = append(answers, body.Reason)
			}
			return false, fmt.Errorf("%q", answers)
		})
		return found
	}
	w.Idle()
	old := findPrimary(w.Nodes())
	w.awaitPassing("/replica", trial.Others(w.Nodes(), old)...)
	w.awaitPassing("/resource/web/primary", n1)

	_, err := old.Signal("crmd", syscall.SIGKILL)
	w.Must(err)
	w.Idle()
	w.awaitPassing(path, old)
	watch.checkHandover("restart of crmd")

	rest := trial.Others(w.Nodes(), old)
	w.Must(w.Net.Partition(3, []int{old.ID}, ids(rest)))
	findPrimary(rest)
	w.awaitRefusal(old, path, "no quorum")
	w.awaitPassing("/resource/state/health", w.Nodes()...)
	watch.checkHandover("partition")

	// Both instances are promoted when the nodes meet again. The cluster may keep either one.
	w.Must(w.Net.Heal())
	w.Idle()
	old = findPrimary(w.Nodes())
	w.awaitPassing(path, old)
	watch.checkHandover("end of the partition")

	w.Must(old.Freeze())
	next := findPrimary(trial.Others(w.Nodes(), old))
	w.Must(w.Net.Partition(3, []int{old.ID}, ids(trial.Others(w.Nodes(), old))))
	w.Must(old.Thaw())
	w.awaitRefusal(old, path, "no quorum")
	w.awaitPassing(path, next)
	watch.checkHandover("frozen node")

	w.hcs(next, "health-check", "disable")
	w.settles("the port is closed", func() (bool, error) {
		status, _ := healthCheck(w.Ctx, next, "/liveness")
		return status == 0, nil
	})
}
