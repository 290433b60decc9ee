package site

import (
	"cmp"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/show"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/hcs/status"
)

const maxRows = 300

type resourceRow struct {
	state.Resource
	Depth   int
	Remarks []string
}

type resourcesPage struct {
	Filter    string
	Rows      []resourceRow
	Omitted   int
	Failures  []state.Failure
	Databases []databaseSection
	Graph     graph
}

func listRows(list []state.Resource, parent *state.Resource, depth int) (rows []resourceRow) {
	for i := range list {
		rows = append(rows, resourceRow{list[i], depth, show.Remarks(&list[i], parent)})
		rows = append(rows, listRows(list[i].Members, &list[i], depth+1)...)
	}
	return rows
}

func loadResources(r *request) (p resourcesPage, err error) {
	o, err := ask[protocol.Overview](r, protocol.Query{Topic: protocol.TopicOverview})
	if err != nil {
		return p, err
	}
	p.Filter, p.Failures = r.URL.Query().Get("q"), o.Cluster.Failures
	rows := slices.DeleteFunc(listRows(o.Cluster.Resources, nil, 0), func(x resourceRow) bool {
		return !strings.Contains(x.ID+" "+x.Agent, p.Filter) && !x.ActiveOn(p.Filter)
	})
	p.Rows, p.Omitted = rows[:min(len(rows), maxRows)], max(0, len(rows)-maxRows)
	config, err := ask[protocol.Resources](r, protocol.Query{Topic: protocol.TopicResources})
	p.Graph = layOutGraph(config.Relations, p.Rows)
	p.Databases = loadDatabases(r, o.Databases, p.Rows)
	return p, err
}

type explanationPage struct {
	status.Explanation
	resourcesPage
	Nodes     []state.Node
	Settings  []protocol.Setting
	Incidents []api.Incident
}

func loadExplanation(r *request) (p explanationPage, err error) {
	p.Explanation, err = ask[status.Explanation](r,
		protocol.Query{Topic: protocol.TopicExplain, Subject: r.PathValue("id")})
	if err != nil {
		return p, err
	}
	o, err := ask[protocol.Overview](r, protocol.Query{Topic: protocol.TopicOverview})
	if err != nil {
		return p, err
	}
	if p.Nodes = o.Cluster.Nodes; p.Incident != nil {
		p.Incidents = append([]api.Incident{*p.Incident}, p.Others...)
	}
	if p.Resource != nil {
		p.Rows = listRows([]state.Resource{*p.Resource}, nil, 0)
	}
	p.Databases = loadDatabases(r, o.Databases, p.Rows)
	p.Failures = slices.DeleteFunc(o.Cluster.Failures, func(f state.Failure) bool {
		id, _, _ := strings.Cut(f.Resource, ":")
		return f.Node != p.Subject && !slices.ContainsFunc(p.Rows, func(x resourceRow) bool { return x.ID == id })
	})
	config, err := ask[protocol.Resources](r, protocol.Query{Topic: protocol.TopicResources})
	p.Graph = layOutGraph(config.Relations, p.Rows)
	for _, d := range config.Definitions {
		if d.ID == p.Subject {
			p.Settings = d.Settings
		}
	}
	return p, err
}

type incidentsPage struct {
	Incidents []api.Incident
	Incident  api.Incident
	Timeline  timeline
}

func (r *request) now() time.Time {
	if !r.Site.BundleTime.IsZero() {
		return r.Site.BundleTime
	}
	return time.Now()
}

func loadIncidents(r *request) (p incidentsPage, err error) {
	window, err := parseWindow(r)
	if err != nil {
		return p, err
	}
	window = cmp.Or(window, 15*time.Minute)
	list, err := ask[[]api.Incident](r,
		protocol.Query{Topic: protocol.TopicIncidents, Window: max(window, 168*time.Hour)})
	p.Incidents = list[:min(len(list), maxRows)]
	// A role may deny the vitals.
	vitals, _ := ask[protocol.Vitals](r, protocol.Query{Topic: protocol.TopicVitals, Window: window})
	p.Timeline = drawTimeline(r.now().Add(-window).UnixMilli(), r.now().UnixMilli(), p.Incidents, vitals)
	return p, err
}

func loadIncident(r *request) (p incidentsPage, err error) {
	p.Incident, err = ask[api.Incident](r, protocol.Query{Topic: protocol.TopicIncident, Subject: r.PathValue("id")})
	if err != nil {
		return p, err
	}
	from, to := p.Incident.Started-90_000, min(r.now().UnixMilli(), max(p.Incident.Ended, p.Incident.Started)+30_000)
	window := r.now().Sub(time.UnixMilli(from)).Truncate(5*time.Minute) + 5*time.Minute // so that it can be cached
	vitals, _ := ask[protocol.Vitals](r, protocol.Query{Topic: protocol.TopicVitals, Window: window})
	first := p.Incident.Started - 10_000 // the charts begin where the vitals do
	for _, n := range vitals.Nodes {
		for _, s := range n.Samples {
			first = min(first, s.At)
		}
	}
	sort.SliceStable(p.Incident.Evidence, func(i, j int) bool {
		return p.Incident.Evidence[i].At < p.Incident.Evidence[j].At
	})
	p.Timeline = drawTimeline(max(from, first), to, []api.Incident{p.Incident}, vitals)
	return p, nil
}

type whatIfPage struct {
	api.Readiness
	Chosen *api.Scenario
}

func loadWhatIf(r *request) (p whatIfPage, err error) {
	p.Readiness, err = ask[api.Readiness](r, protocol.Query{Topic: protocol.TopicReadiness})
	for i, x := range p.Scenarios { // by default, the failure that moves most
		if string(x.Kind) == r.URL.Query().Get("kind") && x.Subject == r.URL.Query().Get("subject") {
			p.Chosen = &p.Scenarios[i]
			break
		}
		if i == 0 || len(x.Moves) > len(p.Chosen.Moves) {
			p.Chosen = &p.Scenarios[i]
		}
	}
	return p, err
}

type configPage struct {
	protocol.Config
	Problem error
	History api.History
}

func loadConfig(r *request) (p configPage, err error) {
	p.Config, p.Problem = ask[protocol.Config](r, protocol.Query{Topic: protocol.TopicConfig})
	p.History, err = ask[api.History](r, protocol.Query{Topic: protocol.TopicHistory})
	return p, err
}

type revisionPage struct {
	protocol.RevisionDiff
	ID string
}

func loadRevision(r *request) (p revisionPage, err error) {
	p.ID = r.PathValue("id")
	p.RevisionDiff, err = ask[protocol.RevisionDiff](r, protocol.Query{Topic: protocol.TopicRevision, Subject: p.ID})
	return p, err
}
