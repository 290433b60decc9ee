package controller

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// Config is what New needs to make a controller.
type Config struct {
	Node string
	ID   api.NodeID
	// UUID identifies the transitions of this crmd's session: 36 characters, as Pacemaker writes them.
	UUID    string
	Version string // of this stack, for the property dc-version
	// FeatureSet is recorded with operations and compared by tools: Pacemaker's.
	FeatureSet string
	// Watchdog tells that sbd guards this node, for the property have-watchdog.
	Watchdog bool
	Throttle ThrottleChanged // the settings at the start
	Times    Times
	// MaxGroup is how many writes a ProposeGroup may have. Below 2, every write is a Propose of its own.
	MaxGroup int
}

// Times are the times for which the controller waits.
type Times struct {
	// CRMGrace is how long a member's crmd may be away (restarting) before the node counts as failed.
	CRMGrace time.Duration
	// EnlistWait is how long a new DC waits for members that do not answer, before it plans without them.
	EnlistWait time.Duration
	// Retry is the pause between two attempts to enlist a node.
	Retry time.Duration
	// AbortWait is how long an aborted transition waits for actions in flight before a new plan is made
	// beside them, so that a slow start does not delay an unrelated recovery.
	AbortWait time.Duration
	// Stagger is the time between the candidacies of several survivors; the one with the lowest id begins.
	Stagger time.Duration
	// Listen is how long a new node or a former leader waits for a message from a leader before it campaigns.
	Listen time.Duration
	// Patience is how long a raft majority may take to elect a leader. After that an acting DC leads it.
	Patience time.Duration
	// FenceRetry is the longest pause between two attempts to fence a node. The pause begins with a quarter of a
	// second and doubles.
	FenceRetry time.Duration
	// TieMargin is added to the heartbeat interval. The sum is the head start that the preferred side of a cut
	// cluster has.
	TieMargin time.Duration
}

// DefaultTimes are the waits of a production cluster.
func DefaultTimes() Times {
	return Times{CRMGrace: 20 * time.Second, EnlistWait: 2 * time.Second, Retry: 200 * time.Millisecond,
		AbortWait: time.Second,
		Stagger:   150 * time.Millisecond, Listen: 500 * time.Millisecond, Patience: 2 * time.Second,
		FenceRetry: 30 * time.Second, TieMargin: 100 * time.Millisecond}
}
