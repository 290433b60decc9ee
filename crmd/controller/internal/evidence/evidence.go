// Package evidence answers one question for each plan: where may a resource be active although the plan takes it for
// stopped?
//
// A resource counts as stopped on a node only after a completed stop, a conclusive probe, a clean shutdown of the node
// or a confirmed fence. Anything else is a doubt, and no timeout ends it. The resource is not started or promoted
// meanwhile, and nothing is stopped only because of it. Unrelated resources do not wait.
package evidence

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/migration"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ophistory"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Sources are the parts of the controller that know more than the scheduler's input.
type Sources struct {
	Cluster    *cluster.State
	Members    *join.Machine
	Flights    *inflight.Machine
	Migrations *migration.Machine
	Histories  *ophistory.Machine
	Remotes    *remote.Machine
	// HasDuplicates is set if a resource is active or promoted on more nodes than allowed.
	HasDuplicates bool
}

// Doubts are what one plan does not know.
type Doubts struct {
	// Silent are the members that have not said what they run. They may be running anything.
	Silent []string
	// Awaited are the remote nodes that have not. They may be running anything that could be found there.
	Awaited []string

	from Sources
	plan *plan
	// unfenced are the nodes that can be neither asked nor fenced: lost nodes while there is no fence device,
	// disconnected remote nodes in maintenance, and guests that run without a connection.
	unfenced []string
	// awaits says by component whether it depends on an awaited node.
	awaits map[string]bool
	// nodes have any doubt.
	nodes map[string]bool
	// unlocated are the resources with a doubt that no probe of this plan resolves, and blocked their components.
	unlocated, blocked map[string]bool
	// misjudged are the components with a resource that was active when its history was lost.
	misjudged  map[string]bool
	migrations migrations
	// resolving are actions of the plan whose results end a doubt.
	resolving map[transition.Work]bool
}

// Find collects the doubts about a plan, and orders the actions of its graph after those that resolve them.
func Find(from Sources, g *graph.Graph, relations Relations) *Doubts {
	d := &Doubts{from: from, Silent: from.Members.ListSilent(), Awaited: from.Remotes.ListDoubtful(remote.Awaited),
		awaits: make(map[string]bool), nodes: make(map[string]bool),
		unlocated: make(map[string]bool), blocked: make(map[string]bool), misjudged: make(map[string]bool),
		migrations: newMigrations(), resolving: make(map[transition.Work]bool)}
	d.plan = newPlan(g, relations, func(node string) bool {
		x := from.Members.Member(node)
		return x != nil && (!x.IsRemote || x.IsReady())
	})
	d.findUnfenced()
	for _, p := range from.Histories.Misjudged() {
		d.misjudged[relations.componentOf(p.Resource)] = true
		d.add(p, d.plan.probes[p] != nil)
	}
	for a := range from.Flights.All() {
		if isOutdated := from.Migrations.NeedsProbeAfter(a); isOutdated || a.IsProbe() {
			d.add(lrm.Place{Node: a.Node, Resource: a.Order.Rsc}, !isOutdated && d.plan.locating[a.Work] != nil)
		}
		// The plan does not wait for it if the resource is unmanaged by now.
		d.nodes[a.Node] = d.nodes[a.Node] || a.ChangesState()
	}
	d.findOverlookedPromotions()
	d.findChangingClones()
	d.findMigrations()
	for _, start := range relations.BeforeSwitchover {
		d.resolving[transition.WorkOf(start)] = true
	}
	d.orderMovesAfterCloneStarts()
	d.orderAfterProbes()
	return d
}

func (d *Doubts) findUnfenced() {
	c := d.from.Cluster
	d.unfenced = d.from.Remotes.ListDoubtful(remote.Unfenced)
	if !c.MayRecover() {
		return // only resources start that are configured to need neither quorum nor fencing
	}
	for _, n := range c.View.Nodes {
		if !c.View.Has(n.ID) && !d.plan.fences[n.Name] && c.IsUnclean(n.Name) {
			d.unfenced = append(d.unfenced, n.Name)
		}
	}
}

func (d *Doubts) add(p lrm.Place, isResolved bool) {
	if d.nodes[p.Node] = true; isResolved {
		return
	}
	d.unlocated[livestatus.TrimInstance(p.Resource)] = true
	// Before a remote node can be probed, its connection or container may have to be restarted.
	if !d.from.Cluster.StatusOf(p.Node).IsRemote() {
		d.blocked[d.plan.componentOf(p.Resource)] = true
	}
}

