package checkup

import (
	"slices"

	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/sched/account"
)

// Health is the state of the whole cluster in one word.
type Health string

const (
	// Healthy means that nothing needs attention. What an administrator has asked for, such as standby, does not count.
	Healthy Health = "healthy"
	// Degraded means that every service runs, but something needs attention.
	Degraded Health = "degraded"
	// Unavailable means that a service which should run does not, or that this partition may run none.
	Unavailable Health = "unavailable"
)

// JudgeHealth sums up the facts, and the problems that were found in them.
func JudgeHealth(f Facts, problems []Problem) Health {
	switch {
	case isUnavailable(f):
		return Unavailable
	case slices.ContainsFunc(problems, func(p Problem) bool { return p.Severity != Note }):
		return Degraded
	}
	return Healthy
}

func isUnavailable(f Facts) bool {
	quorate := f.Cluster == nil || f.Cluster.Quorate
	if f.Corosync != nil {
		quorate = f.Corosync.View.Quorum.Quorate
	}
	if f.Cluster == nil || f.Diagnosis == nil {
		return !quorate
	}
	if !quorate && f.Cluster.QuorumPolicy != "ignore" && f.Cluster.QuorumPolicy != "freeze" {
		return true
	}
	return len(f.Diagnosis.WithoutPassive(f.Cluster.Now).Unpromoted) > 0 || len(listDownServices(f)) > 0
}

// listDownServices returns the services that should run, and do not.
func listDownServices(f Facts) (down []string) {
	resources, parts := f.Cluster.Index(), indexBundleParts(f.Cluster)
	for _, c := range f.Diagnosis.WithoutPassive(f.Cluster.Now).Conditions {
		if p, ok := parts[c.Resource]; ok && p.hasRunningReplica() {
			continue
		}
		if c.Wanted && c.Cause != account.Maintenance && c.Cause != account.Unmanaged && isDown(resources[c.Resource]) {
			down = append(down, c.Resource)
		}
	}
	return down
}

// checkVisibleServices reports what a restricted user can observe, without the causes.
func (c *checker) checkVisibleServices() {
	if c.Diagnosis != nil {
		for _, id := range listDownServices(c.Facts) {
			c.add(Bad, "hcs explain "+id, "%s does not run", id)
		}
		c.unpromoted()
	}
	c.failures()
	c.add(Note, "", "access control hides a part of the configuration from this user")
}

// isDown reports whether a service has no instance that works. Fence devices and connections are not services.
func isDown(r *state.Resource) bool {
	if r == nil || r.Kind == "fence" || r.Agent == connectionAgent {
		return false
	}
	return !slices.ContainsFunc(r.Active, func(p state.Place) bool {
		return p.Role != "Stopped" && !p.Failed && !p.Unclean && p.Pending != "start"
	})
}
