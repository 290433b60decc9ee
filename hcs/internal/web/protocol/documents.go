package protocol

import (
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/status"
)

// Overview is the output of hcs status, with what else the first page shows.
type Overview struct {
	status.Overview
	// Fencing says how each node would be fenced. It is empty if access control hides the devices.
	Fencing []api.FenceRoute `json:"fencing"`
	// Digests are the latest vitals of the nodes.
	Digests []api.Digest `json:"digests"`
	// Incidents are the most recent ones.
	Incidents []api.Incident `json:"incidents"`
}

// Resources is the configuration of the resources, with the constraints between them.
type Resources struct {
	Definitions []Definition `json:"definitions"`
	Relations   []Relation   `json:"relations"`
}

// Definition has the settings of a resource, group or clone.
type Definition struct {
	ID       string    `json:"id"`
	Settings []Setting `json:"settings"`
}

// Setting has the key that it has in the cluster file.
type Setting struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

// RelationKind is the kind of a constraint.
type RelationKind string

// The kinds of relations.
const (
	Order      RelationKind = "order"      // From starts before To
	Colocation RelationKind = "colocation" // To is placed relative to From
	Location   RelationKind = "location"   // resource From has a score on node To
)

// Relation is a constraint, or one pair of a constraint with resource sets.
type Relation struct {
	Constraint string       `json:"constraint"`
	Kind       RelationKind `json:"kind"`
	From       string       `json:"from"`
	To         string       `json:"to"`
	// Label is a word for the relation, such as "then" or "avoids". Text is a sentence.
	Label string `json:"label"`
	Text  string `json:"text"`
}

// Fencing is what the serving node knows of the fence devices.
type Fencing struct {
	Devices []FenceDevice `json:"devices"`
	// History has the newest entry first.
	History []api.FenceEvent `json:"history"`
	// Problem says why the probes or the history are missing.
	Problem string `json:"problem,omitempty"`
}

// FenceDevice is a configured fence device.
type FenceDevice struct {
	ID       string    `json:"id"`
	Agent    string    `json:"agent"`
	Disabled bool      `json:"disabled"`
	Params   []Setting `json:"params"`
	// Fault says that its probe or its last fence has failed.
	Fault string `json:"fault,omitempty"`
	// Probe is nil if this node does not use the device.
	Probe    *api.FenceWay      `json:"probe,omitempty"`
	Mappings []api.FenceMapping `json:"mappings"`
}

// Vitals is the recent health of the nodes.
type Vitals struct {
	Nodes []NodeVitals `json:"nodes"`
}

// NodeVitals are the samples of one node, oldest first.
type NodeVitals struct {
	Node    string   `json:"node"`
	Samples []Sample `json:"samples"`
}

// Sample is one second of a node.
type Sample struct {
	At int64 `json:"at"` // Unix ms
	// Load is the load average per core.
	Load float64 `json:"load"`
	// Memory is the used share, and Pressure the highest stall share of CPU, memory and I/O, in percent.
	Memory   float64 `json:"memory"`
	Pressure float64 `json:"pressure"`
	// HeartbeatDelay is how late corosyncd was scheduled, in ms.
	HeartbeatDelay float64 `json:"heartbeat_delay"`
	// LinkLoss is the percentage of lost packets on the worst link. Peers do not keep it for a lost node.
	LinkLoss *float64 `json:"link_loss,omitempty"`
}

// NewSample converts a digest.
func NewSample(d api.Digest) Sample {
	s := Sample{At: d.At, Load: d.Load / float64(max(d.Cores, 1)), Pressure: max(d.CPU, d.Memory, d.IO),
		HeartbeatDelay: float64(d.Heartbeat)}
	if d.Total > 0 {
		s.Memory = float64(1000*(d.Total-d.Available)/d.Total) / 10
	}
	return s
}

// Config is the cluster file that describes the running cluster. Secrets are numbered placeholders.
type Config struct {
	Text string `json:"text"`
	// Base identifies the text. An edit is refused if the configuration has changed since.
	Base string `json:"base"`
}

// RevisionDiff is the output of hcs config diff.
type RevisionDiff struct {
	Changes []outline.Change        `json:"changes"`
	File    []outline.SettingChange `json:"file"`
}
