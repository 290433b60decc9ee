package api

import "github.com/holdfast-ha/holdfast/cib/lrm"

// Order kinds: what a DC tells a node to do.
const (
	OrderOp        = "op"         // run an operation
	OrderCancel    = "cancel"     // end a recurring operation
	OrderDelete    = "delete"     // forget a resource: its recurring operations and its history
	OrderClearFail = "clear-fail" // forget the recorded failure of an operation
	OrderExpect    = "expect"     // a resource is going to be sent live to the node
	OrderWithdraw  = "withdraw"   // the order with this key is not to be carried out, unless it has arrived
	OrderFail      = "fail"       // record that a resource has failed
	OrderShutdown  = "shutdown"   // the node's resources are stopped: leave the cluster
)

// Order is an instruction of the DC to a node. Orders to one node arrive in the order in which they were
// given; an order that arrives twice (same Key) is carried out once.
type Order struct {
	Kind string `json:"kind"`
	// Key is the transition key; the result carries it. It identifies the order.
	Key string `json:"key"`
	// Rsc is the resource's name in the history: for an anonymous clone's instance the name without number.
	Rsc      string `json:"rsc,omitempty"`
	Class    string `json:"class,omitempty"`
	Provider string `json:"provider,omitempty"`
	Type     string `json:"type,omitempty"`
	// Task and Interval (ms) name the operation.
	Task     string `json:"task,omitempty"`
	Interval int64  `json:"interval,omitempty"`
	Timeout  int64  `json:"timeout,omitempty"`
	Delay    int64  `json:"delay,omitempty"`
	// Params are the resource's parameters, Meta the CRM_meta_* ones without that prefix.
	Params map[string]string `json:"params,omitempty"`
	Meta   map[string]string `json:"meta,omitempty"`
	// OpParams are those of Params that are configured for this operation only.
	OpParams map[string]string `json:"op_params,omitempty" older:"omit"`
	// Ends are the timeouts, in ms, of the tasks that end what the operation starts or looks after.
	Ends map[string]int64 `json:"ends,omitempty" older:"omit"`
	// Waited is for how many ms the throttle held the operation back; it is part of the recorded queue time.
	Waited int64 `json:"waited,omitempty"`
	// FeatureSet is the DC's, for the record.
	FeatureSet   string `json:"feature_set,omitempty"`
	ShutdownLock string `json:"shutdown_lock,omitempty"`
	// Reason and At, in seconds since the epoch, describe the failure of an OrderFail.
	Reason string `json:"reason,omitempty" older:"omit"`
	At     int64  `json:"at,omitempty" older:"omit"`
}

// NodeUpdate is what a node reports to its DC, in the order in which it happened.
type NodeUpdate struct {
	// Seq counts the updates of one session of a crmd; the DC acknowledges it.
	Seq uint64 `json:"seq"`
	// Rsc is the resource whose history changed; XML is its new lrm_resource element, "" when it is gone.
	Rsc string `json:"rsc,omitempty"`
	XML string `json:"xml,omitempty"`
	// Event is the result that caused the change, if one did.
	Event *OpEvent `json:"event,omitempty"`
	// Longer is set when an operation begins that the node gives more time than was ordered.
	Longer *Longer `json:"longer,omitempty" older:"omit"`
}

// Longer is the timeout, in ms, that an ordered operation has.
type Longer struct {
	Key     string `json:"key"` // transition key
	Timeout int64  `json:"timeout"`
}

// OpEvent is the result of an operation or of an order.
type OpEvent struct {
	Key string `json:"key"` // transition key
	Rsc string `json:"rsc"`
	Op  lrm.Op `json:"op"`
	// Recorded is false for results that leave no history (notify, cancel, delete).
	Recorded bool `json:"recorded"`
	// Cancelled is set when the event confirms that a recurring operation has ended.
	Cancelled bool `json:"cancelled,omitempty"`
	// Output is the end of what a failed agent wrote, for the log and the incident.
	Output string `json:"output,omitempty"`
	// Hang is what a process was doing that gave no answer.
	Hang *Hang `json:"hang,omitempty"`
	// Params are those with which a resource runs that was sent to another node.
	Params map[string]string `json:"params,omitempty" older:"omit"`
	// Fatal tells that the resource is to leave the node because of this failure.
	Fatal bool `json:"fatal,omitempty"`
	// Retry is set if the node has deleted the history by itself. The DC then clears the fail counts.
	Retry *Retry `json:"retry,omitempty" older:"omit"`
}

// Retry says why a resource may be able to run where its start or probe has failed.
type Retry struct {
	// Appeared is new on the node, such as "interface eth1". It is empty after a timer or a repeated probe.
	Appeared string `json:"appeared,omitempty"`
}

// Hang is the moment at which an agent or a service was found not to answer.
type Hang struct {
	At     int64  `json:"at"`
	Reason string `json:"reason"`
	// Starved says how the host was short of something then, "" when it was not.
	Starved   string        `json:"starved,omitempty"`
	Processes []HungProcess `json:"processes,omitempty"`
	// Host is how the node was.
	Host *Digest `json:"host,omitempty"`
}

