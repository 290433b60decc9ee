package transition

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/internal/deadline"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Limits bound the actions that are in flight. The zero value sets no limit. Probes do not count against Node and Total.
// They wait for these limits only while something else runs, on the node or in the cluster. So a loaded node gets all
// probes that it may run at once, and not a few at a time. What is done with a fence device is the fencer's work: it counts
// against Batch alone. Otherwise a slow device would delay the services that a loaded node takes over.
type Limits struct {
	Total int            // actions in flight in the whole cluster; 0 means no limit
	Node  map[string]int // jobs per node; a node that is missing has no limit
	// Exempt classes ignore Node and Total, which fall when the load rises, and do not count against them. Load does not
	// change Batch (actions in the whole cluster) and Maximum (actions on a node); they apply to every action. 0 or a
	// missing entry means no limit.
	Exempt  []string
	Batch   int
	Maximum map[string]int
	// Strict names the nodes whose Maximum an administrator has set. There, recovery shares it with routine work.
	Strict map[string]bool
	// Remote, if set, returns Maximum and Strict of the nodes that Maximum lacks. There may be thousands of them.
	Remote func(node string) (maximum int, strict bool)
}

// Limit names one of the limits.
type Limit string

const (
	BatchLimit     Limit = "batch"
	ClusterLimit   Limit = "cluster" // Limits.Total
	MigrationLimit Limit = "migration"
	NodeMaximum    Limit = "maximum"
	NodeLimit      Limit = "load"
	// DestinationLimit holds the stop of a move while the load of the new node would hold the start.
	DestinationLimit Limit = "destination"
)

// slotTime is how long a recovery counts against the limits that load has lowered. An agent that runs longer is mostly
// waiting for its service, and the next service is down meanwhile.
const slotTime = 2 * time.Second

// Class is the name of an action's kind in Limits.Exempt. It is the action's task, but a monitor that runs only once is a
// probe.
func Class(a *graph.Action) string {
	if a.Task == "monitor" && (a.Meta("interval") == "" || a.Meta("interval") == "0") {
		return probe
	}
	return a.Task
}

const probe = "probe"

// urgency orders actions that compete for a limit. What protects data and ends damage comes first, and repeated attempts to
// start a resource that could not be started come last. Otherwise many resources that cannot work would delay the others by
// their probes, in one transition after another.
func (e *Engine) urgency(a *graph.Action) int {
	order := []string{graph.TaskFence, "stop", "demote", "promote", "start", "migrate_to", "migrate_from"}
	i := slices.Index(order, a.Task)
	switch {
	case a.Task == "start" && a.Resource != nil && e.refused[a.Resource.ID]:
		return len(order) + 1
	case i < 0:
		return len(order)
	}
	return i
}

// Refused names the resources that could not be started before.
func (e *Engine) Refused(resources map[string]bool) {
	e.refused = resources
	e.requeue()
}

// Prioritize names the resources that are being recovered. Their actions go before routine work, and only other
// recovery counts against their limits, so that a slow routine start cannot delay a failover. Against Node and Total,
// it counts only for slotTime. Batch, and the Maximum of a Strict node, still count every action.
func (e *Engine) Prioritize(recovering func(resource string) bool) {
	e.requeue()
	for _, s := range e.synapses {
		a := s.Action
		s.recovers = a.Task == graph.TaskFence ||
			a.Resource != nil && recovering(a.Resource.ID) && Class(a) != "monitor" && !isMigration(a)
	}
	e.findDestinations()
}

// findDestinations marks the stops that may wait for their resource's start, so that the service stays up meanwhile. No
// stop waits that a recovery, a shutdown or a final stop depends on.
func (e *Engine) findDestinations() {
	destinations := make(map[int]string)
	for _, s := range e.synapses {
		a := s.Action
		if a.Task != "start" || a.Kind == graph.Pseudo || a.Resource == nil || ofDevice(a) {
			continue
		}
		for _, in := range s.Inputs {
			if in.Task == "stop" && in.Resource != nil && in.Resource.ID == a.Resource.ID {
				destinations[in.ID] = host(a)
			}
		}
	}
	if len(destinations) == 0 {
		return
	}
	var urgent []*graph.Action
	for _, s := range e.synapses {
		a := s.Action
		isFinalStop := a.Task == "stop" && a.Kind != graph.Pseudo && destinations[a.ID] == ""
		if s.recovers || a.Task == graph.TaskShutdown || isFinalStop {
			urgent = append(urgent, a)
		}
	}
	isAwaited := e.graph.FindPrerequisites(urgent)
	for _, s := range e.synapses {
		if id := s.Action.ID; !isAwaited[id] {
			s.destination = destinations[id]
		}
	}
}

// isSaturated reports whether a routine start would have to wait because of a node's load.
func (e *Engine) isSaturated(u usage, node string) bool {
	limit, limited := e.limits.Node[node]
	if !limited || limit == e.limits.Maximum[node] || slices.Contains(e.limits.Exempt, "start") {
		return false
	}
	jobs := u.all.onNode[node] + u.arriving[node]
	if queued := e.lanes[laneKey{host: node, class: "start"}]; queued != nil {
		jobs += len(queued.actions)
	}
	return jobs >= limit
}

// isRecovery leaves out retries of a failed start, for the reason that urgency gives.
func (e *Engine) isRecovery(s *synapse) bool {
	a := s.Action
	return s.recovers && (a.Task != "start" || !e.refused[a.Resource.ID])
}

