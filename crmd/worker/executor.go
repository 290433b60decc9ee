package worker

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/cib/metadata"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
	"github.com/holdfast-ha/holdfast/crmd/history"
)

// Op returns the operation for the executor.
func (s Submit) Op() opqueue.Op {
	o := s.Order
	return opqueue.Op{Rsc: o.Rsc, Class: o.Class, Provider: o.Provider, Type: o.Type, Task: o.Task,
		IntervalMs: o.Interval, TimeoutMs: o.Timeout, StartDelayMs: o.Delay, Params: o.Params, Meta: o.Meta,
		Secrets: s.Secrets, BlockOnFail: o.Meta["on_fail"] == "block", Tag: o.Key}
}

// Rejected returns the result of an operation that the executor has not taken.
func (s Submit) Rejected(err error) Result {
	return Result{Order: s.Order, CallID: -1, Status: lrm.Error, RC: lrm.RCError, ExitReason: err.Error()}
}

// NewResult converts a result of the executor. describe reads the agent's metadata, which says which parameters count
// for which digest. Without it, the operation counts all the same.
func NewResult(r opqueue.Result, describe func() (*metadata.Agent, error)) Result {
	op := r.Op
	result := Result{
		Order: api.Order{Kind: api.OrderOp, Key: op.Tag, Rsc: op.Rsc, Class: op.Class, Provider: op.Provider,
			Type: op.Type, Task: op.Task, Interval: op.IntervalMs, Timeout: op.TimeoutMs, Params: op.Params,
			Meta: op.Meta, FeatureSet: cib.FeatureSet},
		CallID: r.CallID, Status: r.Status, RC: r.RC, ExitReason: r.ExitReason, LastChange: r.LastRCChange,
		ExecMs: r.ExecMs, QueueMs: r.QueueMs, Again: !r.First, Secrets: r.Secrets}
	result.waitedForDisk = slices.ContainsFunc(r.Hang, func(p opqueue.HungProcess) bool { return p.State == "D" })
	if r.RC != 0 || r.Status != 0 {
		result.Output = r.Output
	}
	if (op.Class == "ocf" || op.Class == "stonith") && op.Task != "stop" {
		if agent, err := describe(); err == nil {
			restart, reloads := agent.RestartParams()
			result.Agent = history.Parameters{Reloads: reloads, Restart: restart, Private: agent.SecureParams()}
		}
	}
	return result
}

// Disown makes the next Enlist succeed, whatever its generation. It is for a remote node, whose host has compared them.
func (w *Worker) Disown() { w.dc = "" }
