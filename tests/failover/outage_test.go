package failover

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// sh runs a shell command on a node, and fails the test if that fails.
func (w *world) sh(n *lab.Node, command string) string {
	w.T.Helper()
	ctx, cancel := context.WithTimeout(w.Ctx, trial.Limit)
	defer cancel()
	out, err := n.Exec(ctx, "sh", "-ec", command)
	if err != nil {
		w.T.Fatalf("%s on %s: %s %v", command, n.Name, out, err)
	}
	return out
}

// moveTo moves j1 to a node by a command on that node.
func (w *world) moveTo(n *lab.Node) {
	w.T.Helper()
	w.sh(n, "crm_resource --clear -r j1")
	w.Until("j1 runs on "+n.Name, func(ctx context.Context) (bool, error) {
		// The move is refused while the node's copy of the status shows j1 there, which may be outdated.
		w.sh(n, "crm_resource --move -r j1 --node "+n.Name+" || true")
		return w.Running(ctx)["j1"] == n.Name, nil
	})
}

func (w *world) expectNoFence() {
	w.T.Helper()
	for _, n := range w.Nodes() {
		if w.asked(n.Name, "off", "reboot") > 0 {
			w.T.Errorf("%s was fenced", n.Name)
		}
	}
	w.Once()
}

func TestLinks_NoConnectionStaysOnALinkThatIsDown(t *testing.T) {
	w := startWith(t, holdfast.Options{Options: lab.Options{Nodes: 3, Links: 2}}, 1)
	n := trial.Others(w.Nodes(), w.Idle())[0]
	for link := range 2 {
		w.Must(w.Net.Pull(n.ID, link, true))
		// TCP by itself would keep an idle connection for half a minute, and the status stream for 15 s.
		w.prints(n, fmt.Sprintf("ss -Htn state established src %s | wc -l | sed 's/^/open:/'", n.Addr(link)), "open:0")
		if !strings.Contains(n.Console(), "reset the connections to a node") {
			t.Error("the connections have ended by a timeout")
		}
		w.moveTo(trial.Others(w.Nodes(), n)[0])
		w.moveTo(n)
		w.Must(w.Net.Pull(n.ID, link, false))
		w.prints(n, "hcs links | grep -c down | sed 's/^/down:/'", "down:0")
	}
	w.expectNoFence()
}

func TestLinks_ANodeBehindASmallMTUKeepsWorking(t *testing.T) {
	w := start(t, 3, 1)
	n := trial.Others(w.Nodes(), w.Idle())[0]
	for _, o := range trial.Others(w.Nodes(), n) {
		narrow := fabric.Impairment{MTU: 1200}
		w.Must(errors.Join(w.Net.Impair(n.ID, o.ID, 0, narrow), w.Net.Impair(o.ID, n.ID, 0, narrow)))
	}
	w.sh(n, "hcs resource meta j1 description="+strings.Repeat("x", 5000)+" --force")
	w.moveTo(n)
	w.prints(n, "hcs links", "The path MTU to")
	w.expectNoFence()
}

func TestFullRun_FailsNoOperationAndRaisesAnAlarm(t *testing.T) {
	w := startWith(t, holdfast.Options{Options: lab.Options{Nodes: 2},
		Before: "mkdir -p /run/lab-state; mount -t tmpfs tmpfs /run/lab-state"}, 1)
	n := w.WaitRunning("j1")
	w.sh(n, "mount -o remount,size=16m /run")
	// An agent that runs while /run fills up frees its ledger entry afterwards, which leaves space for the next one.
	w.prints(n, "cat /dev/zero >>/run/full; hcs alarms", "agents.shortage")
	w.moveTo(trial.Others(w.Nodes(), n)[0])
	w.moveTo(n)
	if status := w.sh(n, "cibadmin -Q -o status"); strings.Contains(status, "fail-count") {
		t.Errorf("an operation has failed: %s", status)
	}
	w.expectNoFence()
}

func TestTickets_SurviveTheRestartOfEveryCrmd(t *testing.T) {
	w := start(t, 3, 1)
	n1 := w.Node("n1")
	restartAll := func() {
		for _, n := range w.Nodes() {
			_, err := n.Signal("crmd", syscall.SIGKILL)
			w.Must(err)
		}
		w.sh(n1, "crm_node --name") // it waits for the restart
		w.Idle()
	}
	for _, c := range []struct{ change, granted string }{{"--grant", "true"}, {"--revoke", "false"}} {
		w.sh(n1, "crm_ticket -t site --force "+c.change)
		restartAll()
		for _, n := range w.Nodes() {
			w.prints(n, "crm_ticket -t site -G granted --quiet", c.granted)
		}
	}
	w.expectNoFence()
}

