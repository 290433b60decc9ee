// Package graph is the transition graph: the actions of a plan, and for each action the ones that it waits for.
package graph

import "github.com/holdfast-ha/holdfast/cib/cibxml"

// Kind is how an action is carried out.
type Kind uint8

const (
	// Pseudo actions are done as soon as they are ready; they only connect orderings.
	Pseudo Kind = iota
	// Resource actions are run by a node's executor.
	Resource
	// Cluster actions are done by the controller: fencing, shutdown, deleting fail counts and history.
	Cluster
)

// Tasks of cluster actions.
const (
	TaskFence            = "stonith"
	TaskShutdown         = "do_shutdown"
	TaskClearFailCount   = "clear_failcount"
	TaskDeleteHistory    = "lrm_delete"
	TaskMaintenanceNodes = "maintenance_nodes"
	TaskCancel           = "cancel"
	TaskDelete           = "delete"
	TaskNotify           = "notify"
)

// Infinity is the highest score and priority.
const Infinity = 1000000

// Graph is the result of one scheduler run, ready to be executed. It is not changed afterwards.
type Graph struct {
	TransitionID int
	// ClusterDelay, StonithTimeout and BatchLimit are cluster options as text, for the XML. The fields after them have the
	// values that the engine uses.
	ClusterDelay, StonithTimeout, BatchLimit string
	ClusterDelayMs, StonithTimeoutMs         int64
	BatchLimitN                              int    // 0: only the throttle limits
	MigrationLimit                           int    // 0 or less: none
	FailedStopOffset, FailedStartOffset      string // INFINITY or a number
	RecheckBy                                int64  // epoch seconds at which a rule or an expiry changes something; 0 never
	Synapses                                 []*Synapse
}

// Synapse is an action with the actions that must be confirmed before it may start.
type Synapse struct {
	ID       int
	Priority int
	Action   *Action
	// Inputs are sorted by action id. If an input is not in the graph itself, it can never be confirmed, so its synapse
	// never fires.
	Inputs []*Action
}

// Action is one node of the graph.
type Action struct {
	ID          int
	Kind        Kind
	Task        string
	Key         string // operation_key
	InternalKey string // internal_operation_key, "" when equal
	Node        string // name of the node that runs it; "" for most pseudo actions
	NodeUUID    string
	Router      string // cluster node that hosts the connection when Node is a remote or guest node
	// ShutdownLock is the time to record with the result, as text; "" for none.
	ShutdownLock string
	Resource     *Primitive
	// Downed are the uuids of nodes that are expected to go down by this action.
	Downed []string
	// Maintenance is for maintenance_nodes actions: the uuid of each node, with "1" when it is in maintenance and "0"
	// otherwise.
	Maintenance []cibxml.Attr
	// Attrs are the children <attributes>, sorted by name: parameters and CRM_meta_*.
	Attrs []cibxml.Attr
	// Params are the <param> children, for names that start with a digit.
	Params []cibxml.Attr
	// Ends are the timeouts, in ms, of the operations that end the resource which the action starts or monitors. They are
	// not in the XML.
	Ends map[string]int64
	// OpParams are the operation's own instance attributes. In the XML they are only a part of Attrs.
	OpParams map[string]string
}

// Primitive is the resource that a resource action works on.
type Primitive struct {
	Tag             string // XML element name, "primitive"
	ID, LongID      string
	Class, Provider string
	Type            string
}

// Attr returns a value of Attrs, "" when it is not there.
func (a *Action) Attr(name string) string {
	for _, x := range a.Attrs {
		if x.Name == name {
			return x.Value
		}
	}
	return ""
}

// Meta returns the action's meta attribute of that name (without CRM_meta_, with underscores).
func (a *Action) Meta(name string) string { return a.Attr("CRM_meta_" + name) }
