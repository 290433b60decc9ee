package lrm

import (
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// PlanInputTag names the element of the status section in which a saved scheduler input stores its PlanInput. The
// cluster's own CIB never has it, and Pacemaker ignores it.
const PlanInputTag = "plan_input"

// PlanInput is what the DC knows beyond the CIB, and gives the scheduler with it.
type PlanInput struct {
	// NoLiveMigration makes resources stop and start where they would migrate.
	NoLiveMigration bool
	// MigrateGuestConnections makes the connection of a guest node migrate with its container. Otherwise the guest
	// is offline during the migration, and a plan made meanwhile recovers its resources.
	MigrateGuestConnections bool
	// PinPromotedGroups keeps an instance of a promotable group promoted while a promoted member of it is unmanaged.
	PinPromotedGroups bool
	// ReservePromotions counts each unmanaged promoted instance against promoted-max, however it is placed.
	ReservePromotions bool
	// KeepUnrecovered lets no failure expire before the stop or demotion that recovers it. A failed stop expires,
	// and is retried.
	KeepUnrecovered bool
	// InFlight are the operations that change a resource's state and have no result yet, oldest first.
	InFlight []InFlight
	// Migrations have not been completed by their targets.
	Migrations []Migration
	// StaleArrivals are migrate_from records of resources that the node has stopped since. The scheduler would take one
	// for the end of a newer migration between the same nodes.
	StaleArrivals []Place
	// Unprobed were active when their history was lost. They are probed even where resource discovery is disabled.
	Unprobed []Place
	// Repromote are promoted instances that have to be promoted again, and to get their monitors again.
	Repromote []Place
	// Unconfirmed are the nodes that may be running more than the status shows: remote nodes on which another DC may
	// have started resources, and members whose crmd has failed.
	Unconfirmed []string
	// NoRemoteNodes leaves out everything that needs a remote node, because a member's version does not know them.
	NoRemoteNodes bool
}

// Place is a resource on a node, under its name in the operation history.
type Place struct{ Node, Resource string }

// Migration says that everything the target has recorded of a resource is older than the migration to it. The
// timestamps cannot say so, because the two clocks may differ.
type Migration struct {
	Target Place
	// Sent is the time of migrate_to on the source's clock, in seconds since the epoch.
	Sent int64
}

// InFlight is an operation that the DC has dispatched.
type InFlight struct {
	Place
	Class, Provider, Type        string
	Task                         string
	Key                          Key
	FeatureSet, Digest           string
	MigrateSource, MigrateTarget string
}

// Begin returns the resource's history, which may be nil, as its node writes it when the operation begins.
func (f *InFlight) Begin(history *cibxml.Element, origin string) *cibxml.Element {
	if history == nil {
		history = cibxml.New("lrm_resource", "id", f.Resource, "type", f.Type, "class", f.Class)
		if f.Provider != "" {
			history.Set("provider", f.Provider)
		}
	}
	op := Op{ID: f.Resource + "_last_0", Key: OpKey(f.Resource, f.Task, 0), Task: f.Task, Origin: origin,
		FeatureSet: f.FeatureSet, Transition: f.Key, Status: Pending, RC: RCUnknown, CallID: -1, Node: f.Node,
		Digest: f.Digest, MigrateSource: f.MigrateSource, MigrateTarget: f.MigrateTarget}
	if e := history.Find("lrm_rsc_op", op.ID); e != nil && (f.Task == "stop" || f.Task == "demote") {
		op.Digest = ParseOp(e).Digest // a node stops a resource with the parameters of its start
	}
	showsPromoted := func(e *cibxml.Element) bool {
		record := ParseOp(e)
		return record.ID != f.Resource+"_last_failure_0" && record.LeavesPromoted()
	}
	if Reloads(f.Task) && slices.ContainsFunc(history.Children, showsPromoted) {
		op.RC = RCPromoted // the record that it replaces may be the only one with the role
	}
	if strings.HasPrefix(f.Task, "migrate_") {
		op.ID = op.Key
		return history.WithChild(history.Find("lrm_rsc_op", op.ID), op.XML())
	}
	kept := slices.DeleteFunc(slices.Clone(history.Children), func(e *cibxml.Element) bool {
		recurring := e.Get("interval") != "0" && e.ID() != f.Resource+"_last_failure_0"
		return e.ID() == op.ID || recurring && !Reloads(f.Task) // the operation cancels the monitors
	})
	return history.WithChildren(append(kept, op.XML()))
}

// XML returns the element for a saved scheduler input, nil if there is nothing to store.
func (p *PlanInput) XML() *cibxml.Element {
	e := cibxml.New(PlanInputTag)
	if p.NoLiveMigration {
		e.Set("live-migration", "false")
	}
	if p.MigrateGuestConnections {
		e.Set("migrate-guest-connections", "true")
	}
	if p.PinPromotedGroups {
		e.Set("pin-promoted-groups", "true")
	}
	if p.ReservePromotions {
		e.Set("reserve-promotions", "true")
	}
	if p.KeepUnrecovered {
		e.Set("keep-unrecovered", "true")
	}
	if p.NoRemoteNodes {
		e.Set("remote-nodes", "false")
	}
	for _, node := range p.Unconfirmed {
		e.Append(cibxml.New("unconfirmed", "node", node))
	}
	for _, f := range p.InFlight {
		e.Append(cibxml.New("in_flight", "node", f.Node, "resource", f.Resource, "class", f.Class,
			"provider", f.Provider, "type", f.Type, "operation", f.Task, "transition-key", f.Key.String(),
			"crm_feature_set", f.FeatureSet, "op-digest", f.Digest,
			"migrate_source", f.MigrateSource, "migrate_target", f.MigrateTarget))
	}
	for _, m := range p.Migrations {
		e.Append(cibxml.New("migration", "node", m.Target.Node, "resource", m.Target.Resource,
			"sent", strconv.FormatInt(m.Sent, 10)))
	}
	appendPlaces := func(tag string, places []Place) {
		for _, at := range places {
			e.Append(cibxml.New(tag, "node", at.Node, "resource", at.Resource))
		}
	}
	appendPlaces("stale_arrival", p.StaleArrivals)
	appendPlaces("unprobed", p.Unprobed)
	appendPlaces("repromote", p.Repromote)
	if len(e.Attrs) == 0 && len(e.Children) == 0 {
		return nil
	}
	return e
}

// ParsePlanInput reads the PlanInput of a status section. Like ParseOp, it takes what it cannot read as zero.
func ParsePlanInput(status *cibxml.Element) PlanInput {
	stored := status.Child(PlanInputTag)
	p := PlanInput{NoLiveMigration: stored.Get("live-migration") == "false",
		NoRemoteNodes:           stored.Get("remote-nodes") == "false",
		PinPromotedGroups:       stored.Get("pin-promoted-groups") == "true",
		ReservePromotions:       stored.Get("reserve-promotions") == "true",
		KeepUnrecovered:         stored.Get("keep-unrecovered") == "true",
		MigrateGuestConnections: stored.Get("migrate-guest-connections") == "true"}
	for e := range stored.Tags() {
		at := Place{Node: e.Get("node"), Resource: e.Get("resource")}
		switch e.Name {
		case "in_flight":
			key, _ := ParseKey(e.Get("transition-key"))
			p.InFlight = append(p.InFlight, InFlight{Place: at, Class: e.Get("class"), Provider: e.Get("provider"),
				Type: e.Get("type"), Task: e.Get("operation"), Key: key, FeatureSet: e.Get("crm_feature_set"),
				Digest: e.Get("op-digest"), MigrateSource: e.Get("migrate_source"),
				MigrateTarget: e.Get("migrate_target")})
		case "migration":
			sent, _ := strconv.ParseInt(e.Get("sent"), 10, 64)
			p.Migrations = append(p.Migrations, Migration{Target: at, Sent: sent})
		case "unconfirmed":
			p.Unconfirmed = append(p.Unconfirmed, at.Node)
		case "unprobed":
			p.Unprobed = append(p.Unprobed, at)
		case "repromote":
			p.Repromote = append(p.Repromote, at)
		case "stale_arrival":
			p.StaleArrivals = append(p.StaleArrivals, at)
		}
	}
	return p
}

// WithoutPlanInput returns a status section without its PlanInput, which holds only for the plan it was made for.
func WithoutPlanInput(status *cibxml.Element) *cibxml.Element {
	if stored := status.Child(PlanInputTag); stored != nil {
		return status.WithChild(stored, nil)
	}
	return status
}
