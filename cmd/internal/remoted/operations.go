package remoted

import (
	"context"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/metadata"
	"github.com/holdfast-ha/holdfast/crmd/executor"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/internal/remotelink"
)

const (
	// callTimeout bounds one call to the cluster, and the wait for an agent's metadata.
	callTimeout = 5 * time.Second
	// retryPause is the pause before a call is repeated.
	retryPause = 100 * time.Millisecond
)

// perform carries out what the worker says. Only the loop calls it.
func (d *Daemon) perform(outputs []worker.Output) {
	for _, o := range outputs {
		switch o := o.(type) {
		case worker.Remember:
			d.started.Keep(o.Started)
		case worker.Forget:
			d.started.Drop(o.Rsc)
		case worker.RememberArrival:
			d.started.Arrivals().Keep(o.Started)
		case worker.ForgetArrival:
			d.started.Arrivals().Drop(o.Rsc)
		case worker.Submit:
			wake(d.submitted)
			if _, err := d.exec.Submit(o.Op()); err != nil {
				d.perform(d.worker.Result(o.Rejected(err)))
			}
		case worker.Cancel:
			if !d.exec.Cancel(o.Rsc, o.Task, o.Interval) {
				d.worker.NothingToCancel(o)
			}
		case worker.Unregister:
			d.exec.Unregister(o.Rsc)
		case worker.Reset:
			d.log.Error("resetting this machine: cannot stop a resource whose ticket has expired", "rsc", o.Rsc)
			d.cfg.Reset()
		case worker.Leave:
			d.log.Info("left the resources running, because this node is in maintenance")
			d.leave()
		}
	}
	d.wakeReports()
}

func (d *Daemon) takeResult(r executor.Result) {
	if r.Deleted {
		return
	}
	result := worker.NewResult(r, func() (*metadata.Agent, error) {
		ctx, cancel := context.WithTimeout(d.running, callTimeout)
		defer cancel()
		return d.exec.Metadata(ctx, r.Op.Class, r.Op.Provider, r.Op.Type)
	})
	d.log.Info("operation ended", "op", r.Op.Key(), "status", r.Status, "rc", r.RC, "ms", r.ExecMs)
	_ = d.calls.Post(func(time.Time) { // fails only when the daemon ends
		d.perform(d.worker.Result(result))
		d.enforceLeases()
	})
}

func (d *Daemon) wakeReports() { wake(d.unsent) }

func wake(pending chan<- struct{}) {
	select {
	case pending <- struct{}{}:
	default:
	}
}

// sendReports delivers the worker's reports, and retries until the DC has taken them. A daemon that has not joined
// sends empty ones, from which the DC learns that it has restarted.
func (d *Daemon) sendReports(ctx context.Context) {
	for {
		var retry <-chan time.Time
		if link, _, _ := d.links.current(); link != nil && d.sendReport(ctx, link) != nil {
			retry = time.After(retryPause)
		}
		select {
		case <-d.unsent:
		case <-retry:
		case <-ctx.Done():
			return
		}
	}
}

func (d *Daemon) sendReport(ctx context.Context, link *remotelink.Link) error {
	var report api.RemoteUpdates
	err := d.calls.Do(ctx,
		func(time.Time) { report = api.RemoteUpdates{DC: d.worker.DC(), Updates: d.worker.Unsent()} })
	if err != nil {
		return err
	}
	ctx, cancel := d.links.whileCurrent(ctx, link)
	defer cancel()
	ctx, cancel = context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err := link.Client.Call(ctx, http.MethodPost, remotelink.PathUpdates, report, nil); err != nil {
		return err
	}
	if sent := report.Updates.Updates; len(sent) > 0 {
		return d.calls.Post(func(time.Time) { d.worker.Sent(sent[len(sent)-1].Seq) })
	}
	return nil
}
