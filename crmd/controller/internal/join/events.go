package join

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Input is an event for the machine.
type Input interface{ input() }

type (
	// Wake asks members to join, and lets their timeouts expire.
	Wake struct{}
	// Elected begins this node's time as the DC, without members.
	Elected struct{}
	// Inherit adds the members that a new DC finds in the view.
	Inherit struct{}
	// Resigned ends this node's time as the DC.
	Resigned struct{}
	// LogView reports how the view differs from the old one.
	LogView struct{ Old api.View }
	// ShutDown is an action of the running transition: a member's resources are stopped, and it may leave.
	ShutDown struct{ Action *graph.Action }
	// ViewChanged adds the new members of a view. On the DC it follows Absent and Departed.
	ViewChanged struct{ Old api.View }
	// Departed is a node that has left the view.
	Departed struct{ api.Departed }
	// Absent is a configured node. It may have gone while this node's corosyncd was down, so the view says nothing.
	Absent struct{ Node api.ConfiguredNode }
	// Rejoin has every member join again, under a new generation.
	Rejoin struct{}
	// ModeChanged follows when an acting DC is elected, or an elected one begins to act.
	ModeChanged struct{}
	// Refused is a failed Request.
	Refused struct {
		Node string
		Err  error
		// IsRunning says that Err comes from the node's crmd.
		IsRunning bool
		IsTimeout bool
	}
	// Answered is a successful Request. Accepted follows if the answer still counts.
	Answered struct {
		Node, Session string
		// Remembered are the members that the node knows to have been online.
		Remembered       []Known
		Down             DownReport
		LacksRemoteNodes bool
	}
	// Joined follows Accepted. From here on the status shows what the node itself reports.
	Joined struct {
		Node   string
		Answer *api.Enlisted
	}
	// Reported has updates from a member.
	Reported struct{ Updates api.Updates }
	// Disconnected says that the connection to a member's crmd has broken. Session "" is any.
	Disconnected struct{ Node, Session, Reason string }
	// Fenced says that the last incarnation of a node that may have run resources was fenced. With HasRebooted, a
	// later one is a member that has not joined.
	Fenced struct {
		Node        string
		HasRebooted bool
	}
	// VoteRemoved says that a member without a raft log is being removed from the voters.
	VoteRemoved struct{ Node string }
	// Remembered are the members that were online before this crmd started.
	Remembered struct{ Members []Known }
	// Settle asks whether a plan can be made. Settled answers.
	Settle struct{}
)

type (
	// Request asks a node to join under the present generation.
	Request struct{ Node string }
	// Added says that everything known of a member's crmd is void.
	Added struct{ Node string }
	// Grown says that the view has a new member that may join.
	Grown struct{}
	// Rejected says that a member has refused to join.
	Rejected struct{}
	// Accepted says that a member's answer counts. With SameSession, its crmd has joined this DC before.
	Accepted struct{ SameSession bool }
	// Update is a report that the status does not contain yet.
	Update struct {
		Node string
		api.NodeUpdate
	}
	// Ended says that an incarnation has shut down after its resources were stopped. It comes with every view.
	// Incarnation is 0 for a node that is recorded as down, and that this corosyncd has never seen.
	Ended struct {
		Node        string
		Incarnation api.Incarnation
	}
	// Leaving says that a member has been told to shut down. It carries out no further action.
	Leaving struct{ Node string }
	// LeftCleanly says that the status has just recorded such a shutdown.
	LeftCleanly struct{ Node string }
	// FencedEarlier says that a lost node was fenced while nobody led, or before this node did.
	FencedEarlier struct{ Event api.FenceEvent }
	// Settled says whether a plan can be made and, if not, until when at most it has to wait.
	Settled struct {
		OK    bool
		Until time.Time
	}
)

func (LogView) input()      {}
func (ShutDown) input()     {}
func (Wake) input()         {}
func (Elected) input()      {}
func (Inherit) input()      {}
func (Resigned) input()     {}
func (ViewChanged) input()  {}
func (Departed) input()     {}
func (Absent) input()       {}
func (Rejoin) input()       {}
func (ModeChanged) input()  {}
func (Refused) input()      {}
func (Answered) input()     {}
func (Joined) input()       {}
func (Reported) input()     {}
func (Disconnected) input() {}
func (Fenced) input()       {}
func (VoteRemoved) input()  {}
func (Remembered) input()   {}
func (Settle) input()       {}

func (Request) Effect()       {}
func (Added) Effect()         {}
func (Grown) Effect()         {}
func (Rejected) Effect()      {}
func (Accepted) Effect()      {}
func (Update) Effect()        {}
func (Ended) Effect()         {}
func (Leaving) Effect()       {}
func (LeftCleanly) Effect()   {}
func (FencedEarlier) Effect() {}
func (Settled) Effect()       {}
