// Package judge decides whether a cluster survived a cell of the fault matrix, from outside observations alone.
package judge

import "time"

// Evidence is everything that was observed of one cluster. All times count from the start of the observation.
type Evidence struct {
	// Nodes are the cluster's nodes, without those that are lost permanently.
	Nodes     []string
	Sightings []Sighting
	// VMBoots are the times at which the virtual machine has started other than by a live migration.
	VMBoots []time.Duration
	// MigrationFails says that the test has made a live migration fail. That justifies a reboot, but no fence.
	MigrationFails bool
	// Acknowledged are the markers of the configuration changes whose command succeeded.
	Acknowledged []string
	// Announcements are the texts in which the cluster reports discarded changes.
	Announcements []string
	// Configurations has an entry for each node that is online at the end.
	Configurations []Configuration
	// Harms are the injected faults that justify a fence.
	Harms []NodeEvent
	// Disruptions are the faults and commands that justify a restart or a move of what a node runs.
	Disruptions []NodeEvent
	// Fences are the power losses that the test did not cause.
	Fences []NodeEvent
	// MayFenceAll says that every node has lost quorum in a cluster that resets such nodes.
	MayFenceAll bool
	// Requests are the client's requests, in order.
	Requests []Request
	// HealthyReports are the calls of hcs status that said that every service runs.
	HealthyReports []NodeEvent
	// RecoveredReports are the calls of hcs explain that led with a recovered incident of the service.
	RecoveredReports []NodeEvent
	// Recoveries are the incidents that say "recovered".
	Recoveries []RecoveryClaim
	// Promises are the forecasts of hcs doctor that a power loss has put to the test.
	Promises []Promise
	// Commits, in the order of their acknowledgement, and Table are only set for a cluster with a database.
	Commits []Commit
	Table   *Table
	// Injected is when the event began.
	Injected    time.Duration
	FaultsEnded time.Duration
}

// VMSubject is the subject of the virtual machine's sightings.
const VMSubject = "vm"

// Sighting lists the nodes that had an exclusive process or address at the same moment. A process is sighted
// when it starts, and the address whenever its nodes change.
type Sighting struct {
	At      time.Duration
	Subject string
	Nodes   []string
}

// Configuration is a node's own copy of the configuration. Text is empty if the node cannot show it.
type Configuration struct{ Node, Text string }

// NodeEvent is something that happened to a node.
type NodeEvent struct {
	At   time.Duration
	Node string
}

// RecoveryClaim is an incident that has ended as recovered.
type RecoveryClaim struct {
	At time.Duration
	ID string
	// Failures are the failures of a Request that the incident says are over.
	Failures []string
}

// Promise is a forecast that the loss of a node would be recovered. From and Until bound the time after that loss in
// which nobody has helped the cluster.
type Promise struct {
	Node        string
	From, Until time.Duration
}

// Request is one attempt of the client to use the service. Failure is empty if it succeeded.
type Request struct {
	At      time.Duration
	Failure string
}

// Streak reports whether the last request succeeded, and for how long after since all requests had that outcome.
func Streak(requests []Request, since time.Duration) (up bool, span time.Duration) {
	if len(requests) == 0 {
		return false, 0
	}
	last := requests[len(requests)-1]
	up = last.Failure == ""
	for i := len(requests) - 1; i >= 0 && requests[i].At >= since && (requests[i].Failure == "") == up; i-- {
		span = last.At - requests[i].At
	}
	return up, span
}
