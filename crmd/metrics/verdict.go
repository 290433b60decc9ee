package metrics

import (
	"github.com/holdfast-ha/holdfast/internal/exposition"
	"github.com/holdfast-ha/holdfast/internal/verdict"
)

// AddVerdict adds whether the services run, by the same rule as hcs status.
func AddVerdict(p *exposition.Page, v verdict.Verdict) {
	all := p.Gauge("holdfast_availability", "Whether every service that should run does; 1 for the current state.")
	for _, a := range []verdict.Availability{verdict.Available, verdict.Uncertain, verdict.Unavailable} {
		all.Set(v.Availability == a, "state", string(a))
	}
	up := p.Gauge("holdfast_service_up", "Whether a service that should run is observed to run; 0 also if unknown.")
	for _, s := range v.Services {
		if s.IsWanted() && !s.Auxiliary {
			up.Set(s.IsUp(), "resource", s.ID)
		}
	}
}
