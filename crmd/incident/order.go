package incident

import (
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// order is a fence that a person or a program has asked for.
type order struct {
	api.FenceEvent
	at, expires time.Time
	// isUsed is set once it has explained a loss.
	isUsed bool
	// isRecorded is set once any node has an incident about it, and hasRebooted once the target has booted again.
	isRecorded, hasRebooted bool
}

const (
	// pendingOrder bounds how long an order counts without a result.
	pendingOrder = 5 * time.Minute
	// finishedOrder is how long after the fence the target may be declared lost.
	finishedOrder = 30 * time.Second
)

// FindOrder reports whether an event is about a fence that the cluster has not asked for itself, and for how long
// the silence of its target is expected from now on.
func FindOrder(ev api.FenceEvent) (silence time.Duration, isOrder bool) {
	switch {
	case ev.Action == "on" || ev.Client == "" || ev.Client == "fenced" ||
		strings.HasPrefix(ev.Client, api.FenceControllerClient):
		return 0, false
	case ev.State == api.FenceFailed:
		return 0, true
	case ev.Pending():
		return pendingOrder, true
	}
	return finishedOrder, true
}

// trackOrder remembers an order on every node, because its target may be the DC.
func (m *Machine) trackOrder(now time.Time, ev api.FenceEvent) {
	silence, isOrder := FindOrder(ev)
	o := m.orders[ev.Target]
	if isOrder && ev.Pending() && (o == nil || o.ID != ev.ID) {
		o = &order{FenceEvent: ev, at: now}
		m.orders[ev.Target] = o
	}
	if o != nil && o.ID == ev.ID {
		o.expires, o.isUsed = now.Add(silence), o.isUsed || silence == 0
		o.FenceEvent = ev
		m.recordUnseenFence(now, o)
	}
}

// matchOrder notes what an incident says about an order.
func (m *Machine) matchOrder(in *api.Incident) *order {
	o := m.orders[in.Subject]
	if o == nil || in.Ended != 0 && in.Ended < o.at.Add(-skew).UnixMilli() {
		return nil
	}
	o.isRecorded = o.isRecorded || in.Kind == api.IncidentLoss || in.Kind == api.IncidentFence
	o.hasRebooted = o.hasRebooted || in.Kind == api.IncidentReboot
	return o
}

// recordUnseenFence has the fencing node record a fence that no DC has: its target was the DC, and has booted before
// the others missed it.
func (m *Machine) recordUnseenFence(now time.Time, o *order) {
	if o == nil || o.isRecorded || !o.hasRebooted || o.State != api.FenceDone || o.Result.Delegate != m.node {
		return
	}
	o.isRecorded = true
	r := m.start(o.at, api.IncidentFence, o.Target, o.Action+" of "+o.Target+askedFor+o.describeAsker())
	r.Severity, r.Node = api.Critical, o.Target
	m.evidence(now, r, api.IncidentEvidence{At: r.Started, Node: m.node, Code: api.CauseAsked, Text: r.Trigger})
	m.action(now, r, api.IncidentAction{At: o.Result.Started, Done: o.Result.Done, OK: true, Kind: "fence",
		Subject: o.Target, Node: m.node, Text: o.Action})
	m.end(now, r, api.IncidentOver)
}

func (o *order) describeAsker() string {
	if o.User == "" {
		return o.Client
	}
	return o.Client + " (user " + o.User + " on " + o.Origin + ")"
}

// blameOrder explains a loss with an order, unless the node was silent before it.
func (m *Machine) blameOrder(now time.Time, r *record, ev Lost) {
	o := m.orders[ev.Node]
	if o == nil || o.isUsed || now.After(o.expires) || ev.LastHeard != 0 && ev.LastHeard < o.at.Add(-skew).UnixMilli() {
		return
	}
	if o.isUsed = true; !saw(&r.Incident, shotFor) {
		m.evidence(now, r, api.IncidentEvidence{At: o.at.UnixMilli(), Node: m.node, Code: api.CauseAsked,
			Text: shotFor + o.Action + " of " + ev.Node + askedFor + o.describeAsker()})
	}
}
