package crmd

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/planner"
)

// serviceScript is an agent whose service is a process. Its monitor sees nothing of a process that was stopped.
const serviceScript = `#!/bin/sh
pid="$TEST_STATE/pid"
case "$1" in
start) setsid sleep 1000 </dev/null >/dev/null 2>&1 & echo $! >"$pid"; exit 0 ;;
stop) kill -9 $(cat "$pid") 2>/dev/null; rm -f "$pid"; exit 0 ;;
monitor) [ -e "$pid" ] && kill -0 $(cat "$pid") 2>/dev/null && exit 0; exit 7 ;;
meta-data) echo '<resource-agent name="Service"><version>1.1</version><parameters/><actions/></resource-agent>'; exit 0 ;;
esac
exit 3
`

// option sets a cluster option.
func (n *testNode) option(name, value string) {
	n.c.t.Helper()
	text := `<crm_config><cluster_property_set id="o"><nvpair id="o-` + name + `" name="` + name + `" value="` + value + `"/></cluster_property_set></crm_config>`
	if _, err := n.cib(api.CIBRequest{Op: "modify", Section: "crm_config", Input: text, AllowCreate: true, Client: "test"}); err != nil {
		n.c.t.Fatal(err)
	}
}

// service configures db, managed or not. crmd finds its processes on the whole host by the resource's name, so no lab
// cluster may use the same one.
func (n *testNode) service(managed bool) {
	n.c.t.Helper()
	text := `<resources><primitive id="supervised-db" class="ocf" provider="test" type="Service"><meta_attributes id="m"><nvpair id="m1" name="is-managed" value="` + strconv.FormatBool(managed) +
		`"/></meta_attributes><operations><op id="db-m" name="monitor" interval="1s"/></operations></primitive></resources>`
	if _, err := n.cib(api.CIBRequest{Op: "replace", Section: "resources", Input: text, Client: "test"}); err != nil {
		n.c.t.Fatal(err)
	}
}

// supervised is how the node watches the only resource that is active there.
func (n *testNode) supervised() api.Supervision {
	var list []api.Supervision
	if n.client.Call(n.c.t.Context(), "GET", api.PathSupervise, nil, &list) != nil || len(list) != 1 {
		return api.Supervision{}
	}
	return list[0]
}

func TestSupervision_KillsNothingThatTheClusterWouldNotBringBack(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, "[detector.\"process.hung\"]\nstopped = 1\n")
	c.schedule, c.proc = planner.Schedule, "/proc"
	n1 := c.node("n1")
	n1.write("ocf/resource.d/test/Service", serviceScript, 0o755)
	pidFile := filepath.Join(c.dir, "n1", "state", "pid")
	pid := func() int {
		raw, _ := os.ReadFile(pidFile)
		n, _ := strconv.Atoi(strings.TrimSpace(string(raw)))
		return n
	}
	t.Cleanup(func() {
		if p := pid(); p > 1 {
			_ = syscall.Kill(p, syscall.SIGKILL)
		}
	})
	c.up()
	n1.option("stonith-enabled", "false")
	n1.service(true)
	c.until("the process of db is watched", func() bool { x := n1.supervised(); return x.Monitored && x.Spared == "" && len(x.Processes) == 1 })
	db := pid()
	n1.option("maintenance-mode", "true")
	c.until("its monitor has ended", func() bool { x := n1.supervised(); return !x.Monitored && x.Spared != "" })
	if err := syscall.Kill(db, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	hangs := func() bool {
		x := n1.supervised()
		return len(x.Processes) == 1 && x.Processes[0].State == "T" && x.Processes[0].For > 2*time.Second.Milliseconds()
	}
	c.until("db has hung for twice the time that it may", hangs)
	n1.service(false)
	n1.option("maintenance-mode", "false")
	c.until("db is monitored again, and not managed", func() bool { x := n1.supervised(); return x.Monitored && x.Spared != "" })
	time.Sleep(time.Second) // ten samples
	if !hangs() || pid() != db {
		t.Fatalf("the process of db was touched: %+v", n1.supervised())
	}
	n1.service(true)
	c.until("db is started anew once the cluster manages it", func() bool { p := pid(); return p > 0 && p != db })
}
