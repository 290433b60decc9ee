package worker

import (
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// RememberArrival asks to store that a resource may be live-migrated to this node. The record is kept apart from that
// of Remember, and lasts as long.
type RememberArrival struct{ Started Started }

// ForgetArrival asks to delete that record.
type ForgetArrival struct{ Rsc string }

func (RememberArrival) output() {}
func (ForgetArrival) output()   {}

// arrivals are the resources that may have been live-migrated to this node, whatever its history says.
type arrivals map[string]Started

// RecallArrivals takes over the arrivals that an earlier session has stored. Their migrations may still be in flight,
// so this session's first probe is not conclusive either.
func (w *Worker) RecallArrivals(all []Started) {
	for _, s := range all {
		w.expects[s.Resource] = s
	}
}

func (a arrivals) add(o api.Order) []Output {
	a[o.Rsc] = startedWith(o)
	if s, canProbe := a.find(o.Rsc); canProbe {
		return []Output{RememberArrival{s}}
	}
	return nil
}

func (a arrivals) remove(rsc string) []Output {
	_, isStored := a.find(rsc)
	if delete(a, rsc); isStored {
		return []Output{ForgetArrival{rsc}}
	}
	return nil
}

// find returns how to probe a resource. An older DC does not say that, and a connection does not exist before its
// migrate_from.
func (a arrivals) find(rsc string) (s Started, ok bool) {
	s = a[rsc]
	return s, s.Class != "" && !lrm.IsConnectionAgent(s.Class, s.Provider, s.Type)
}
