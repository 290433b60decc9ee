package remote

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

func (w *world) cutMembers() {
	w.T.Helper()
	for _, n := range w.Nodes() {
		w.Must(n.PowerOff())
	}
}

func (w *world) awaitState(n *lab.Node, resource, want string) {
	w.T.Helper()
	w.Until(fmt.Sprintf("%s is %q on %s", resource, want, n.Name),
		func(context.Context) (bool, error) { return readState(n, resource) == want, nil })
}

// awaitLease returns the end of the remote node's lease, on its own clock, once that is before a limit.
func (w *world) awaitLease(limit time.Duration) time.Duration {
	w.T.Helper()
	var file struct{ Leases []struct{ End time.Duration } }
	w.Until("the remote node has a lease", func(context.Context) (bool, error) {
		data, err := w.remote.ReadFile("/run/holdfast/remote/leases.json")
		if err == nil {
			err = json.Unmarshal(data, &file)
		}
		return len(file.Leases) == 1 && file.Leases[0].End < limit, err
	})
	return file.Leases[0].End
}

func TestRemoteNode_IsAskedInsteadOfFenced(t *testing.T) {
	t.Parallel()
	w := start(t)

	// The host is lost while one other member is in standby, and the last one in maintenance.
	host, check := w.awaitHost(), w.watchRemote()
	others := trial.Others(w.Nodes(), host)
	w.run(host, "crm_standby -v on -N "+others[0].Name+"; crm_attribute -n maintenance -v true -N "+others[1].Name)
	w.Idle()
	w.Power.Behave(host.Name, power.Behaviour{KeepOff: true})
	w.Must(host.PowerOff())
	w.awaitHost(host)
	check("the loss of the only active member")
	w.proveMonitored()
	w.Power.Behave(host.Name, power.Behaviour{})
	w.run(w.member(), "crm_standby -v off -N "+others[0].Name+"; crm_attribute -n maintenance -D -N "+others[1].Name)

	w.Must(host.PowerOn(w.Ctx))
	w.Must(w.WaitMembers(w.Ctx, w.Nodes(), w.Nodes()))

	// The address is mistyped.
	w.run(w.Idle(), "crm_resource -r n4 -p server -v "+w.Net.Float(0).String())
	w.awaitServices("members")
	w.run(w.Idle(), "crm_resource -r n4 -p server -v "+w.remote.Addr(0).String())
	w.awaitServices("n4")

	// The connection is deleted in maintenance, so nothing is drained before the power fails.
	w.run(w.Idle(), `crm_attribute -n maintenance-mode -v true && cibadmin --delete -X '<primitive id="n4"/>'`)
	w.cutMembers()
	w.Must(w.PowerOnAll(w.Ctx))
	w.awaitOutput(w.member(), "crm_mon -1", "Started n4")
	w.run(w.Idle(), "crm_attribute -n maintenance-mode -D")
	w.awaitServices("members")
	w.awaitOutput(w.member(), "cibadmin -Q -o status | grep -c 'uname=.n4.'", "0")

	// A drained node is known to be clean, also when it is off while the cluster starts.
	w.Must(w.remote.PowerOff())
	w.Modify("resources", "<resources>"+holdfast.ConnectionXML(w.remote)+"</resources>")
	w.Idle()
	w.cutMembers()
	for _, n := range w.Nodes() {
		w.Must(n.PowerOn(w.Ctx))
	}
	w.awaitServices("members")
	if n := w.countFences("n4"); n > 0 {
		t.Errorf("n4 was fenced %d times", n)
	}
	w.Once()
}

func TestRemoteNode_DoesNotOutliveATicket(t *testing.T) {
	t.Parallel()
	w := start(t)
	grant := func(length time.Duration) {
		w.run(w.Idle(), fmt.Sprintf("crm_ticket -t site --force -g -S expires -v %d", time.Now().Add(length).Unix()))
	}
	grant(time.Hour)
	check := w.watchRemote()
	w.Modify("constraints", `<constraints>
<rsc_ticket id="site-db" ticket="site" rsc="db-clone" rsc-role="Promoted" loss-policy="demote"/></constraints>`)
	longEnd := w.awaitLease(math.MaxInt64)
	check("a ticket constraint")
	grant(10 * time.Second)
	w.awaitLease(longEnd - time.Minute)
	w.cutMembers()
	_, err := w.remote.Signal("holdfast-remote", syscall.SIGKILL)
	w.Must(err)
	w.awaitState(w.remote, "db", "started")
	if readState(w.remote, "j1") != "started" {
		t.Error("a resource without a ticket was stopped")
	}
	w.Once()
}
