package api

import "slices"

// Socket paths of corosyncd for the grace period. fenced uses them.
const (
	PathDownNode   = "/v1/down"  // POST DownNode
	PathGraceLimit = "/v1/grace" // PUT GraceLimit
)

// PathRemotePower is a socket path of fenced: POST RemotePower -> DownNode, whose Reason is "" without evidence.
const PathRemotePower = "/v1/power"

// RemotePower asks fenced about the power of a remote node, which is in no view.
type RemotePower struct {
	Node string `json:"node"`
	// Wait is how long in ms the caller waits for evidence about a silent node. 0 says that the node is running, so
	// that fenced can find the devices that read on for it.
	Wait int64 `json:"wait,omitempty"`
}

// Suspect is a member that is missing heartbeats, but is not lost yet.
type Suspect struct {
	ID   NodeID `json:"id"`
	Name string `json:"name"`
	// LastHeard identifies this silence: Unix ms on the observer's clock.
	LastHeard int64 `json:"last_heard"`
}

// Pause is a silence of a member that ended within the grace period.
type Pause struct {
	ID    NodeID `json:"id"`
	Name  string `json:"name"`
	Ended int64  `json:"ended"` // Unix ms
	// For is its length in ms, and Margin how much longer it could have been.
	For    int64 `json:"for"`
	Margin int64 `json:"margin"`
}

// DownNode is evidence that a suspect is down. It ends the grace period, but does not replace the fence.
type DownNode struct {
	Suspect
	// Reason is a clause about the node, such as "its fence device bmc3 reads off".
	Reason string `json:"reason"`
}

// GraceLimit is the longest grace period in ms that is safe with a node's watchdog. The zero value sets no limit.
type GraceLimit struct {
	IsSet bool  `json:"set"`
	Grace int64 `json:"grace"`
}

// IsSuspect reports whether a member is in its grace period.
func (v *View) IsSuspect(id NodeID) bool {
	return slices.ContainsFunc(v.Suspects, func(s Suspect) bool { return s.ID == id })
}
