package observe

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
)

// These tests provoke the incidents of docs/incidents on real processes, in the README's cluster with default settings.
// The fourth, a leak of kernel memory, needs a kernel with that bug, and would damage the host.

// incidentTimeout bounds each wait on a loaded machine.
const incidentTimeout = 2 * time.Minute

// startShop forms the README's cluster, with its web server on n2.
func startShop(t *testing.T) *world {
	t.Helper()
	w := start(t, holdfast.Options{Options: lab.Options{Nodes: 3}})
	w.Power.Behave("", power.Behaviour{KeepOff: true}) // or the web server would return to n2 at once
	ip := w.Net.Float(0)
	w.hcs(`stonith create power fence_lab pcmk_host_list="n1 n2 n3"`)
	w.hcs(fmt.Sprintf("resource create vip ocf:holdfast:vip ip=%s/%d --group web", ip, w.Net.Bits()))
	w.hcs(fmt.Sprintf(`resource create site ocf:holdfast:script command="holdfast-hello %s:80" --group web`, ip))
	w.hcs("constraint location web prefers n2=50")
	w.awaitWeb("n2")
	return w
}

// hcs runs a command on n1, which no test here loses.
func (w *world) hcs(args string) string {
	w.t.Helper()
	out, err := w.Node("n1").Exec(w.ctx, "sh", "-c", "hcs "+args)
	w.must(err)
	return out
}

func (w *world) await(what string, holds func(contextT) (bool, error)) {
	w.t.Helper()
	w.must(holdfast.Poll(w.ctx, what, incidentTimeout, holds))
}

// awaitOutput waits until the output of hcs has all of these texts.
func (w *world) awaitOutput(args string, want ...string) {
	w.t.Helper()
	w.await("hcs "+args+" has "+strings.Join(want, ", "), func(ctx contextT) (bool, error) {
		out, err := w.Node("n1").Exec(ctx, "sh", "-c", "hcs "+args)
		for _, text := range want {
			if err == nil && !strings.Contains(out, text) {
				err = fmt.Errorf("%q is missing in:\n%s", text, out)
			}
		}
		return err == nil, err
	})
}

// awaitWeb waits until the whole group runs on one of these nodes.
func (w *world) awaitWeb(nodes string) {
	w.t.Helper()
	w.await("web runs on "+nodes, func(ctx contextT) (bool, error) {
		at := w.running(ctx)
		return at["site"] != "" && at["site"] == at["vip"] && strings.Contains(nodes, at["site"]), fmt.Errorf("%v", at)
	})
}

// awaitSupervised waits until a hang of a resource on a node would be acted on, and returns its main process.
func (w *world) awaitSupervised(n *lab.Node, rsc string) (main api.ProcessVitals) {
	w.t.Helper()
	w.await(rsc+" is supervised on "+n.Name, func(contextT) (bool, error) {
		list, err := call[[]api.Supervision](w, n, api.PathSupervise)
		for _, s := range list {
			if s.Resource == rsc && s.Spared == "" && len(s.Processes) > 0 && s.Processes[0].State != "-" {
				main = s.Processes[0]
				return main.Main, nil
			}
		}
		return false, fmt.Errorf("%+v, %v", list, err)
	})
	return main
}

func (w *world) stopProcess(n *lab.Node, pid int) {
	w.t.Helper()
	_, err := n.Exec(w.ctx, "sh", "-c", fmt.Sprint("kill -STOP ", pid))
	w.must(err)
}

// awaitCause waits for an incident about a subject with one of these causes.
func (w *world) awaitCause(subject, causes string) {
	w.t.Helper()
	w.await("an incident of "+subject+" names "+causes, func(contextT) (bool, error) {
		list, err := call[[]api.Incident](w, w.Node("n1"), api.PathIncidents)
		var seen []string
		for _, in := range list {
			if in.Subject == subject && in.Cause.Name != "" && strings.Contains(causes, in.Cause.Name) {
				return true, nil
			}
			seen = append(seen, in.Subject+": "+in.Cause.Name)
		}
		return false, fmt.Errorf("%q, %v", seen, err)
	})
}

