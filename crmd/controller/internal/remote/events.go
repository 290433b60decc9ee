package remote

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Config is a remote or guest node as the scheduler has read it.
type Config struct {
	Name string
	// Address is host:port, "" for a guest, whose address may depend on where it runs.
	Address string
	// Container is the resource in which a guest runs, "" for a machine of its own.
	Container string
	InBundle  bool
	// GuestAddr and GuestPort are the parameters of a guest's connection while its container stays where it is.
	GuestAddr, GuestPort string
	// Disabled says that the connection is not going to be started.
	Disabled bool
	// Maintenance says that the cluster must not react to the loss of the node.
	Maintenance bool
	// Disconnected says that the scheduler does not count on the connection.
	Disconnected bool
}

// Input is an event for the machine.
type Input interface{ input() }

type (
	// Reset forgets everything, because the DC has changed.
	Reset struct{}
	// Rejoin follows a new generation. Another DC may have sent actions to any remote node meanwhile.
	Rejoin struct{}
	// HostJoined says that the status has the whole history of a cluster node.
	HostJoined struct{ Node string }
	// HostLost says that a cluster node may have left the view.
	HostLost struct{ Node string }
	// Recorded says that a node has replaced its history of a resource.
	Recorded struct{ Node, Resource string }
	// Result is the result of any operation. It follows Recorded.
	Result inflight.Judged
	// Joining says that a node is being asked to join.
	Joining struct{ Node string }
	// Joined says that a remote node takes actions, and that the status has its history.
	Joined struct {
		Node        string
		SameSession bool
		Boot        string // "" from an older version
	}
	// Fenced is a confirmed fence of any node. It comes before the node's history is deleted.
	Fenced struct{ Node string }
	// Configured are the remote nodes in the scheduler's last run.
	Configured struct{ Nodes []Config }
	// Planned begins a new transition.
	Planned struct {
		Graph *graph.Graph
		// Outdated says that something has changed since the plan was made.
		Outdated bool
	}
	// Begin is an action of the running transition for which Delays is true. Run follows, or its failure.
	Begin struct {
		Action *graph.Action
		Waited time.Duration
	}
	// Finished says that the transition has ended, and that no other is going to follow.
	Finished struct{}
	// Release fails the delayed actions, because their transition was aborted.
	Release struct{}
	// Silence is the report of a connection's host.
	Silence struct {
		Host string
		api.RemoteSilence
	}
	// Probed answers a Probe.
	Probed struct {
		Node, Via string
		Round     int
		Result    api.RemoteProbeResult
	}
	// Wake lets the timers expire.
	Wake struct{}
)

type (
	// Run dispatches a delayed action.
	Run Begin
	// Probe asks a cluster node whether it reaches a remote node.
	Probe struct {
		Via   string
		Round int
		api.RemoteProbe
		AskPower bool
	}
	// Refresh has everything on a node probed again, because it was out of the cluster's control.
	Refresh struct{ Node string }
)

func (Reset) input()      {}
func (Rejoin) input()     {}
func (HostJoined) input() {}
func (HostLost) input()   {}
func (Recorded) input()   {}
func (Result) input()     {}
func (Joining) input()    {}
func (Joined) input()     {}
func (Fenced) input()     {}
func (Configured) input() {}
func (Planned) input()    {}
func (Begin) input()      {}
func (Finished) input()   {}
func (Release) input()    {}
func (Silence) input()    {}
func (Probed) input()     {}
func (Wake) input()       {}

func (Run) Effect()     {}
func (Probe) Effect()   {}
func (Refresh) Effect() {}
