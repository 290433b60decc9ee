package worker

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// Only the history says that a monitor with on-fail=block has failed, and a restart of crmd loses that. The probe would
// then let the cluster recover the resource. So the node saves such a failure, and restores it instead.

// BlockingFailure is the failure of a recurring monitor with on-fail=block.
type BlockingFailure struct {
	Monitor    api.Order  `json:"monitor"`
	Status     lrm.Status `json:"status"`
	RC         lrm.RC     `json:"rc"`
	ExitReason string     `json:"exit_reason,omitempty"`
	// Time is in seconds since the epoch.
	Time int64 `json:"time"`
}

// trackBlock takes the result of any operation. The block ends when the same monitor succeeds again.
func (l *run) trackBlock(r Result, hasFailed bool) []Output {
	o := r.Order
	switch {
	case l == nil || l.over || o.Interval == 0:
	case hasFailed && strings.EqualFold(o.Meta["on_fail"], "block"):
		l.Block = &BlockingFailure{o, r.Status, r.RC, r.ExitReason, r.LastChange}
		return []Output{Remember{l.Started}}
	case l.Block != nil && l.Block.Monitor.Interval == o.Interval:
		return l.endBlock()
	}
	return nil
}

func (l *run) endBlock() []Output {
	if l == nil || l.Block == nil {
		return nil
	}
	l.Block = nil
	return []Output{Remember{l.Started}}
}

// endBlocks precedes the node's departure, with which its failures end.
func endBlocks(runs map[string]*run) (out []Output) {
	for _, rsc := range slices.Sorted(maps.Keys(runs)) {
		out = append(out, runs[rsc].endBlock()...)
	}
	return out
}

// listBlockResults returns the history of a resource that an earlier session has left blocked, nil for any other. No
// call ID of this session is lower than the failure's.
func (s *Started) listBlockResults() []Result {
	if s.Block == nil {
		return nil
	}
	f, activation := s.Block, s.startOrder()
	if s.Promoted {
		activation.Task = "promote"
	}
	return []Result{
		{Order: activation, LastChange: f.Time - 1},
		{Order: f.Monitor, CallID: 1, Status: f.Status, RC: f.RC, ExitReason: f.ExitReason, LastChange: f.Time},
	}
}

// startOrder stands for the start in a history that has lost it.
func (s *Started) startOrder() api.Order {
	return api.Order{Rsc: s.Resource, Class: s.Class, Provider: s.Provider, Type: s.Type, Task: "start",
		Params: s.Params, Meta: s.Meta, FeatureSet: cib.FeatureSet}
}
