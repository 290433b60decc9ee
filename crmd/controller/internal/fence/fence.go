// Package fence requests the fences that plans contain, retries them with a backoff, and records their confirmations.
//
// Nothing that may be running on a node starts elsewhere before that node is confirmed down. An unknown result is a
// failure.
package fence

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/election"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/incarnation"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
	"github.com/holdfast-ha/holdfast/crmd/internal/fencerepair"
	"github.com/holdfast-ha/holdfast/internal/deadline"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Timeouts are the waits of fencing.
type Timeouts struct {
	MaxBackoff time.Duration
	// RaceMargin is added to the heartbeat interval. The sum is the fence-race delay.
	RaceMargin time.Duration
}

// Input is an event for the machine.
type Input interface{ input() }

type (
	// Planned begins a new transition.
	Planned struct {
		Graph   *graph.Graph
		Load    map[string]int    // how much each node runs
		Reasons map[string]string // why the plan fences each node
	}
	// Begin is a fence action of the running transition.
	Begin struct{ Action *graph.Action }
	// Result is fenced's answer to a Request.
	Result struct {
		ID     string
		Result api.FenceResult
	}
	// Observed is an event from fenced, whoever has asked for the fence.
	Observed struct{ Event api.FenceEvent }
	// Inherited is a confirmed fence that this node has not asked for as the DC.
	Inherited struct{ Event api.FenceEvent }
	// Joined says that a node's crmd has joined this DC.
	Joined struct{ Node string }
	// Reconfigured follows a change of the configuration. With other devices, failed fences are retried at once.
	Reconfigured struct{ Old *cibxml.Element }
	// Resigned forgets the failed attempts. Requests stay open, and their results still count.
	Resigned struct{}
)

func (Planned) input()      {}
func (Begin) input()        {}
func (Result) input()       {}
func (Observed) input()     {}
func (Inherited) input()    {}
func (Joined) input()       {}
func (Reconfigured) input() {}
func (Resigned) input()     {}

type (
	// Request asks fenced.
	Request struct{ api.FenceRequest }
	// Succeeded is the entry that the fencing history will have for a Request.
	Succeeded struct{ Event api.FenceEvent }
	// Confirmed says that the last incarnation that may have run resources has ended. ID is 0 for an unknown node.
	Confirmed struct {
		Node        string
		ID          api.NodeID
		Incarnation api.Incarnation
		// HasRebooted is set if the node is a member again, but has not joined since.
		HasRebooted bool
	}
)

func (Request) Effect()   {}
func (Succeeded) Effect() {}
func (Confirmed) Effect() {}

// request is a Request without a Result.
type request struct {
	key            string // of its action
	target, action string
	incarnation    api.Incarnation // that is to end or, for unfencing, to get access
	wasAbsent      bool            // the target was no member at the time
	// boot is the ID of that incarnation's boot. It is 0 if unknown, or if a later one may have run resources.
	boot uint32
	// The digests of the devices with which the node is unfenced.
	digestsAll, digestsSecure string
}

// backoff delays the next attempt to fence a node.
type backoff struct {
	failures int // 0 if the node only gets time to start
	until    time.Time
	reason   string
}

// Machine is the DC's side of fencing.
type Machine struct {
	c            *cluster.State
	role         *election.Machine
	incarnations *incarnation.Machine
	members      *join.Machine
	flights      *inflight.Machine
	remotes      *remote.Machine
	timeouts     Timeouts
	out          effect.List

	plannedAt time.Time
	plan      Planned
	requests  map[string]*request // by ID
	backoffs  map[string]*backoff // by target
	overlaps  map[string]overlap  // by target
	serial    int
	raceRing  api.RingID
	raceLoad  map[string]int // see losesFenceRace
}

// New returns a machine without requests.
func New(c *cluster.State, role *election.Machine, incarnations *incarnation.Machine, members *join.Machine,
	flights *inflight.Machine, remotes *remote.Machine, t Timeouts) *Machine {
	return &Machine{c: c, role: role, incarnations: incarnations, members: members, flights: flights, remotes: remotes,
		timeouts: t, requests: make(map[string]*request), backoffs: make(map[string]*backoff),
		overlaps: make(map[string]overlap)}
}

// Step takes an input and returns what follows from it.
func (m *Machine) Step(now time.Time, in Input) []effect.Output {
	switch in := in.(type) {
	case Planned:
		m.plannedAt = now
		m.takePlan(in)
	case Begin:
		m.begin(now, in.Action)
	case Result:
		m.takeResult(now, in)
	case Observed:
		m.observe(now, in.Event)
	case Inherited:
		m.inherit(in.Event)
	case Reconfigured:
		if len(m.backoffs) > 0 && fencerepair.Digest(in.Old) != fencerepair.Digest(m.c.Config) {
			clear(m.backoffs)
		}
	case Joined:
		for _, r := range m.requests {
			if r.target == in.Node {
				r.boot = 0
			}
		}
	case Resigned:
		clear(m.backoffs)
		for _, r := range m.requests {
			r.boot = 0
		}
	}
	return m.out.Take()
}

func (m *Machine) takePlan(in Planned) {
	m.plan = in
	maps.DeleteFunc(m.backoffs, func(target string, _ *backoff) bool {
		return !slices.ContainsFunc(in.Graph.Synapses, func(s *graph.Synapse) bool {
			return s.Action.Task == graph.TaskFence && s.Action.Node == target
		})
	})
	for _, r := range m.requests {
		if m.hasRestarted(r) { // the confirmation will say nothing of what the node runs now
			m.out.Add(inflight.Untrack{Key: r.key})
		}
	}
}

// hasRestarted reports whether a request's target has begun a new incarnation since.
func (m *Machine) hasRestarted(r *request) bool {
	_, incarnation := m.c.Incarnation(r.target)
	return incarnation != 0 && incarnation != r.incarnation
}

// RetryAt is when a failed fence is retried, zero if none has failed. A fence that was due for the last plan may be
// deferred, or be ordered after one that is deferred or not due. Planning again at once would not help.
func (m *Machine) RetryAt() time.Time {
	var next, overdue time.Time
	for _, b := range m.backoffs {
		if b.until.After(m.plannedAt) {
			next = deadline.Earliest(next, b.until)
		} else {
			overdue = m.plannedAt.Add(time.Second)
		}
	}
	if next.IsZero() {
		return overdue
	}
	return next
}

// HasFailed reports whether the last attempt to fence a node has failed.
func (m *Machine) HasFailed(node string) bool {
	_, hasFailed := m.backoffs[node]
	return hasFailed
}

// Failures says which nodes could not be fenced, and why.
func (m *Machine) Failures() map[string]string {
	reasons := make(map[string]string)
	for target, b := range m.backoffs {
		reasons[target] = fmt.Sprintf("%s (%d attempts)", b.reason, b.failures)
	}
	return reasons
}
