package api

// Routes of fenced that check whether devices reach the nodes that they are configured for.
const (
	PathFenceVerify      = "/v1/verify"       // POST FenceVerify -> FenceVerdict; fences nobody
	PathFencePeerInspect = "/v1/peer/inspect" // POST FenceDevice -> FenceObservation of the peer's own SCSI disks
)

// MappingState says whether a fence device reaches a node.
type MappingState string

// The states of a FenceMapping.
const (
	MappingVerified   MappingState = "verified"
	MappingUnverified MappingState = "unverified" // nothing shows that it does, or that it does not
	MappingWrong      MappingState = "wrong"
)

// FenceMapping is what one node knows about a fence device and one of its targets.
type FenceMapping struct {
	Device string       `json:"device"`
	Node   string       `json:"node"`
	State  MappingState `json:"state"`
	// Detail is the evidence, and for a wrong mapping also the remedy.
	Detail string `json:"detail"`
	// Survived is set when the node kept running after the device had reported it fenced.
	Survived bool `json:"survived,omitempty"`
	// Unreachable is set when the device did not answer the last check.
	Unreachable bool `json:"unreachable,omitempty"`
	// Checked is when the device was last asked about the node, Unix ms; 0 is never.
	Checked int64 `json:"checked,omitempty"`
}

// FenceVerify asks for mappings to be checked now.
type FenceVerify struct {
	// Devices are the ids to check, and Node the one target to check them for; "" is all of their targets.
	Devices []string `json:"devices"`
	Node    string   `json:"node,omitempty"`
	// Config is a configuration that is not in force yet; nil is the one that is.
	Config *FenceConfig `json:"config,omitempty"`
	// Timeout in ms. A device that has not answered by then is unverified.
	Timeout int64 `json:"timeout"`
}

// FenceVerdict answers FenceVerify.
type FenceVerdict struct {
	Mappings []FenceMapping `json:"mappings"`
	// Harm lists how FenceVerify.Config would break what works now: it would stop resources or disable another device.
	Harm []string `json:"harm,omitempty"`
}

// FenceTarget is what a node reports about itself, so that the others can check their fence devices against it.
type FenceTarget struct {
	Machine MachineID `json:"machine,omitzero"`
	// Banned are the devices that location constraints keep off the node.
	Banned []string `json:"banned,omitempty"`
}

// MachineID identifies a computer, as its firmware (SMBIOS) or its BMC reports it. Every part may be missing.
type MachineID struct {
	UUID    string   `json:"uuid,omitempty"`
	Serials []string `json:"serials,omitempty"`
}

// SBDWatcher is the state of a node's sbd watcher, which can differ from its settings file.
type SBDWatcher struct {
	PID int `json:"pid"`
	// Slot is the name under which it looks for messages.
	Slot string `json:"slot,omitempty"`
	// Watchdog is the device that it has armed, "" for none. Timeout is the time in ms after which the node is
	// reset; it is 0 until the watcher has begun to protect the node.
	Watchdog string      `json:"watchdog,omitempty"`
	Timeout  int64       `json:"timeout,omitempty"`
	Disks    []FenceDisk `json:"disks,omitempty"`
	// Assumed is set for a watcher that does not publish its state. The fields then come from the settings file, and
	// are empty if that file is newer than the watcher.
	Assumed bool `json:"assumed,omitempty"`
	// Crashed is set when the process has died and left its watchdog armed.
	Crashed bool `json:"crashed,omitempty"`
}

// FenceDisk is a shared disk as one node sees it.
type FenceDisk struct {
	Path string `json:"path"`
	// ID is the same on all nodes: the UUID in the sbd header, or the SCSI device identifier. "" is unknown.
	ID string `json:"id,omitempty"`
	// Error says why the disk cannot be used now.
	Error string `json:"error,omitempty"`
	// Registered is set when the target's SCSI key is on the disk.
	Registered bool `json:"registered,omitempty"`
}

// FenceObservation is what a driver has found out about a target without fencing it.
type FenceObservation struct {
	// Outlet names what the device would act on: a Redfish system, or a SCSI key.
	Outlet  string      `json:"outlet,omitempty"`
	Machine MachineID   `json:"machine,omitzero"`
	Disks   []FenceDisk `json:"disks,omitempty"`
	// OwnKey is the SCSI key that the observing node has registered, "" for none.
	OwnKey string `json:"own_key,omitempty"`
	// MessageRead and MessageLost are the outcome of an sbd test message. Neither is set when none was sent.
	MessageRead bool `json:"message_read,omitempty"`
	MessageLost bool `json:"message_lost,omitempty"`
	// Problem says why a fence would fail, and Caveat what the driver could not check.
	Problem string `json:"problem,omitempty"`
	Caveat  string `json:"caveat,omitempty"`
}

// FenceEffect records what became of a target after devices had reported that they reset it or cut its power.
type FenceEffect struct {
	// Used are the devices on which the result rests. Silenced is set when the target was a member until they acted.
	Used     []FenceDeviceRef `json:"used,omitempty"`
	Silenced bool             `json:"silenced,omitempty"`
	// Survived are the devices after whose report the target kept running.
	Survived []FenceDeviceRef `json:"survived,omitempty"`
	// Overlapped is a later incarnation that has joined while a power device was acting, and was probably reset too.
	Overlapped Incarnation `json:"overlapped,omitempty" older:"omit"`
}

// FenceDeviceRef is a device with the configuration that it had.
type FenceDeviceRef struct {
	ID string `json:"id"`
	// Fingerprint is a digest of the parameters that select the target, without secrets.
	Fingerprint string `json:"fingerprint"`
}