// rank is 0 for what goes first.
func (e *Engine) rank(s *synapse) int {
	if e.isRecovery(s) {
		return 0
	}
	return 1
}

// usage counts all actions in flight, and those that belong to a recovery.
type usage struct {
	now           time.Time
	all, recovery *load
	arriving      map[string]int // stops in flight, by destination
}

func (e *Engine) usage(now time.Time) usage {
	u := usage{now, newLoad(), newLoad(), make(map[string]int)}
	for _, s := range e.jobs {
		u.add(e, s)
	}
	u.all.all = len(e.inFlight)
	return u
}

func (u usage) add(e *Engine, s *synapse) {
	u.all.add(e, s.Action)
	if s.destination != "" {
		u.arriving[s.destination]++
	}
	switch {
	case !e.isRecovery(s):
	case u.now.Before(s.began.Add(slotTime)):
		u.recovery.add(e, s.Action)
	case s.Action.Task != graph.TaskFence:
		u.recovery.allOn[host(s.Action)]++
	}
}

// findNextSlot returns when a recovery in flight stops counting against the load limits, zero if none counts.
func (e *Engine) findNextSlot(now time.Time) (next time.Time) {
	for _, s := range e.jobs {
		if at := s.began.Add(slotTime); e.isRecovery(s) && at.After(now) {
			next = deadline.Earliest(next, at)
		}
	}
	return next
}

// load counts the actions in flight, in the way in which the limits count them.
type load struct {
	total, all    int // all includes exempt actions
	onNode, allOn map[string]int
	migrations    []*graph.Action
}

func newLoad() *load { return &load{onNode: make(map[string]int), allOn: make(map[string]int)} }

func (l *load) add(e *Engine, a *graph.Action) {
	l.all++
	if ofDevice(a) {
		return
	}
	if a.Task != graph.TaskFence {
		l.allOn[host(a)]++
	}
	if class := Class(a); class == probe || slices.Contains(e.limits.Exempt, class) {
		return
	}
	l.total++
	if a.Task != graph.TaskFence {
		l.onNode[host(a)]++
	}
	if isMigration(a) {
		l.migrations = append(l.migrations, a)
	}
}

// findLimit returns the limit that keeps an action from starting, "" if none does.
func (e *Engine) findLimit(u usage, s *synapse) Limit {
	a, busy := s.Action, u.all
	if e.isRecovery(s) {
		busy = u.recovery
	}
	maximum, listed := e.limits.Maximum[host(a)]
	strict, jobs := e.limits.Strict[host(a)], busy.allOn[host(a)]
	if !listed && e.limits.Remote != nil {
		maximum, strict = e.limits.Remote(host(a))
	}
	if strict {
		jobs = u.all.allOn[host(a)]
	}
	switch {
	case e.limits.Batch > 0 && u.all.all >= e.limits.Batch:
		return BatchLimit
	case ofDevice(a):
		return ""
	case maximum > 0 && a.Task != graph.TaskFence && jobs >= maximum:
		return NodeMaximum
	case s.destination != "" && e.isSaturated(u, s.destination):
		return DestinationLimit
	case slices.Contains(e.limits.Exempt, Class(a)):
		return ""
	case e.limits.Total > 0 && busy.total >= e.limits.Total:
		return ClusterLimit
	}
	if isMigration(a) && e.graph.MigrationLimit > 0 {
		n := 0
		for _, m := range busy.migrations {
			if shareNode(m, a) {
				n++
			}
		}
		if n >= e.graph.MigrationLimit {
			return MigrationLimit
		}
	}
	if limit, limited := e.limits.Node[host(a)]; limited && a.Task != graph.TaskFence && busy.onNode[host(a)] >= limit {
		return NodeLimit
	}
	return ""
}

// ofDevice reports whether an action only talks to another machine: a fence device, or a remote node's daemon.
func ofDevice(a *graph.Action) bool {
	r := a.Resource
	return r != nil && (r.Class == "stonith" || lrm.IsConnectionAgent(r.Class, r.Provider, r.Type))
}

// host is the node whose job limit an action counts against. The replicas of a bundle share their machine's.
func host(a *graph.Action) string {
	if a.Router != "" && a.Router == a.Meta("physical_host") {
		return a.Router
	}
	return a.Node
}

func isMigration(a *graph.Action) bool { return a.Task == "migrate_to" || a.Task == "migrate_from" }

// A migration loads both its source and its target.
func shareNode(a, b *graph.Action) bool {
	for _, x := range []string{a.Meta("migrate_source"), a.Meta("migrate_target")} {
		if x != "" && (x == b.Meta("migrate_source") || x == b.Meta("migrate_target")) {
			return true
		}
	}
	return false
}

// Held are the actions that only a limit keeps from starting.
type Held struct {
	Action *graph.Action
	Since  time.Time
	Limit  Limit
	// Destination is the node that DestinationLimit refers to.
	Destination string
}

// Held lists them, longest first.
func (e *Engine) Held() []Held {
	var out []Held
	for _, s := range e.synapses {
		if s.lane != nil {
			out = append(out, Held{s.Action, s.held, s.lane.heldBy, s.destination})
		}
	}
	slices.SortStableFunc(out, func(a, b Held) int { return a.Since.Compare(b.Since) })
	return out
}
