package plan

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// Two members may be asked to fence each other, as by DLM or DRBD. If both devices acted, both nodes would lose power.
// So the node with the lower id does not begin while the other one has any operation against it. The other one first
// lets its announcement arrive, and does not begin while the lower one's device is in use.

// announceTime is more than a round trip between two members.
const announceTime = 300 * time.Millisecond

// yieldToTarget reports whether an operation must not begin, because its target may be fencing this node. The wait ends
// at the operation's timeout, since the target's fenced may hang.
func (f *Fencer) yieldToTarget(op *operation) bool {
	if e := f.history.get(op.rival); e != nil && e.State == api.FenceDone {
		f.finish(op, failure(lrm.Cancelled, "Node '"+op.req.Target+"' has fenced this node first"))
		return true
	}
	if !op.began.IsZero() || !f.now.Before(op.limit) || !f.mayBeMutual(op) {
		return false
	}
	isLower := f.rankMember(f.local) < f.rankMember(op.req.Target)
	for _, e := range f.history.list(f.local) {
		if e.Pending() && e.Action != actionOn && strings.EqualFold(e.Owner, op.req.Target) &&
			(isLower || e.State == api.FenceExecuting) {
			if op.rival != e.ID {
				f.note(true, op, "%s of %s waits, because %[2]s is fencing this node", op.req.Action, op.req.Target)
			}
			op.rival, op.wake = e.ID, op.limit
			return true
		}
	}
	if announced := op.created.Add(announceTime); !isLower && f.now.Before(announced) {
		op.wake = announced
		return true
	}
	return false
}

// mayBeMutual reports whether the target is another member, and no administrator has chosen the survivor with a delay.
func (f *Fencer) mayBeMutual(op *operation) bool {
	return op.req.Action != actionOn && f.targetIsMember(op) && !strings.EqualFold(op.req.Target, f.local) &&
		f.delayAgainst(op.req.Target) == f.delayAgainst(f.local)
}

// rankMember returns a member's place in the order of ids.
func (f *Fencer) rankMember(name string) int {
	return slices.IndexFunc(f.view.Members, func(m api.Member) bool { return strings.EqualFold(m.Name, name) })
}