// The node that stays has discarded its configuration log when it rejoined, and needs a vote to go on alone.
func TestRollingRestart_OfTwoNodesWithoutAPause(t *testing.T) {
	w := start(t, 2, 1)
	for round := range trial.Runs(2) {
		joins, leaves := w.Nodes()[round%2], w.Nodes()[1-round%2]
		w.sh(joins, "lab-stack stop")
		w.prints(leaves, "hcs resource meta j1 priority="+fmt.Sprint(round)+" && echo written", "written")
		w.sh(joins, "lab-stack start")
		w.sh(leaves, "until crm_node --partition | grep -q "+joins.Name+"; do :; done; lab-stack stop")
		w.prints(joins, "hcs resource meta j1 priority=99 && echo written", "written")
		w.Until("j1 runs on "+joins.Name, func(ctx context.Context) (bool, error) {
			return w.Running(ctx)["j1"] == joins.Name, nil
		})
		w.sh(leaves, "lab-stack start")
		w.Idle()
	}
	w.expectNoFence()
}

func TestRemovedNode_CanBeStopped(t *testing.T) {
	w := start(t, 3, 1)
	n3 := w.Node("n3")
	w.sh(n3, "lab-stack stop")
	w.sh(w.Node("n1"), "hcs node remove n3 --yes")
	w.sh(n3, "lab-stack start")
	w.prints(n3, "crm_node --partition | sed s/^/members:/", "members:n3")
	w.sh(n3, "lab-stack stop")
	w.expectNoFence()
}

func TestApply_LeavesWhatAgentsKeepInTheCIB(t *testing.T) {
	w := start(t, 2, 1)
	n1 := w.Node("n1")
	note := func(master string) string {
		return "export OCF_RESOURCE_INSTANCE=j1; crm_attribute -t crm_config -s redis -n REPL_INFO -v " + master +
			"; crm_attribute -N n2 -l forever -n data-status -v " + master
	}
	w.sh(n1, "crm_attribute -N n2 -l forever -n rack -v a; "+note("old"))
	exported := w.sh(n1, "hcs config export | tee /tmp/cluster.toml")
	if strings.Contains(exported, "REPL_INFO") || strings.Contains(exported, "data-status") {
		t.Errorf("the export has agent state:\n%s", exported)
	}
	w.sh(n1, "crm_attribute -N n2 -l forever -n rack -v b; "+note("new"))
	w.sh(n1, "hcs apply /tmp/cluster.toml --yes")
	got := w.sh(n1, "crm_attribute -t crm_config -n REPL_INFO -Gq; "+
		"for name in data-status rack; do crm_attribute -N n2 -l forever -n $name -Gq; done")
	if got := strings.Join(strings.Fields(got), " "); got != "new new a" {
		t.Errorf("the agent's property, its attribute and the administrator's are %q", got)
	}
}

func TestReadOnlyFileSystems_FailNoOperation(t *testing.T) {
	w := startWith(t, holdfast.Options{Options: lab.Options{Nodes: 2},
		Before: "mkdir -p /run/lab-state; mount -t tmpfs tmpfs /run/lab-state"}, 1)
	n := w.WaitRunning("j1")
	// A file system with files open for writing cannot be remounted, so a read-only bind mount covers it.
	for _, dir := range []string{"/run", "/var/lib/holdfast", "/tmp"} {
		w.sh(n, "mount --rbind "+dir+" "+dir)
		w.prints(n, "mount -o remount,bind,ro "+dir+" && echo remounted", "remounted") // it is busy during a write
	}
	w.sh(n, "! touch /run/holdfast/probe")
	w.moveTo(trial.Others(w.Nodes(), n)[0])
	w.moveTo(n)
	w.prints(n, "hcs alarms", "agents.shortage")
	if status := w.sh(n, "cibadmin -Q -o status"); strings.Contains(status, "fail-count") {
		t.Errorf("an operation has failed: %s", status)
	}
	w.expectNoFence()
}
