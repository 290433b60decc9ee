package controller

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// endings are the incarnations of nodes that were ended by a fence, and by which, according to the fencing history. A fence that only
// takes away access (reservations, a switch port) leaves the node running. But what such an incarnation knows about its
// resources is no longer true, and the others rely on the proof that it has ended. So it never takes part in the cluster
// again.
type endings struct {
	incarnations map[nodeIncarnation]*api.FenceEvent
	// own are the incarnations of this node since this crmd started.
	own []api.Incarnation
	// told is set once this node was told to let go, which is done only once.
	told bool
}

// nodeIncarnation is a node from one start of its corosyncd to the next.
type nodeIncarnation struct {
	node string
	api.Incarnation
}

// of is the fence that has ended an incarnation of a node, nil when there was none.
func (e *endings) of(node string, i api.Incarnation) *api.FenceEvent {
	return e.incarnations[nodeIncarnation{node, i}]
}

// provesEnd reports whether an entry of the fencing history proves that an incarnation of its target has ended.
func provesEnd(ev *api.FenceEvent) bool {
	return ev.State == api.FenceDone && ev.Result.Proven() && ev.Action != "on" && ev.Incarnation != 0
}

// learnEndings takes entries of the fencing history, in any order.
func (m *Machine) learnEndings(now time.Time, events ...api.FenceEvent) {
	e := &m.endings
	for i := range events {
		if provesEnd(&events[i]) {
			ev := events[i]
			e.incarnations[nodeIncarnation{ev.Target, ev.Incarnation}] = &ev
		}
	}
	m.reactToFence()
	m.endEarlier(now)
	m.forgetEndings()
}

// maxEndings is more than the fencing history has, from which a crmd learns them when it starts.
const maxEndings = 1000

// forgetEndings drops the older half when there are too many. The incarnation in which a node was last seen stays.
func (m *Machine) forgetEndings() {
	all := m.endings.incarnations
	if len(all) <= maxEndings {
		return
	}
	keys := slices.SortedFunc(maps.Keys(all), func(a, b nodeIncarnation) int {
		return cmp.Or(cmp.Compare(all[a].Result.Done, all[b].Result.Done), cmp.Compare(a.Incarnation, b.Incarnation), cmp.Compare(a.node, b.node))
	})
	for _, k := range keys[:len(keys)-maxEndings/2] {
		if _, last := m.incarnation(k.node); last != k.Incarnation {
			delete(all, k)
		}
	}
}

// learnOwnIncarnation notes the incarnation in which this node is a member. When corosyncd restarts, the incarnation is a
// new one, but this crmd and what it knows stay the same.
func (m *Machine) learnOwnIncarnation() {
	x := m.memberNamed(m.cfg.Node)
	if x == nil || x.Incarnation == 0 || slices.Contains(m.endings.own, x.Incarnation) {
		return
	}
	m.endings.own = append(m.endings.own, x.Incarnation)
	m.reactToFence()
}

// ended reports whether the present incarnation of a member was ended by a fence.
func (m *Machine) ended(x api.Member) bool {
	return m.endings.of(x.Name, x.Incarnation) != nil
}

// reactToFence makes this node leave the cluster when it was fenced but still runs. Fences of earlier incarnations, from
// before this crmd started, do not matter: the node has been started anew since.
func (m *Machine) reactToFence() {
	e := &m.endings
	if e.told || !slices.ContainsFunc(e.own, func(i api.Incarnation) bool { return e.of(m.cfg.Node, i) != nil }) {
		return
	}
	e.told = true
	reset := m.option("fence-reaction") == "panic"
	text := fmt.Sprintf("%s was fenced but is still running: it leaves the cluster at once, and stops only its "+
		"floating addresses. Find out why it was fenced, then run hcs cluster start", m.cfg.Node)
	if reset {
		text = m.cfg.Node + " was fenced but is still running: resetting it, as set by fence-reaction"
	}
	m.warn("fenced", m.cfg.Node, text)
	m.emit(LetGo{Reset: reset})
}

// expel takes no more orders and reports from a member whose incarnation was ended, and does not enlist it again. If the
// status still shows it as online, because an earlier DC did not record the fence, the member is treated as a failed node;
// the fencing history already proves its fence.
func (m *Machine) expel(now time.Time, name string) {
	x := m.members[name]
	if x == nil || !m.ended(x.Member) {
		return
	}
	x.state, x.why, x.inherited = enlisting, "it has been fenced; restart its cluster stack", false
	if !m.hasHistory(name) {
		return
	}
	m.status = status.SetState(m.status, m.statusNode(name), status.State{CRMD: "offline", Join: "down", Expected: "member", Origin: "fenced_incarnation"})
	m.happened(incident.Lost{Node: name, Reason: x.why, Resources: m.activeOn(name), Fenced: true})
	m.nodeLost(now, name)
	m.wantAtOnce("Node failure: " + name)
	m.trigger(api.CauseNodeLost, name, name+" was fenced")
}
