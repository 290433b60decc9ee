package plan

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crmd/incident"
)

// maxTriggersOfAKind bounds the triggers with one code, so that a flood of attribute changes hides no other trigger.
const maxTriggersOfAKind = 4

// causes are what the incident log is told about plans.
type causes struct {
	// triggers may explain the next plan that changes something. The first scheduled came before the last run.
	triggers    []incident.Trigger
	scheduled   int
	duplicates  []string // resources that the last plan has found active on several nodes
	idlePending bool     // a transition has ended, and the cluster has not been reported idle since
}

func (c *causes) add(in Trigger) {
	t, alike := incident.Trigger(in), 0
	for _, x := range c.triggers {
		if x.Code == t.Code {
			alike++
		}
	}
	if alike < maxTriggersOfAKind && !slices.Contains(c.triggers, t) {
		c.triggers = append(c.triggers, t)
	}
}

func (c *causes) markScheduled() { c.scheduled = len(c.triggers) }

// take returns the triggers that came before the last run. A plan that changes nothing leaves them for the next one.
func (c *causes) take(changes []incident.Change) []incident.Trigger {
	before := slices.Clone(c.triggers[:c.scheduled])
	if slices.ContainsFunc(changes, func(x incident.Change) bool { return !x.Blocked }) {
		c.triggers, c.scheduled = slices.Clone(c.triggers[c.scheduled:]), 0
	}
	return before
}

// reportDuplicates announces the resources that a plan is the first to find active on several nodes.
func (m *Machine) reportDuplicates(found []incident.MultiplyActive) {
	known := m.causes.duplicates
	m.causes.duplicates = nil
	for _, d := range found {
		m.causes.duplicates = append(m.causes.duplicates, d.Resource)
		if !slices.Contains(known, d.Resource) {
			m.out.Warnf("multiple-active", d.Resource, "%s", d.Text())
			m.out.Record(d)
		}
	}
}

// reportIdle reports once. A recovery is not over while its starts wait for the probes of a joining node.
func (m *Machine) reportIdle() {
	if c := &m.causes; c.idlePending && m.current.engine == nil && !m.IsPlanning() && m.followUp.at.IsZero() &&
		!(m.current.leavesStopped && m.parts.Members.HasNewMember()) {
		c.idlePending, c.triggers, c.scheduled = false, nil, 0
		m.reportUnrecovered()
		m.out.Record(incident.Idle{IsFencingDone: m.parts.Cluster.MayRecover() && m.parts.Fences.RetryAt().IsZero()})
	}
}

// reportUnrecovered names the lost members whose resources are left as they are. An empty plan is no recovery then.
func (m *Machine) reportUnrecovered() {
	c := m.parts.Cluster
	for _, n := range c.View.Nodes {
		if c.View.Has(n.ID) || !c.View.Quorum.Quorate {
			continue
		}
		switch isUnclean := c.IsUnclean(n.Name); {
		case c.Options().Maintenance && (isUnclean || len(c.StatusOf(n.Name).ListActive()) > 0):
			m.out.Record(incident.Unrecovered{Node: n.Name,
				Why: "the cluster is in maintenance mode, so the resources of " + n.Name + " are not recovered"})
		case isUnclean:
			m.out.Record(incident.Unrecovered{Node: n.Name,
				Why: n.Name + " has not been fenced, so its resources are not recovered"})
		}
	}
}
