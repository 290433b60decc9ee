package site

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/checkup"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/show"
	"github.com/holdfast-ha/holdfast/hcs/state"
)

// A card lists fewer resources when there are many nodes.
const chipsPerCard, chipsPerDenseCard, denseNodes = 12, 3, 8

type chip struct {
	ID string
	badge
}

type nodeCard struct {
	state.Node
	Chips          []chip
	More           int
	LinksUp, Links int
	Vitals         *protocol.Sample
	Throttle       string
	Fence          *api.FenceRoute
	Loss           *api.Scenario
}

type overviewPage struct {
	protocol.Overview
	Verdict                badge
	Cards                  []nodeCard
	Notes                  []checkup.Problem
	Stopped                []string
	Online, Running, Total int
	Fenceable              int
	Survived, Forecasts    int
}

// deriveVerdict is the only source of the word that heads the overview. A stale view is never good news.
func deriveVerdict(o protocol.Overview, pulse protocol.Pulse) badge {
	verdict := newBadge(string(o.Health))
	if verdict.Tone == "good" && pulse.Stale != "" {
		return newBadge("unknown")
	}
	return verdict
}

func isKnownToRun(p state.Place) bool { return p.Role != "Stopped" && !p.Unclean && !p.Failed }

func loadOverview(r *request) (p overviewPage, err error) {
	if p.Overview, err = ask[protocol.Overview](r, protocol.Query{Topic: protocol.TopicOverview}); err != nil {
		return p, err
	}
	p.Verdict = deriveVerdict(p.Overview, r.Pulse)
	var forecast api.Readiness
	isRecovering := slices.ContainsFunc(p.Cluster.Nodes, func(n state.Node) bool { return n.Unclean })
	if !isRecovering && r.Pulse.Settled && r.Site.BundleTime.IsZero() { // a bundle has no crmd to forecast
		forecast, _ = ask[api.Readiness](r, protocol.Query{Topic: protocol.TopicForecast}) // shown if there is one
	}
	for _, problem := range p.Problems { // notes need no action, so they go below the nodes
		if problem.Severity == checkup.Note {
			p.Notes = append(p.Notes, problem)
		}
	}
	p.Problems = slices.DeleteFunc(p.Problems, func(x checkup.Problem) bool { return x.Severity == checkup.Note })
	chips := map[string][]chip{}
	p.Cluster.Primitives(func(rsc *state.Resource) {
		if p.Total++; slices.ContainsFunc(rsc.Active, isKnownToRun) {
			p.Running++
		} else if !rsc.Runs() {
			p.Stopped = append(p.Stopped, rsc.ID)
		}
		for _, place := range rsc.Active {
			chips[place.Node] = append(chips[place.Node], chip{rsc.ID, describePlace(place)})
		}
	})
	addBundleChips(chips, p.Cluster)
	limit := chipsPerCard
	if len(p.Cluster.Nodes) > denseNodes {
		limit = chipsPerDenseCard
	}
	rank := func(c chip) int { return -slices.Index([]string{"warn", "bad"}, c.Tone) }
	for _, n := range show.SortNodes(p.Cluster.Nodes) {
		all := chips[n.Name]
		slices.SortStableFunc(all, func(a, b chip) int { return cmp.Compare(rank(a), rank(b)) })
		card := nodeCard{Node: n, Chips: all[:min(len(all), limit)], More: max(0, len(all)-limit)}
		p.fillCard(&card, forecast.Scenarios)
		p.Cards = append(p.Cards, card)
	}
	p.Stopped = p.Stopped[:min(len(p.Stopped), 2*chipsPerCard)]
	return p, nil
}

// addBundleChips puts the resource of each bundle on the cards of its bundle nodes. Their hosts show the replicas.
func addBundleChips(chips map[string][]chip, cluster *state.Cluster) {
	for _, bundle := range cluster.Resources {
		for _, m := range bundle.Members {
			if m.Replica == nil || m.Replica.Resource == "" {
				continue
			}
			for _, place := range m.Active {
				chips[m.ID] = append(chips[m.ID], chip{m.Replica.Resource, describePlace(place)})
			}
		}
	}
}

func (p *overviewPage) fillCard(c *nodeCard, scenarios []api.Scenario) {
	for _, l := range p.Links {
		if l.Node.String() == c.ID {
			if c.Links++; l.Connected {
				c.LinksUp++
			}
		}
	}
	for i, route := range p.Fencing {
		if route.Target == c.Name {
			if c.Fence = &p.Fencing[i]; route.Problem == "" {
				p.Fenceable++
			}
		}
	}
	if !c.Online || c.Unclean {
		return
	}
	p.Online++
	for _, d := range p.Digests {
		if d.Node == c.Name {
			c.Vitals, c.Throttle = new(protocol.NewSample(d)), d.Mode
		}
	}
	for i, x := range scenarios {
		if x.Kind == api.ScenarioNode && x.Subject == c.Name {
			c.Loss = &scenarios[i]
			if p.Forecasts++; x.Survives {
				p.Survived++
			}
		}
	}
}
