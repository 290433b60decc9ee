package status

import (
	"context"
	"net/http"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

// correctUnfenceable corrects the outcomes of nodes for which fenced has found every device wrong. The scheduler
// assumes that a fence succeeds.
func correctUnfenceable(ctx context.Context, s *session.Session, outcomes []*whatif.Outcome) {
	fencer := s.Fencer()
	defer fencer.Close()
	var health api.FenceHealth
	if s.CIBFile != "" || fencer.Call(ctx, http.MethodGet, api.PathFenceHealth, nil, &health) != nil {
		return
	}
	for _, o := range outcomes {
		ofOtherNode := func(m api.FenceMapping) bool { return m.Node != o.Node }
		own := slices.DeleteFunc(slices.Clone(health.Mappings), ofOtherNode)
		usable := slices.ContainsFunc(own, func(m api.FenceMapping) bool { return m.State != api.MappingWrong })
		if o.Fence == "" || len(own) == 0 || usable {
			continue
		}
		o.Fence, o.NotFenced = "", own[0].Device+" cannot fence it: "+own[0].Detail
		for _, m := range o.Moves {
			o.Lost = append(o.Lost, whatif.Loss{Resource: m.Resource, Role: m.Role, Why: o.Node + " cannot be fenced"})
		}
		o.Moves = []whatif.Move{}
	}
}
