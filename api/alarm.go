package api

// Alarm is something that a detector has found and that is still so, or was.
type Alarm struct {
	Name     string `json:"name"` // the detector, such as memory.exhaustion
	Node     string `json:"node"`
	Subject  string `json:"subject,omitempty"` // disk, link, process, zone; "" is the node
	Severity string `json:"severity"`
	Summary  string `json:"summary"`
	// Code tells the findings of one detector apart, where programs need that.
	Code AlarmCode `json:"code,omitempty" older:"omit"`
	// Attribute is the node attribute that the detector is configured to set.
	Attribute string `json:"attribute,omitempty" older:"omit"`
	// Raised is when it was found, Cleared when it ended (0 while it lasts), Updated the last evidence.
	Raised   int64      `json:"raised"`
	Cleared  int64      `json:"cleared,omitempty"`
	Updated  int64      `json:"updated"`
	Evidence []Evidence `json:"evidence,omitempty"`
	Advice   []string   `json:"advice,omitempty"`
}

// AlarmCode classifies the summary of an alarm.
type AlarmCode string

// AlarmLinkDown is a link that carries no heartbeats at all.
const AlarmLinkDown AlarmCode = "link-down"

// AlarmAgentsDelayed is a shortage during which a node runs no monitors.
const AlarmAgentsDelayed AlarmCode = "agents-delayed"

// Evidence is one measured fact, with the limit that it passed where there is one.
type Evidence struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	Limit string `json:"limit,omitempty"`
}

// Word is what a crmd tells the others about its node, once a second.
type Word struct {
	Digest []byte `json:"d,omitempty"` // packed; at most 200 bytes on the wire with what is around it
	// Alarms are all alarms of the node, when they are not what was told last.
	Alarms *Alarms `json:"alarms,omitempty"`
}

// Alarms are those that last, and those that ended lately.
type Alarms struct {
	Active []Alarm `json:"active"`
	Ended  []Alarm `json:"ended,omitempty"`
}

// AlarmStatus is every node's alarms, as the node that was asked knows them.
type AlarmStatus struct {
	Node  string       `json:"node"`
	Nodes []NodeAlarms `json:"nodes"`
}

// NodeAlarms are the alarms of one node. A node that is silent keeps those that it told last.
type NodeAlarms struct {
	Node string `json:"node"`
	// Age is how long ago in ms the node's crmd gave a sign of life, -1 when it never did.
	Age    int64   `json:"age"`
	Digest *Digest `json:"digest,omitempty"` // its last
	Alarms []Alarm `json:"alarms"`
	Ended  []Alarm `json:"ended,omitempty"`
}

// maxReportAge is the Age above which a node counts as silent. It reports every second.
const maxReportAge = 5000

// IsOutdated reports whether the node has stopped reporting, or has never begun.
func (n NodeAlarms) IsOutdated() bool { return n.Age < 0 || n.Age > maxReportAge }
