package api

// PathCPGStatus is the only route of cpgd's socket: GET -> CPGStatus.
const PathCPGStatus = "/v1/status"

// CPGStatus is the state of the daemon that serves Corosync's client libraries.
type CPGStatus struct {
	Version string `json:"version"`
	// Ring is the ring that clients know. Nodes is empty until the first one has formed.
	Ring    RingID   `json:"ring"`
	Nodes   []NodeID `json:"nodes"`
	Quorate bool     `json:"quorate"`
	// Settled is set while the ring is in operation and has all members of the view.
	Settled bool `json:"settled"`
	// Silent are the members of the view whose cpgd does not answer.
	Silent []string `json:"silent,omitempty"`
	// Clients counts the connections on this node, Members the members of all groups on all nodes.
	Clients int `json:"clients"`
	Members int `json:"members"`
}
