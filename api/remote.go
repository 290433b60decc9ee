package api

// RemotePort is where holdfast-remote listens unless its connection resource says otherwise.
const RemotePort = 3121

// DeniedWriteAttribute is the transient attribute of a remote node that names the last write which it was denied.
const DeniedWriteAttribute = "denied-write"

// Reachability is what a cluster node finds at the address of a remote node.
type Reachability string

// The values are in descending order of life.
const (
	// Reachable: holdfast-remote has answered with the certificate of that node.
	Reachable Reachability = "reachable"
	// Stalled: the machine has accepted the TCP connection, but holdfast-remote has not answered in time.
	Stalled Reachability = "stalled"
	// Refused: the port is closed, the certificate is wrong, or holdfast-remote is shutting down.
	Refused Reachability = "refused"
	// Silent: there was no answer at all.
	Silent Reachability = "silent"
)

// RemoteProbe asks a cluster node whether it reaches a remote node.
type RemoteProbe struct {
	Node    string `json:"node"`
	Address string `json:"address"` // host:port
	Timeout int64  `json:"timeout"` // ms
	// ChecksDisk also asks whether the cluster node could store that the remote node is in use.
	ChecksDisk bool `json:"checks_disk,omitempty" older:"omit"`
}

// RemoteProbeResult answers a RemoteProbe.
type RemoteProbeResult struct {
	Reachability Reachability `json:"reachability"`
	Error        string       `json:"error,omitempty"`
	// Down is the evidence of a fence device, as in DownNode. Only the DC's own result has it.
	Down string `json:"down,omitempty" older:"omit"`
	// DiskFailed answers ChecksDisk.
	DiskFailed bool `json:"disk_failed,omitempty" older:"omit"`
}

// RemoteSilence tells the DC that a remote node does not answer the heartbeats of its connection's host. The host
// repeats it for as long as that lasts.
type RemoteSilence struct {
	Node    string `json:"node"`
	Address string `json:"address"`
	For     int64  `json:"for"` // ms since the last answer
}

// RemoteUpdates are the reports of a remote node, and the DC that it follows; "" before it has joined one.
type RemoteUpdates struct {
	DC      string  `json:"dc"`
	Updates Updates `json:"updates"`
}

// RemoteLeases say what a remote node has to stop by itself, and when, if it hears no more from the cluster.
type RemoteLeases struct {
	Tickets []RemoteLease `json:"tickets,omitempty"`
}

// RemoteLease is that of one ticket.
type RemoteLease struct {
	Ticket    string      `json:"ticket"`
	Remaining int64       `json:"remaining"` // ms
	Steps     []LeaseStep `json:"steps"`
}

// LeaseStep is an operation that follows from the loss of a ticket.
type LeaseStep struct {
	Resource string `json:"resource"` // without an instance number
	Task     string `json:"task"`     // demote or stop
	// Stage orders the steps: each begins when those of lower stages have ended.
	Stage int `json:"stage"`
	// Resets says that the machine is reset if the resource cannot be stopped.
	Resets bool `json:"resets,omitempty"`
}
