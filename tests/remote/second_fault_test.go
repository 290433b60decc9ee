package remote

import (
	"context"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// separateDC returns the host of the connection, and another node that it has made the DC if necessary.
func (w *world) separateDC() (host, dc *lab.Node) {
	w.T.Helper()
	if host, dc = w.awaitHost(), w.Idle(); dc == host {
		dc = trial.Others(w.Nodes(), host)[0]
		w.transferDC(host, dc)
	}
	return host, dc
}

func TestRemoteNode_IsNotFencedForTheHangOfItsHost(t *testing.T) {
	t.Parallel()
	w := start(t)
	host, dc := w.separateDC()
	check := w.watchRemote()
	_, err := host.Signal("crmd", syscall.SIGSTOP)
	w.Must(err)
	since := time.Now()
	w.run(dc, "crm_resource --refresh -r j1 -N n4") // the first action that the host has to relay
	w.Until("the DC blames the host", func(ctx context.Context) (bool, error) {
		events, err := holdfast.Timeline(ctx, dc, since)
		return slices.ContainsFunc(events, func(e api.TimelineEvent) bool {
			return strings.Contains(e.Text, "crmd on "+host.Name+" does not answer")
		}), err
	})
	_, err = host.Signal("crmd", syscall.SIGCONT)
	w.Must(err)
	w.Idle()
	check("a hang of its host's crmd")
	w.proveMonitored()
	w.Once()
}

func TestRemoteNode_IsNotTakenForDrainedAfterARefreshDuringAStop(t *testing.T) {
	t.Parallel()
	w := start(t)
	host, dc := w.separateDC()
	w.Must(w.Fault("j1", "stop", "n4", "delay 10000"))
	w.Must(w.Fault("db", "demote", "n4", "delay 10000"))
	w.run(dc, `cibadmin --delete -X '<primitive id="n4"/>'`)
	w.awaitOutput(dc, `cibadmin -Q -o status | grep 'call-id="-1"'`, "j1_stop_0", "db_demote_0")
	w.cutPath(host)
	w.run(dc, "hcs resource refresh")
	w.awaitServices("members")
	w.awaitState(w.remote, "j1", "")
	w.Once()
}