func TestIncident1_MemoryIsExhausted(t *testing.T) {
	w := startShop(t)
	n2 := w.Node("n2")
	w.confine(n2)
	w.hog(n2)
	w.awaitWeb("n1 n3")
	w.awaitCause("n2", "memory.exhaustion memory.cgroup-oom")
	w.awaitOutput("explain n2", "alarm memory.exhaustion", "The last vitals of n2")
}

func TestIncident2_HeartbeatStalls(t *testing.T) {
	w := startShop(t)
	n2 := w.Node("n2")
	w.await("the crmd of n2 has run long enough for its answer to count", func(contextT) (bool, error) {
		r, err := call[api.VitalsReport](w, n2, api.PathVitals)
		return len(r.Samples) > 5, err
	})
	signalled(w, n2, "corosyncd", syscall.SIGSTOP)
	w.awaitWeb("n1 n3")
	if n2.Powered() {
		t.Error("the web server was started elsewhere although n2 was not fenced")
	}
	w.awaitOutput("explain n2", "n2 was lost", "the network works", "start site")
	w.awaitCause("n2", "heartbeat.stall")
}

func TestIncident3_PrimaryHangs(t *testing.T) {
	if why := postgres.Missing(); why != "" {
		t.Skip(why)
	}
	w := startShop(t)
	n1, n2, writer := w.Node("n1"), w.Node("n2"), w.Net.Float(1).String()
	w.must(postgres.Init(w.ctx, n1, ""))
	w.hcs(fmt.Sprintf("database create shop pgdata=%s bindir=%s --ip %s/%d", postgres.Data, postgres.Programs(), writer,
		w.Net.Bits()))

	// While the replicas are copied, the web server hangs. It has to take its group with it.
	w.stopProcess(n2, w.awaitSupervised(n2, "site").PID)
	w.awaitWeb("n1 n3")
	w.awaitCause("site", "process.hung")
	w.awaitOutput("status", "but prefers n2.")

	w.await("both replicas confirm commits", func(ctx contextT) (bool, error) {
		out, err := n1.Exec(ctx, "hcs", "database", "status")
		return strings.Count(out, " yes ") == 3, fmt.Errorf("%s%v", out, err)
	})
	_, err := postgres.Ask(w.ctx, writer, "create table t (i int); insert into t values (1)")
	w.must(err)
	w.stopProcess(n1, w.awaitSupervised(n1, "shop").PID)
	w.await("another server takes writes", func(ctx contextT) (bool, error) {
		_, err := postgres.Ask(ctx, writer, "update t set i = 2 where i = 1")
		return err == nil, err
	})
	if rows, err := postgres.Ask(w.ctx, writer, "select i from t"); err != nil || rows != "2" {
		t.Errorf("the table has %q: %v", rows, err)
	}
	primary := postgres.Primary(w.ctx, w.Nodes())
	if primary == nil || primary == n1 {
		t.Fatalf("the primary is %v", primary)
	}
	w.awaitCause("shop", "process.hung")
	w.awaitOutput("status", "degraded · ", "shop      "+primary.Name)
	if events := w.Power.Events(); len(events) > 0 {
		t.Errorf("a node was fenced: %+v", events)
	}
}

func TestIncident5_Load169(t *testing.T) {
	if os.Getenv("HOLDFAST_LOAD") == "" {
		t.Skip("part of make watch") // the load average is the host's, and would disturb the tests beside this one
	}
	w := startShop(t)
	n2 := w.Node("n2")
	before := w.awaitSupervised(n2, "site")
	const hogs = "for i in $(seq 169); do (while :; do :; done) & done; wait"
	job, err := n2.Start(exec.Command("nice", "-n", "19", "sh", "-c", hogs))
	w.must(err)
	t.Cleanup(func() {
		_ = n2.PowerOff() // the cluster's end reports what is wrong
		_ = job.Wait()
	})
	w.awaitOutput("alarms n2", "cpu.overload", "throttle.high")
	w.awaitOutput("status", "degraded · ")
	w.hcs("resource create more ocf:holdfast:script command='sleep 1000' --wait")
	if after := w.awaitSupervised(n2, "site"); after.PID != before.PID {
		t.Errorf("the web server was restarted: %+v, then %+v", before, after)
	}
	for _, trouble := range w.troubles() {
		t.Error(trouble)
	}
}
