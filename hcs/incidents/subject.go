package incidents

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
)

// Subject is a resource or a node in its present state.
type Subject struct {
	// Names begin with its own, followed by a resource's members or a guest node's container.
	Names  []string
	IsNode bool
	// IsDown is set for a node that is not online, and for a resource that should run and does not.
	IsDown bool
	// IsIsolated is set while the asking node has no quorum.
	IsIsolated bool
}

// Pick returns the index of the incident that explains the subject's state, or -1. The list has the newest first.
// One fault often causes several incidents, so this is not the newest one, but the most basic of the newest episode.
func (s Subject) Pick(list []api.Incident) int {
	pick, newer := -1, api.Incident{}
	for i, in := range list {
		if !s.isExplainedBy(in) {
			continue
		}
		// A failed incident lasts until the next one, because nothing has brought its services back in between.
		lasts := in.Ended == 0 || in.Ended >= newer.Started ||
			in.State == api.IncidentFailed && (s.IsNode || s.IsDown)
		// A cold start follows from the reboot before it, and a reboot from the loss or fence before that.
		switch in.Kind {
		case api.IncidentReboot:
			lasts = lasts || newer.Kind == api.IncidentChange && newer.Cause.Name == string(api.CauseUncleanBoot)
		case api.IncidentLoss, api.IncidentFence:
			lasts = lasts || newer.Kind == api.IncidentReboot
		}
		if newer = in; pick >= 0 && !lasts {
			break
		}
		if pick < 0 || s.rank(in) < s.rank(list[pick]) {
			pick = i
		}
	}
	switch {
	case pick < 0 && len(list) > 0:
		pick = Pick(list)
	case pick < 0:
		return -1
	}
	in := list[pick]
	if s.IsDown && !s.IsNode && !in.Isolated && (in.State == api.IncidentRecovered || in.State == api.IncidentOver) {
		return -1 // the resource was running when that incident ended
	}
	return pick
}

func (s Subject) isExplainedBy(in api.Incident) bool {
	switch {
	case in.Isolated:
		return s.IsIsolated
	case s.IsNode && (in.Kind == api.IncidentPause || in.Kind == api.IncidentReboot):
		return !s.IsDown
	case s.IsNode && in.Kind == api.IncidentChange: // not the mere restart of a remote node's connection
		return s.IsDown || in.Node == s.Names[0]
	}
	return telling(in)
}

// rank is lower for an incident that says more about the subject.
func (s Subject) rank(in api.Incident) int {
	isFailure := in.Kind == api.IncidentResource
	return slices.Index([]bool{
		in.State == api.IncidentBlocked,
		s.IsDown && !s.IsNode && isFailure && in.State != api.IncidentRecovered,
		s.IsDown && !s.IsNode && in.Kind != api.IncidentChange && in.State != api.IncidentRecovered,
		s.IsNode && isFailure && slices.Contains(s.Names[1:], in.Subject) && in.Cause.Confidence == api.Certain,
		in.Kind == api.IncidentLoss || in.Kind == api.IncidentMultiple,
		in.Kind == api.IncidentFence && in.Cause.Name != string(api.CauseUnfencing),
		isFailure,
		true,
	}, true)
}
