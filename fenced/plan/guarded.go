package plan

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// Guarded is what a member has said that counts when it is lost.
type Guarded struct {
	Node        string          `json:"node"`
	Incarnation api.Incarnation `json:"life"`
	// Watchdog tells that it ends by itself then, within that time; 0 tells that it does not.
	Watchdog time.Duration `json:"watchdog"`
	// Reach is how long its shot at a target takes to have its effect, by the target's lower-case name; "" stands for the others.
	Reach map[string]time.Duration `json:"reach,omitempty"`
}

func (Guarded) isInput() {}

// Guards are what the nodes have said last of their guards, by name.
func (f *Fencer) Guards() []Guarded {
	list := slices.Collect(maps.Values(f.guards))
	slices.SortFunc(list, func(a, b Guarded) int { return strings.Compare(a.Node, b.Node) })
	return list
}

// watchdogCovers reports whether the target's own watchdog is trusted to reset it: a lost node that is without quorum
// does that, so this partition must have it, and a member that hears that it is being fenced. This node's own watcher
// need not be trusted, because a fence of this node never reports a success.
func (f *Fencer) watchdogCovers(op *operation) bool {
	return f.watchdogWanted(op) && (f.isSelfFence(op) || f.guarded(op) && !f.isReleased(op))
}

func (f *Fencer) isSelfFence(op *operation) bool { return strings.EqualFold(op.req.Target, f.local) }

// isReleased reports whether the target may be running resources although a clean shutdown has released its sbd watcher.
func (f *Fencer) isReleased(op *operation) bool {
	return op.req.Action != actionOn && contains(f.config.LeftActive, op.req.Target)
}

// isReleasedFrom reports whether a device depends on such a watcher.
func (f *Fencer) isReleasedFrom(op *operation, device string) bool {
	return f.isReleased(op) && slices.Contains(f.config.SBDDevices, device)
}

func explainRelease(target string) string {
	return "sbd cannot fence " + target + ", which may have shut down and left resources running; start it again"
}

// watchdogWanted reports whether it would be trusted if the target had one.
func (f *Fencer) watchdogWanted(op *operation) bool {
	return f.config.Watchdog > 0 && op.req.Action != actionOn && f.view != nil && f.view.Quorum.Quorate &&
		(op.req.AllowSelf || !f.isSelfFence(op)) &&
		(f.config.WatchdogHosts == nil || contains(f.config.WatchdogHosts, op.req.Target))
}

// guarded reports whether the incarnation that is to end had a guard when it was last heard. Of a node that was never seen
// since this cluster started, the last incarnation that is known counts.
func (f *Fencer) guarded(op *operation) bool {
	g := f.guards[strings.ToLower(op.req.Target)]
	// A former cluster node may have come back as a remote node, which has no watchdog.
	isTarget := func(n api.ConfiguredNode) bool { return strings.EqualFold(n.Name, op.req.Target) }
	if f.view != nil && len(f.view.Nodes) > 0 && op.incarnation == 0 && !slices.ContainsFunc(f.view.Nodes, isTarget) {
		return false
	}
	return g.Watchdog > 0 && g.Watchdog <= f.config.Watchdog && (op.incarnation == 0 || op.incarnation == g.Incarnation)
}

// awaitWatchdog gives the target the time to end.
func (f *Fencer) awaitWatchdog(op *operation, step string) {
	op.cur = &execution{step: step, peer: f.local, device: watchdogDevice, deadline: f.now.Add(f.config.Watchdog), watchdog: true, member: f.isMember(op.req.Target)}
	op.wake = op.cur.deadline
}

// watchdogStands checks that the target's watchdog may still be trusted, and fails the step when not: a target
// that was back in between may have stopped its watchdog's clock.
func (f *Fencer) watchdogStands(op *operation) bool {
	target := op.req.Target
	here := f.isMember(target)
	switch {
	case !f.watchdogCovers(op) || f.view.Stale || here && (!op.cur.member || f.incarnation(target) != op.incarnation):
		f.executed(Executed{Step: op.cur.step, Result: failure(lrm.Error,
			"Node '"+target+"' returned, or quorum was lost, while waiting for its watchdog")})
		return false
	case !here && op.cur.member:
		// It has ended, or was cut off before it heard that it is to: then it ends as any lost node does.
		f.awaitWatchdog(op, op.cur.step)
	}
	return true
}

// watchdogOver judges a target whose time to end is up.
func (f *Fencer) watchdogOver(op *operation) {
	switch {
	case !f.watchdogStands(op) || op.cur.deadline.After(f.now):
	case op.cur.member:
		f.executed(Executed{Step: op.cur.step, Result: failure(lrm.Timeout,
			"Node '"+op.req.Target+"' is still a member: its sbd watcher has not reset it")})
	default:
		f.executed(Executed{Step: op.cur.step})
	}
}
