package api

// PathGuard is fenced's: GET ?node= -> Guard; PUT GuardChange ?node= -> Guard. Without node it is about this one.
// PathGuardPeer is the same for the other nodes' fenced.
// PathGuardedPeer: GET -> Guard, without Enabled: what the others rely on when this node is lost.
const (
	PathGuard       = "/v1/guard"
	PathGuardPeer   = "/v1/peer/guard"
	PathGuardedPeer = "/v1/peer/guarded"
)

// Guard is how a node is guarded by sbd.
type Guard struct {
	Node string `json:"node"`
	// File has the settings, SBD_* by name.
	File     string            `json:"file"`
	Settings map[string]string `json:"settings"`
	// Watchdog is "" where none is wanted. Timeout is the watchdog's in ms without disks; the header of a disk has its own.
	Watchdog string   `json:"watchdog"`
	Devices  []string `json:"devices,omitempty"`
	Timeout  int64    `json:"timeout"`
	// Enabled tells that the guard starts with the node, Running that it runs. Unmanaged tells that systemd does not run
	// the daemons there, so that nobody can be told to start it.
	Enabled   bool `json:"enabled"`
	Running   bool `json:"running"`
	Unmanaged bool `json:"unmanaged,omitempty"`
	// Reach is for PathGuardedPeer only: how long in ms a shot of this node takes to have its effect, by the target's lower-case name.
	// "" stands for the targets that no device names. Of two nodes that shoot each other the second one waits for that.
	Reach map[string]int64 `json:"reach,omitempty"`
	// Watcher is what the running process does, whereas the fields above are its settings. It is nil without one.
	Watcher *SBDWatcher `json:"watcher,omitempty"`
	// Target is for PathGuardedPeer only. Older versions send neither it nor Watcher.
	Target *FenceTarget `json:"target,omitempty"`
}

// GuardChange has the guard start with a node from now on, or not any more. What runs goes on as it is.
type GuardChange struct {
	Enable bool `json:"enable"`
	// Settings are variables to set; an empty value removes one, and the default holds.
	Settings map[string]string `json:"settings,omitempty"`
	// Check changes nothing: it only finds out whether the node could be guarded so.
	Check bool `json:"check,omitempty"`
	// AnyWatchdog and AnyDisk leave out whether the watchdog is there, and whether the disks are prepared.
	AnyWatchdog bool `json:"any_watchdog,omitempty"`
	AnyDisk     bool `json:"any_disk,omitempty"`
}
