package api

// PathBooth has a booth configuration and its key, for root only.
// GET ?name=&node= -> BoothFiles, from this node without node. PUT BoothSync -> []BoothSyncResult.
const PathBooth = "/v1/booth"

// BoothFiles are a booth configuration and the key that its authfile names.
type BoothFiles struct {
	Name   string `json:"name"`
	Config string `json:"config"`
	// Key is empty if the configuration has no authfile, or one outside of booth's directory.
	Key []byte `json:"key,omitempty"`
}

// BoothSync writes the files on this node, or on all nodes.
type BoothSync struct {
	Files BoothFiles `json:"files"`
	All   bool       `json:"all,omitempty"`
	// Without SkipOffline, nothing is written while a node is offline.
	SkipOffline bool `json:"skip_offline,omitempty"`
}

// BoothSyncResult is the result for one node.
type BoothSyncResult struct {
	Node    string `json:"node"`
	Offline bool   `json:"offline,omitempty"`
	Error   string `json:"error,omitempty"`
}

// BoothFacts is a booth configuration as one node has it.
type BoothFacts struct {
	Path string `json:"path"`
	// Error says why boothd could not start with the configuration.
	Error string `json:"error,omitempty"`
	// Digest stands for the settings, without comments and layout. KeyDigest is set in an active check only.
	Digest    string `json:"digest,omitempty"`
	KeyDigest string `json:"key_digest,omitempty"`
	AuthFile  string `json:"authfile,omitempty"`
	// Peers counts sites and arbitrators.
	Peers   int           `json:"peers,omitempty"`
	Tickets []BoothTicket `json:"tickets,omitempty"`
}

// BoothTicket is a ticket of a booth configuration.
type BoothTicket struct {
	Name   string `json:"name"`
	Manual bool   `json:"manual,omitempty"`
	// AcquireAfter is in ms.
	AcquireAfter int64 `json:"acquire_after"`
}
