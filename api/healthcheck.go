package api

// PathHealthCheck is a route of crmd: GET -> HealthCheckListener.
const PathHealthCheck = "/v1/health-check"

// HealthCheckListener is the state of a node's TCP listener for the health checks of load balancers.
type HealthCheckListener struct {
	Address string `json:"address,omitempty"` // "" while health checks are off
	Error   string `json:"error,omitempty"`   // why the node cannot listen there
}

// HealthCheck is the body of the response to a load balancer's health check.
type HealthCheck struct {
	Node     string `json:"node"`
	Resource string `json:"resource,omitempty"`
	// Role is what the cluster knows of the resource on this node, such as primary, replica, started or demoting.
	Role string `json:"role,omitempty"`
	// Lag is how many bytes of WAL a database replica has yet to replay, if that is known.
	Lag *uint64 `json:"lag,omitempty"`
	// Reason says why the status is not 200.
	Reason string `json:"reason,omitempty"`
}

// DatabaseProbeAction is the action with which ocf:holdfast:postgres prints a DatabaseProbe. It changes nothing.
const DatabaseProbeAction = "health-check"

// DatabaseState is the state of a database server.
type DatabaseState string

// The states of a database server.
const (
	DatabaseUnknown DatabaseState = "" // the server runs and did not answer
	DatabaseStopped DatabaseState = "stopped"
	DatabaseCopying DatabaseState = "copying" // it is being copied, rewound or recovered
	DatabasePrimary DatabaseState = "primary"
	DatabaseReplica DatabaseState = "replica"
)

// DatabaseProbe is what a database server reports about itself.
type DatabaseProbe struct {
	State DatabaseState `json:"state"`
	// Received and Replayed are the LSNs of a replica. Streaming is set while its WAL receiver is connected.
	Received  uint64 `json:"received,omitempty"`
	Replayed  uint64 `json:"replayed,omitempty"`
	Streaming bool   `json:"streaming,omitempty"`
	// Unreachable is set when the other nodes cannot connect to the server, and says why.
	Unreachable string `json:"unreachable,omitempty"`
}

// AddressPrecheckAction is the action with which ocf:holdfast:vip begins its duplicate address check before a start.
const AddressPrecheckAction = "precheck"
