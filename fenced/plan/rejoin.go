package plan

import (
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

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
