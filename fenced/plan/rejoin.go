package plan

import (
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// trackTarget notes whether an operation's target has left the view, and has returned in the same incarnation.
func (f *Fencer) trackTarget(op *operation) {
	if f.view == nil || op.req.Action == actionOn {
		return
	}
	op.hasRejoined = op.hasRejoined || op.wasLost && f.targetIsMember(op)
	op.wasLost = op.wasLost || !f.isMember(op.req.Target)
}

// cancelIfRejoined ends an operation whose target is a member again, in the same incarnation or a later one, unless a
// device has acted. A power cut that follows an I/O fence is not needed for any member.
func (f *Fencer) cancelIfRejoined(op *operation) bool {
	hasRestarted := op.req.Action != actionOn && op.incarnation != 0 && f.incarnation(op.req.Target) > op.incarnation
	isBack := f.isMember(op.req.Target) && (op.wasLost || hasRestarted || op.follows != "")
	if !isBack || op.cur != nil || len(op.done) > 0 {
		return false
	}
	f.finish(op, failure(lrm.Cancelled,
		"Node '"+op.req.Target+"' is a member of the cluster again; its power is not cut"))
	return true
}

// cancelIfQuorumIsBack ends crmd's fence of a member of a partition without quorum (no-quorum-policy=fence). After an
// outage of a switch that the devices share, all nodes would otherwise power off. crmd asks again for any other reason.
func (f *Fencer) cancelIfQuorumIsBack(op *operation) bool {
	if f.view == nil || op.req.Action == actionOn || op.wasLost ||
		!strings.HasPrefix(op.req.Client, api.FenceControllerClient) {
		return false
	}
	op.lackedQuorum = op.lackedQuorum || !f.view.Quorum.Quorate
	if !op.lackedQuorum || !f.view.Quorum.Quorate || len(op.done) > 0 {
		return false
	}
	f.finish(op, failure(lrm.Cancelled, op.req.Target+" has quorum again"))
	return true
}
