package api

// PathReadiness is crmd's answer to whether a failover would work now: GET -> Readiness. POST also runs the agents'
// validate-all, tests the fence devices and connects to the cluster's ports. GET ?quick=1 waits only briefly for other
// nodes, and fails with CodeIndeterminate for a cluster whose forecast is too expensive.
const PathReadiness = "/v1/readiness"

// PathReadinessPreview says what a change would add to the answer of PathReadiness: POST ReadinessPreview -> Readiness
// with only the new Findings and Unchecked.
const PathReadinessPreview = "/v1/readiness/preview"

// ReadinessPreview is a change that is not in effect yet.
type ReadinessPreview struct {
	// Before and After are the CIBs without and with the change, each as it is when the cluster has settled.
	Before string `json:"before"`
	After  string `json:"after"`
	// File is the text of the new cluster file, "" if it stays.
	File string `json:"file,omitempty"`
	// Validate lists the resources for which every node runs validate-all.
	Validate []string `json:"validate,omitempty"`
}

// Readiness says what the cluster would do after each single failure, and what would make a failover go wrong.
type Readiness struct {
	// Findings are sorted by severity, the worst first.
	Findings  []Finding  `json:"findings"`
	Scenarios []Scenario `json:"scenarios"`
	// Unchecked says what could not be checked, and why.
	Unchecked []string       `json:"unchecked"`
	Facts     ReadinessFacts `json:"facts"`
}

// Finding is a latent fault.
type Finding struct {
	Check    string `json:"check"`
	Severity string `json:"severity"` // Warning or Critical
	// Subject is the node, resource, device or site.
	Subject  string   `json:"subject,omitempty"`
	Summary  string   `json:"summary"`
	Evidence []string `json:"evidence"`
	Fix      string   `json:"fix"`
	// Alarm is the severity of the alarm failover.at-risk for it, "" for no alarm.
	Alarm string `json:"alarm,omitempty"`
}

// ScenarioKind is the kind of component that fails.
type ScenarioKind string

// The kinds of scenarios.
const (
	ScenarioNode         ScenarioKind = "node"
	ScenarioSite         ScenarioKind = "site"
	ScenarioLink         ScenarioKind = "link"
	ScenarioFenceDevice  ScenarioKind = "fence-device"
	ScenarioQuorumDevice ScenarioKind = "quorum-device"
)

// Scenario is the forecast for the loss of one component.
type Scenario struct {
	Kind    ScenarioKind `json:"kind"`
	Subject string       `json:"subject"`
	// Survives is set when every service continues, on the same node or on another one.
	Survives bool `json:"survives"`
	Quorate  bool `json:"quorate"`
	// Fences say how each lost node is fenced.
	Fences []FenceRoute   `json:"fences,omitempty"`
	Moves  []ScenarioMove `json:"moves,omitempty"`
	Lost   []ScenarioLoss `json:"lost,omitempty"`
	// Remark describes a consequence that is neither a move nor a loss.
	Remark string `json:"remark,omitempty"`
	// Expected is the time in ms until the last service is back, from the durations of the last operations. Limit is
	// the time if every operation needs its whole timeout. Both are 0 when nothing is recovered.
	Expected int64 `json:"expected,omitempty"`
	Limit    int64 `json:"limit,omitempty"`
}

// ScenarioMove is a service that continues on another node.
type ScenarioMove struct {
	Resource string `json:"resource"`
	To       string `json:"to"`
	Role     string `json:"role,omitempty"`
}

// ScenarioLoss is a service, or its promoted role, that does not continue.
type ScenarioLoss struct {
	Resource string `json:"resource"`
	Role     string `json:"role,omitempty"`
	Why      string `json:"why"`
}

// FenceRoute says how a node would be fenced. Either Steps or Problem is set.
type FenceRoute struct {
	Target string `json:"target"`
	// Steps are the devices of the first fencing level that works.
	Steps   []FenceStep `json:"steps,omitempty"`
	Problem string      `json:"problem,omitempty"`
	// Unlisted is set when the problem is that no device is configured for the target.
	Unlisted bool `json:"unlisted,omitempty"`
	// Takes is the expected time in ms, without delays.
	Takes int64 `json:"takes,omitempty"`
}

// FenceStep is a fence device and the node that would use it.
type FenceStep struct {
	Device string `json:"device"`
	From   string `json:"from"`
	// Verified is set when that node has confirmed that the device reaches the target.
	Verified bool `json:"verified"`
}

// ReadinessFacts is what a forecast needs in addition to the CIB.
type ReadinessFacts struct {
	View View `json:"view"`
	// TieBreaker is the member whose half wins an even split with auto_tie_breaker; 0 is the lowest id.
	TieBreaker NodeID `json:"tie_breaker,omitempty"`
	// DeviceDelay is how long the quorum device needs to detect a dead node, in ms.
	DeviceDelay int64       `json:"device_delay,omitempty"`
	Nodes       []NodeFacts `json:"nodes"`
}

// Node returns what a node has reported, nil when it has not.
func (f *ReadinessFacts) Node(name string) *NodeFacts {
	for i := range f.Nodes {
		if n := &f.Nodes[i]; n.Node == name && n.Error == "" {
			return n
		}
	}
	return nil
}