// HungProcess is one of the processes.
type HungProcess struct {
	PID   int    `json:"pid"`
	PPID  int    `json:"ppid"`
	Comm  string `json:"comm"`
	State string `json:"state"` // the kernel's letter
	WChan string `json:"wchan,omitempty"`
	// Stack is its kernel stack, innermost function first.
	Stack []string `json:"stack,omitempty"`
}

// Generation orders the leaders that a cluster had: a node takes orders from the newest that enlisted it.
type Generation struct {
	Epoch uint64 `json:"epoch"` // cluster epoch: higher whenever raft was started anew by survivors
	Ring  uint64 `json:"ring"`  // sequence of the view in which the DC took office
	Term  uint64 `json:"term"`  // raft term
}

// Before reports whether g is older than o.
func (g Generation) Before(o Generation) bool {
	if g.Epoch != o.Epoch {
		return g.Epoch < o.Epoch
	}
	if g.Ring != o.Ring {
		return g.Ring < o.Ring
	}
	return g.Term < o.Term
}

// Enlist is a DC's demand that a node take its orders and report to it.
type Enlist struct {
	DC         string     `json:"dc"`
	Generation Generation `json:"generation"`
	// Leases tells a remote node that this DC renews them. Otherwise the node drops those that it has.
	Leases bool `json:"leases,omitempty" older:"omit"`
}

// Enlisted is the node's answer: everything that it knows of what it runs.
type Enlisted struct {
	Node string `json:"node"`
	// Session identifies this start of the node's crmd; a new one has an empty history and must be probed.
	Session    string `json:"session"`
	FeatureSet string `json:"feature_set"`
	// Boot is the kernel's boot ID of a remote node, and Leases says that it has some.
	Boot   string `json:"boot,omitempty"`
	Leases bool   `json:"leases,omitempty"`
	// Seq is the last update that the answer contains.
	Seq uint64 `json:"seq"`
	// History are the lrm_resource elements.
	History []string `json:"history"`
	// Unseen are the lrm_resource elements of resources that an earlier session started, and that nobody has asked for in
	// this one.
	Unseen []string `json:"unseen,omitempty"`
	// Sent are the nodes to which an earlier session has begun to send resources live, by resource. For what it expects, the node names itself.
	Sent map[string]string `json:"sent,omitempty" older:"omit"`
	// Told are the notifications before an operation that were not followed by the ones after it.
	Told []Order `json:"told,omitempty" older:"omit"`
	// Running are the orders whose operations have not ended.
	Running []Order `json:"running,omitempty"`
	// Unsent are results that no DC has acknowledged; History already reflects them.
	Unsent []OpEvent `json:"unsent,omitempty"`
	// Cores, Mode and Jobs, the most jobs that the node takes at once, are for the DC's throttle.
	Cores int    `json:"cores"`
	Mode  string `json:"mode"`
	Jobs  int    `json:"jobs,omitempty"`
	// Fresh tells that the node has no configuration log: it is new, or lost its disk.
	Fresh bool `json:"fresh,omitempty"`
}

// Orders are instructions of one DC, oldest first.
type Orders struct {
	DC         string     `json:"dc"`
	Generation Generation `json:"generation"`
	Orders     []Order    `json:"orders"`
	// Session, if set, is the only run of the daemon that may carry them out.
	Session string `json:"session,omitempty" older:"omit"`
	// Leases, if set, replace those of a remote node.
	Leases *RemoteLeases `json:"leases,omitempty" older:"omit"`
}

// Updates are reports of one node to its DC, oldest first.
type Updates struct {
	Node    string       `json:"node"`
	Session string       `json:"session"`
	Updates []NodeUpdate `json:"updates"`
	Mode    string       `json:"mode"`
	Jobs    int          `json:"jobs,omitempty"`
	// Lost tells that updates were dropped because nobody took them: the node has to be enlisted anew.
	Lost bool `json:"lost,omitempty"`
}

// LogPosition is a position in the configuration log: an entry, and the cluster epoch.
type LogPosition struct {
	Epoch uint64 `json:"epoch"`
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
}

// Mirror is a step of the status section from the DC to a follower.
type Mirror struct {
	// Full is the whole section; Patch the difference to the one before (a format-2 diff of two documents
	// that hold only the status). One of them is set.
	Full       string `json:"full,omitempty"`
	Patch      string `json:"patch,omitempty"`
	NumUpdates int    `json:"num_updates"`
	Acting     bool   `json:"acting,omitempty"`
	// Version is that of the DC's CIB. By it a follower knows that its configuration is behind.
	Version string `json:"version,omitempty"`
	// Log is how far the configuration log is committed.
	Log LogPosition `json:"log,omitzero"`
	// Tickets is the revision of the tickets in the section.
	Tickets int64 `json:"tickets,omitempty"`
	// Every is how often, in ms, the DC says at least that it is there: a follower that hears less has lost it.
	Every int64 `json:"every,omitempty"`
}
