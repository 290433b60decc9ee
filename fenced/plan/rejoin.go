package plan

import "github.com/holdfast-ha/holdfast/cib/lrm"

// trackTarget notes whether the incarnation that an operation is to end has left the view and returned.
func (f *Fencer) trackTarget(op *operation) {
	if f.view == nil || op.req.Action == actionOn {
		return
	}
	isMember := f.targetIsMember(op)
	op.hasRejoined = op.hasRejoined || op.wasLost && isMember
	op.wasLost = op.wasLost || !isMember
}

// cancelIfRejoined ends an operation whose lost target is a member again, unless a device has acted. A power cut that
// follows an I/O fence is not needed for a later incarnation either.
func (f *Fencer) cancelIfRejoined(op *operation) bool {
	isBack := op.hasRejoined && f.targetIsMember(op) || op.follows != "" && f.isMember(op.req.Target)
	if !isBack || op.cur != nil || len(op.done) > 0 {
		return false
	}
	f.finish(op, failure(lrm.Cancelled,
		"Node '"+op.req.Target+"' is a member of the cluster again; its power is not cut"))
	return true
}
