// Package rscwait waits for a cluster to settle, and restarts resources.
package rscwait

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/cib/upgrade"
	"github.com/holdfast-ha/holdfast/internal/slowwait"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/whatif"
	"github.com/holdfast-ha/holdfast/tools/cibclient"
	"github.com/holdfast-ha/holdfast/tools/cli"
	"github.com/holdfast-ha/holdfast/tools/crmclient"
	"github.com/holdfast-ha/holdfast/tools/output"
	"github.com/holdfast-ha/holdfast/tools/program"
)

// Waiter waits for a cluster.
type Waiter struct {
	Env  *cli.Env
	Conn *cibclient.Conn
	Out  *output.Out
	// Timeout is when to give up.
	Timeout time.Duration
}

// DefaultTimeout is how long a cluster may take to settle when nobody says otherwise.
const DefaultTimeout = time.Hour

// interval is how often the cluster is looked at.
const interval = 500 * time.Millisecond

// Settle waits until the cluster has nothing to do. For a resource that is started and stopped again and again nobody
// waits: it is named, and the rest counts.
func (w *Waiter) Settle(ctx context.Context) error {
	defer slowwait.Begin(ctx, slowwait.Wait{For: "the cluster to finish its actions; see: hcs status"})()
	deadline := time.Now().Add(w.Timeout)
	repeats := account.Repeats{}
	for {
		r, err := w.plan(ctx)
		if err != nil {
			return err
		}
		repeats.Look(r.Model)
		pending, endless := pending(r, repeats)
		idle, err := w.idle(ctx, r.Model)
		if err != nil || len(pending) == 0 && (idle || len(endless) > 0) {
			for _, name := range endless {
				w.Out.Errorf("%s keeps starting and stopping; not waiting for it", name)
			}
			return err
		}
		if time.Now().After(deadline) {
			w.report(pending)
			return program.Faultf(api.CodeTimeout, "")
		}
		if err := pause(ctx); err != nil {
			return err
		}
	}
}

// pause waits a moment.
func pause(ctx context.Context) error {
	select {
	case <-time.After(interval):
		return nil
	case <-ctx.Done():
		return program.Exit(api.CodeError)
	}
}

// report lists what the cluster still has to do.
func (w *Waiter) report(pending []*action.Action) {
	text := "Pending actions:"
	for _, a := range pending {
		text += fmt.Sprintf("\n\tAction %d: %s", a.ID, a.Key())
		if a.Node != nil {
			text += "\ton " + a.Node.Name
		}
	}
	w.Out.Info("%s", text)
}

// pending is what the scheduler would have done now, without what is done to resources that never come to rest. Those
// are endless.
func pending(r *sched.Result, repeats account.Repeats) (pending []*action.Action, endless []string) {
	for _, a := range r.Transition.Steps {
		if !a.Is(action.Runnable) || a.Is(action.Optional) || a.Is(action.Pseudo) || a.Task == "notify" {
			continue
		}
		if a.Rsc == nil || !repeats.Endless(a.Rsc.ID) {
			pending = append(pending, a)
		} else if !slices.Contains(endless, a.Rsc.ID) {
			endless = append(endless, a.Rsc.ID)
		}
	}
	return pending, endless
}

// plan runs the scheduler on the CIB as it is.
func (w *Waiter) plan(ctx context.Context) (*sched.Result, error) {
	doc, err := w.read(ctx)
	if err != nil {
		return nil, err
	}
	return whatif.Plan(sched.Input{Doc: doc, Now: time.Now().Unix(), Zone: time.Local}, sched.Options{}).Result, nil
}

func (w *Waiter) read(ctx context.Context) (*cibxml.Element, error) {
	doc, err := w.Conn.Query(ctx, "")
	if err == nil {
		doc, err = upgrade.ToCurrent(doc)
	}
	if err != nil {
		return nil, program.Faultf(cli.ExitCode(err), "Could not obtain the current CIB: %v", err)
	}
	return doc, nil
}

// idle reports whether the DC has carried out its last plan and nothing of earlier ones is under way. A file has no DC.
func (w *Waiter) idle(ctx context.Context, m *model.Model) (bool, error) {
	if !w.Conn.Live() {
		return true, nil
	}
	if underWay(m) {
		return false, nil
	}
	crm := crmclient.New(w.Env)
	defer crm.Close()
	s, err := crm.Status(ctx, "")
	if err == nil && s.DC != "" && s.DC != s.Node {
		s, err = crm.Status(ctx, s.DC)
	}
	if err != nil {
		return false, nil // the DC is changing
	}
	return s.DC != "" && s.State == "S_IDLE" && s.Pending == 0, nil
}

// underWay reports whether some node still starts or stops something. A plan does not contain that when the resource was deleted meanwhile and may
// not be stopped.
func underWay(m *model.Model) bool {
	for _, n := range m.Nodes {
		if !m.State.Node(n).Online {
			continue
		}
		for _, h := range n.Records {
			if slices.ContainsFunc(h.Ops, func(o *model.Op) bool { return o.IntervalMs <= 0 && o.Status == int(lrm.Pending) }) {
				return true
			}
		}
	}
	return false
}
