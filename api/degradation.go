package api

// DaemonCrashes says when a daemon was restarted after a crash: Unix ms, oldest first.
type DaemonCrashes struct {
	Daemon string  `json:"daemon"`
	At     []int64 `json:"at"`
}

// DegradedResource is a resource whose monitor returns OCF_DEGRADED or OCF_DEGRADED_PROMOTED, with the agent's reason.
type DegradedResource struct {
	Resource string `json:"resource"`
	Reason   string `json:"reason"`
}