// NodeFacts is what one node has checked on itself.
type NodeFacts struct {
	Node string `json:"node"`
	// Error says why the node has not reported. Outdated is set when its version cannot.
	Error    string `json:"error,omitempty"`
	Outdated bool   `json:"outdated,omitempty"`
	// Clock is the node's time when it answered. ClockOffset is how far it is ahead of the asking node at least, in ms.
	Clock       int64 `json:"clock,omitempty"`
	ClockOffset int64 `json:"clock_offset,omitempty"`
	// ClockProblem says which clock makes TLS with the node fail. See CRMStatus.ClockProblems.
	ClockProblem string `json:"clock_problem,omitempty" older:"omit"`
	// Missing are the things that resources, alerts or hooks need and that the node lacks.
	Missing []Prerequisite `json:"missing,omitempty"`
	// Autostart are the services of resources that the node starts at boot.
	Autostart []Prerequisite `json:"autostart,omitempty"`
	// Strays are the resources that are active on the node, although the cluster has not started them there.
	Strays []Prerequisite `json:"strays,omitempty"`
	// Validations are the results of the agents' validate-all.
	Validations []Validation `json:"validations,omitempty"`
	// SharedFenceDevices are reached through the interface of the only cluster link.
	SharedFenceDevices []string `json:"shared_fence_devices,omitempty"`
	// Unfenced is CRMStatus.Unfenced, which only the DC has.
	Unfenced map[string]string `json:"unfenced,omitempty"`
	// Durations are those of the last starts and promotions in the node's incident archive.
	Durations []OperationTime `json:"durations,omitempty"`
	// StackDisabled is set when systemd runs the node and would not start Holdfast at boot.
	StackDisabled bool `json:"stack_disabled,omitempty"`
	// UnboundAddresses are the node's link addresses that no interface has.
	UnboundAddresses []string            `json:"unbound_addresses,omitempty"`
	ClosedPorts      []ClosedPort        `json:"closed_ports,omitempty"`
	Links            []LinkStatus        `json:"links,omitempty"`
	Certificates     []CertificateVitals `json:"certificates,omitempty"`
	// QuorumDevice is the state of the node's client, nil without a device.
	QuorumDevice *QdeviceStatus `json:"quorum_device,omitempty"`
	// Fencing is nil when fenced has not answered. FencerError is set unless it was only slow.
	Fencing     *FenceHealth `json:"fencing,omitempty"`
	FencerError string       `json:"fencer_error,omitempty"`
	// Guarded are the other nodes whose watchdog would reset them.
	Guarded []string `json:"guarded,omitempty"`
	// Booth are the configurations of the booth-site resources.
	Booth []BoothFacts `json:"booth,omitempty"`
	// Unchecked are the checks that were left out or did not finish.
	Unchecked []string `json:"unchecked,omitempty"`
}

// Validation is the result of validate-all for one resource on one node.
type Validation struct {
	Resource string `json:"resource"`
	// RC is the OCF exit code, and Detail the agent's reason for a failure.
	RC     int    `json:"rc"`
	Detail string `json:"detail,omitempty"`
}

// OperationTime is how long an operation of a resource has taken, in ms.
type OperationTime struct {
	Resource string `json:"resource"`
	Task     string `json:"task"`
	Took     int64  `json:"took"`
}

// PrerequisiteKind is the kind of thing that has to be on a node.
type PrerequisiteKind string

// The kinds of prerequisites.
const (
	NeedsAgent     PrerequisiteKind = "agent"
	NeedsProgram   PrerequisiteKind = "program"
	NeedsDevice    PrerequisiteKind = "device"
	NeedsInterface PrerequisiteKind = "interface"
	NeedsNetwork   PrerequisiteKind = "network" // one that contains a floating address
	NeedsCarrier   PrerequisiteKind = "carrier" // on an interface, or on the one whose network contains an address
	NeedsUser      PrerequisiteKind = "user"
	NeedsDirectory PrerequisiteKind = "directory"
	NeedsSecret    PrerequisiteKind = "secret"
	NeedsSoftware  PrerequisiteKind = "software" // whatever the agent's validate-all looks for
	NeedsAlert     PrerequisiteKind = "alert"    // the program of an alert or of a detector's hook
	NeedsNoUnit    PrerequisiteKind = "unit"     // must not be enabled at boot
	NeedsNoScript  PrerequisiteKind = "init-script"
	NeedsNoCopy    PrerequisiteKind = "copy"    // the agent's monitor must not find the resource
	NeedsNoAddress PrerequisiteKind = "address" // no interface may have the floating address
	NeedsOwnPath   PrerequisiteKind = "path"    // the address of a fence device, which must not depend on the only link
)

// Prerequisite is something that a resource or an alert needs on a node.
type Prerequisite struct {
	Kind PrerequisiteKind `json:"kind"`
	// Owner is the id of the resource or alert.
	Owner string `json:"owner"`
	Name  string `json:"name"`
	// Detail is what the check has found.
	Detail string `json:"detail,omitempty"`
}

// ClosedPort is a TCP port of another member to which a new connection has failed.
type ClosedPort struct {
	Node    string `json:"node"`
	Daemon  string `json:"daemon"`
	Address string `json:"address"`
	Error   string `json:"error"`
}
