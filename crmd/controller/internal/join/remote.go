package join

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/internal/deadline"
	"github.com/holdfast-ha/holdfast/vitals/throttle"
)

// A remote node joins, takes actions and reports like a member of the view, but through the cluster node that hosts its
// connection. Package remote decides when it has failed.
type (
	// Attach has a remote node join through a host. Without one, it waits for the next.
	Attach struct{ Node, Host string }
	// Detach forgets a remote node whose connection was stopped, or that was fenced.
	Detach struct{ Node string }
)

func (Attach) input() {}
func (Detach) input() {}

// Package remote asks for these as outputs.
func (Attach) Effect()       {}
func (Detach) Effect()       {}
func (Disconnected) Effect() {}

// Since is when the member has joined or, if it is not ready, since when the DC waits for it.
func (x *Member) Since() time.Time { return x.since }

// DescribeDaemon names the program that runs the member's actions.
func (x *Member) DescribeDaemon() string {
	if x.IsRemote {
		return "holdfast-remote on " + x.Name
	}
	return "crmd on " + x.Name
}

// ListLackingRemoteNodes returns the members whose version does not know remote nodes, sorted.
func (m *Machine) ListLackingRemoteNodes() []string {
	return slices.DeleteFunc(m.Names(), func(name string) bool { return !m.members[name].LacksRemoteNodes })
}

func (m *Machine) attach(now time.Time, in Attach) {
	x := m.remotes[in.Node]
	if x == nil {
		x = &Member{Member: api.Member{Name: in.Node}, IsRemote: true, Mode: throttle.Low}
		m.remotes[in.Node] = x
		m.out.Add(Added{in.Node})
	}
	x.Host, x.phase, x.since, x.nextTry, x.asked = in.Host, joining, now, now, false
	m.queueRemote(x)
}

func (m *Machine) queueRemote(x *Member) {
	if x.IsRemote {
		m.unasked[x.Name] = x
	}
}

func (m *Machine) detach(node string) {
	if m.remotes[node] != nil {
		delete(m.remotes, node)
		m.out.Add(effect.NodeLost{Node: node})
	}
}

func (m *Machine) needsRequest(x *Member) bool {
	return m.remotes[x.Name] == x && x.phase == joining && x.Host != "" && !x.asked
}

// canRequest is false while the host would not relay the request.
func (m *Machine) canRequest(x *Member) bool {
	return m.needsRequest(x) && m.members[x.Host].IsReady() && !m.role.IsOutdated()
}

func (m *Machine) askRemotes(now time.Time) {
	var due []string
	for name, x := range m.unasked {
		if m.canRequest(x) && !now.Before(x.nextTry) {
			x.asked, x.generation, due = true, m.role.Generation(), append(due, name)
		}
		if !m.needsRequest(x) {
			delete(m.unasked, name)
		}
	}
	slices.Sort(due)
	for _, name := range due {
		m.out.Add(Request{name})
	}
}

func (m *Machine) nextRemoteRequest() (next time.Time) {
	for _, x := range m.unasked {
		if m.canRequest(x) {
			next = deadline.Earliest(next, x.nextTry)
		}
	}
	return next
}
