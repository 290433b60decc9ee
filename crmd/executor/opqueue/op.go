// Package opqueue decides when each operation runs. A resource has one operation at a time, and a recurring operation runs
// again after its interval.
package opqueue

import (
	"maps"

	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// Op is an operation that was requested.
type Op struct {
	Rsc      string // the name in the operation history: instances of anonymous clones share it
	Instance string // OCF_RESOURCE_INSTANCE; "" is Rsc
	Class    string // ocf, systemd, lsb, service or stonith
	Provider string
	Type     string
	Task     string // start, stop, monitor, promote, demote, notify, migrate_to, reload-agent, ...
	// IntervalMs is 0 for an operation that runs once.
	IntervalMs   int64
	TimeoutMs    int64
	StartDelayMs int64 // before the first run
	Params       map[string]string
	Meta         map[string]string // without the prefix CRM_meta_
	// Secrets are known values of parameters that are kept out of the CIB. Values that are missing here are read when the
	// operation runs.
	Secrets map[string]string
	// BlockOnFail is set for on-fail=block: when the agent is killed, the processes that it has started are spared.
	BlockOnFail bool
	// Tag is returned with the results; the queue does not use it.
	Tag string
}

// Key returns a name such as db_monitor_10000.
func (o Op) Key() string { return lrm.OpKey(o.Rsc, o.Task, o.IntervalMs) }

// Recurring operations run until they are cancelled.
func (o Op) Recurring() bool { return o.IntervalMs > 0 }

// EndsRecurring reports whether an operation cancels the recurring ones of its resource. They expect the role and the
// parameters that it changes.
func (o Op) EndsRecurring() bool { return !o.Recurring() && o.Task != "monitor" && o.Task != "notify" }

// isConnecting reports whether an operation opens the connection to a remote node. It changes nothing while it waits,
// which over a broken path lasts for its whole timeout. So a stop need not wait for it.
func (o Op) isConnecting() bool {
	return lrm.IsConnectionAgent(o.Class, o.Provider, o.Type) && (o.Task == "start" || o.Task == "migrate_from")
}

// sameWork reports whether two operations do the same with the same parameters.
func (o Op) sameWork(p Op) bool {
	return o.Class == p.Class && o.Provider == p.Provider && o.Type == p.Type && o.Instance == p.Instance &&
		maps.Equal(o.Params, p.Params)
}

// Outcome is the result of one run.
type Outcome struct {
	Status lrm.Status
	RC     lrm.RC
	// ExitReason comes from the agent, or says why the operation could not be run.
	ExitReason string
	Output     string
	ExecMs     int64
	// Secrets are the values that were used for parameters that are kept out of the CIB.
	Secrets map[string]string
	// Hang is set with status Timeout: what the agent was doing when it was killed.
	Hang []HungProcess
}

// HungProcess is a process of an agent that did not answer in time.
type HungProcess struct {
	PID, PPID int
	Comm      string
	State     string // the kernel's letter: R, S, D (uninterruptible), T (stopped), ...
	WChan     string // kernel function in which it sleeps, "" if unknown
	Stack     []string
}

// Result is the report about an operation. A recurring operation has a report on its first run, and another one whenever
// its status or exit code differs from the last report.
type Result struct {
	Op     Op
	CallID int
	Outcome
	QueueMs int64 // the time from the request, or from the end of the interval, to the run
	// LastRun and LastRCChange are in seconds since the epoch. The latter is when a recurring operation first had this
	// result.
	LastRun, LastRCChange int64
	First                 bool // the first report for this CallID
	Changed               bool // a recurring operation's result differs from the report before
	// Cancelled: the operation was cancelled. Status is lrm.Cancelled, and RC is that of the last run.
	Cancelled bool
	// Deleted: the resource was unregistered meanwhile, so the result must not be recorded.
	Deleted bool
}

// Pending is an operation that has not ended, or that recurs.
type Pending struct {
	Op     Op
	CallID int
	State  State
	Since  int64 // in seconds since the epoch: the time of the request, of the start, or of the last end
}

// State of an operation in the queue.
type State uint8

// An operation waits for the ones before it, runs, or recurs and waits for its interval.
const (
	Queued State = iota
	Running
	Waiting
)

func (s State) String() string {
	switch s {
	case Running:
		return "running"
	case Waiting:
		return "waiting"
	default:
		return "queued"
	}
}