// Defers reports whether an action of a resource has to wait for a later plan.
func (d *Doubts) Defers(a *graph.Action) bool {
	if a.Resource == nil || ophistory.IsProbe(a) {
		return false
	}
	// A resource is not stopped for a start that cannot follow, except without quorum.
	if len(d.Silent) > 0 || d.stopsAwaitedGuest(a) || !d.plan.connecting[a.ID] && d.awaitsRemote(a.Resource.ID) {
		return d.from.Cluster.View.Quorum.Quorate || livestatus.Activates(a.Task)
	}
	if livestatus.Activates(a.Task) && d.from.Remotes.Has(a.Node) && d.from.Flights.IsFencing(a.Node) {
		return true // the confirmation deletes the node's history, and with it whatever was started meanwhile
	}
	if task := announcedTask(a); task == "start" || task == "promote" {
		return d.unlocated[livestatus.TrimInstance(a.Resource.ID)] || d.mayRunUnfenced(a)
	}
	return d.stopWaits(a) && d.blocked[d.plan.componentOf(a.Resource.ID)] && !d.plan.beforeProbes[a.ID]
}

// stopsAwaitedGuest reports whether an action stops the container or connection of a guest that is about to answer.
func (d *Doubts) stopsAwaitedGuest(a *graph.Action) bool {
	guest := d.from.Remotes.FindNodeOf(a.Resource.ID)
	return a.Task == "stop" && d.from.Remotes.ConfigOf(guest).Container != "" && slices.Contains(d.Awaited, guest)
}

// awaitsRemote reports whether the plan's decision about a resource may depend on an awaited node.
func (d *Doubts) awaitsRemote(resource string) bool {
	if len(d.Awaited) == 0 {
		return false
	}
	component := d.plan.componentOf(resource)
	if _, isKnown := d.awaits[component]; !isKnown {
		d.awaits[component] = d.plan.Rebalanced[component] ||
			slices.ContainsFunc(d.Awaited, func(node string) bool { return d.plan.reaches(resource, node) })
	}
	return d.awaits[component]
}

// mayRunUnfenced reports whether such a node lacks a result for a resource. The scheduler accounts for any result, but
// takes a missing or pending one for "stopped". A remote machine's results only count in maintenance, during which no
// other DC can have started anything. The resource inside a bundle runs nowhere else, and one replica only conflicts
// with the promotion of another. A guest's container does not wait for the guest.
func (d *Doubts) mayRunUnfenced(a *graph.Action) bool {
	if a.Resource.Class == "stonith" || remote.IsConnectionAction(a) {
		return false
	}
	remotes := d.from.Remotes
	return slices.ContainsFunc(d.unfenced, func(node string) bool {
		config, last := remotes.ConfigOf(node), d.from.Cluster.StatusOf(node).Resource(a.Resource.ID).Last()
		if last != nil && (config.Maintenance || config.Address == "") {
			return last.Status == lrm.Pending
		}
		return a.Resource.ID != config.Container && config.InBundle == remotes.ConfigOf(a.Node).InBundle &&
			(!config.InBundle || announcedTask(a) == "promote") && d.plan.reaches(a.Resource.ID, node)
	})
}

// IsResolvedBy reports whether the result of an action lets a new plan do what this one defers.
func (d *Doubts) IsResolvedBy(a *inflight.Action) bool { return d.resolving[a.Work] }

// Concerns reports whether a node may be running something that the plan does not stop, or may be needed to find out.
func (d *Doubts) Concerns(node string) bool {
	return d.nodes[node] || d.from.Migrations.IsTarget(node) || !d.from.Members.Member(node).IsReady() ||
		len(d.Awaited) > 0 && d.from.Cluster.View.Quorum.Quorate
}

// Misjudges reports whether the plan's change of a resource is probably only a result of a missing history.
func (d *Doubts) Misjudges(resource string) bool {
	component := d.plan.componentOf(resource)
	isMisjudged := d.misjudged[component] || len(d.misjudged) > 0 && d.plan.Rebalanced[component]
	return d.awaitsRemote(resource) || isMisjudged && !d.plan.forcedResources[livestatus.TrimInstance(resource)]
}

// announcedTask is the task that a pre-notification announces, or else the action's own. Both wait for the same.
func announcedTask(a *graph.Action) string {
	if a.Task == graph.TaskNotify && a.Meta("notify_type") == "pre" {
		return a.Meta("notify_operation")
	}
	return a.Task
}
