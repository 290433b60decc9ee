package api

// Socket paths of crmd's API for the configuration history.
const (
	PathHistory  = "/v1/history"  // GET ?limit= -> History
	PathRevision = "/v1/revision" // GET ?id=NUMBER|live [&before=1] -> Configuration
)

// LiveRevision is the id of the configuration that is in force.
const LiveRevision = "live"

// History lists the recorded configuration changes, newest first.
type History struct {
	Revisions []Revision `json:"revisions"`
	// Behind reports that the newest changes are missing from this node's history.
	Behind bool `json:"behind,omitempty"`
	// More reports that the limit has cut the list short.
	More bool `json:"more,omitempty"`
}

// Revision is one committed change of the CIB's configuration or of the cluster file. It contains no secrets.
type Revision struct {
	// ID is the index of the change in the raft log. It is the same on every node; ids are not consecutive.
	ID uint64 `json:"id"`
	// Time is when the DC accepted the change, in Unix ms.
	Time int64 `json:"time"`
	// Version is the CIB's version after the change.
	Version string `json:"version"`
	Author
	Changes []ConfigChange `json:"changes"`
	// Omitted counts the changed objects that did not fit into Changes.
	Omitted int `json:"omitted,omitempty"`
	// Gap reports that changes between the previous revision and this one are not in the history.
	Gap bool `json:"gap,omitempty"`
	// Discarded reports a change that was lost when the cluster continued with the raft log of another partition.
	Discarded bool `json:"discarded,omitempty"`
	// Name selects a discarded revision, whose ID another one may have too.
	Name string `json:"name,omitempty"`
}

// Author says who made a change. Unknown fields are empty.
type Author struct {
	User string `json:"user,omitempty"`
	// Login is the user who logged in, if sudo or su has made that another one than User.
	Login string `json:"login,omitempty"`
	// Node is where the command ran.
	Node string `json:"node,omitempty"`
	// NodeUncertain reports that Node may be the DC of that time instead: an older version sent the change.
	NodeUncertain bool   `json:"node_uncertain,omitempty"`
	Command       string `json:"command,omitempty"`
	// PID is the command's process id. Revisions with the same Node, PID and Command belong to one command.
	PID int `json:"pid,omitempty"`
	// Agent is the resource whose agent made the change.
	Agent string `json:"agent,omitempty"`
	// Cluster reports that crmd itself made the change.
	Cluster bool `json:"cluster,omitempty"`
}

// Automatic reports whether an agent or the cluster itself made the change.
func (a Author) Automatic() bool { return a.Cluster || a.Agent != "" }

// ConfigChange is an object that differs between two configurations.
type ConfigChange struct {
	Op       string          `json:"op"` // add, remove or change
	Kind     string          `json:"kind"`
	ID       string          `json:"id,omitempty"`
	Settings []SettingChange `json:"settings,omitempty"`
}

// SettingChange is a setting with its old and its new value; "" stands for none.
type SettingChange struct {
	Key string `json:"key"`
	Old string `json:"old,omitempty"`
	New string `json:"new,omitempty"`
}

// Configuration is the whole configuration at one revision.
type Configuration struct {
	// XML is the CIB without its status section, File the cluster file.
	XML  string `json:"xml"`
	File string `json:"file"`
	// Private are the parameter names that the agents of its resources declare private.
	Private []string `json:"private,omitempty"`
	// Redacted reports that secrets, and what ACLs deny, were removed because the caller is not an administrator.
	Redacted bool `json:"redacted,omitempty"`
}
