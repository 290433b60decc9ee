package crmd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/internal/inspect"
	"github.com/holdfast-ha/holdfast/crmd/internal/readiness"
	"github.com/holdfast-ha/holdfast/crmd/rights"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// pathNodeFacts is where another crmd asks for api.NodeFacts: GET ?within= (ms) &active=.
const pathNodeFacts = "/peer/v1/facts"

// depth says how thoroughly the nodes check themselves, and how long they may take.
type depth struct {
	active bool
	within time.Duration
	// proposal replaces the configuration in effect, unless it is nil.
	proposal *proposal
}

var (
	quickCheck   = depth{within: 300 * time.Millisecond}
	passiveCheck = depth{within: 1200 * time.Millisecond}
	activeCheck  = depth{active: true, within: 4 * time.Second}
)

const (
	// factsMargin is the time for the question to another node and for its answer.
	factsMargin = 500 * time.Millisecond
	// maxQuickSize bounds the product of nodes and resource histories up to which hcs status gets a new forecast.
	maxQuickSize = 2000
	// The DC checks the cluster when it has been idle for readinessSettle after a change, and every readinessEvery.
	// It then pauses for readinessDuty times as long as the forecasts took.
	readinessSettle, readinessEvery, readinessDuty = 3 * time.Second, 30 * time.Second, 100
)

// readinessChecks answer whether a failover would work, on request and on the DC periodically.
type readinessChecks struct {
	node         string
	snaps        *snapshots
	file         *clusterFile
	tasks        *tasks
	client       func(node string) *ipc.Client
	certificates func() []api.CertificateVitals
	inspector    inspect.Inspector
	attributes   func(ctx context.Context, name string) []api.AttrValue
	// evaluating lets one evaluation run at a time, so that requests cannot take the processors from a recovery.
	evaluating sync.Mutex
	// latest is the DC's last report, nil on other nodes.
	latest atomic.Pointer[api.Readiness]
}

// readinessRoutes serve api.PathReadiness.
type readinessRoutes struct {
	dc     toDC
	checks *readinessChecks
}

func (x readinessRoutes) answer(r *http.Request) (any, error) {
	if sight, err := x.dc.sight(r); err != nil {
		return nil, err
	} else if !sight.All() {
		return nil, ipc.Errorf(api.CodePermission, "cannot check the cluster: user %s may not read all of the CIB",
			ipc.Who(r.Context()).User)
	}
	s, how := x.dc.snaps.load(), passiveCheck
	if r.Method == http.MethodPost {
		how = activeCheck
	} else if r.URL.Query().Get("quick") != "" {
		if how = quickCheck; forecastSize(s.doc) > maxQuickSize {
			return nil, ipc.Errorf(api.CodeIndeterminate, "the cluster is too large for a quick forecast")
		}
	}
	report, _, err := x.checks.check(r.Context(), s, how, func() bool { return r.Context().Err() != nil })
	return report, err
}

// forecastSize estimates the cost of one run of the scheduler for each node.
func forecastSize(doc *cibxml.Element) int {
	nodes, histories := 0, 0
	for n := range doc.Child("status").Tags("node_state") {
		nodes++
		for range n.Child("lrm").Child("lrm_resources").Tags("lrm_resource") {
			histories++
		}
	}
	return nodes * histories
}

// check gathers the facts and judges them. took is the time of the judgement alone.
func (c *readinessChecks) check(ctx context.Context, s *snapshot, how depth,
	canceled func() bool) (report *api.Readiness, took time.Duration, err error) {
	if s.doc == nil || len(s.status.View.Members) == 0 {
		return nil, 0, rights.ErrNoConfiguration
	}
	in := readiness.Input{Doc: s.doc, ReadOnly: s.status.ReadOnly, Canceled: canceled, Facts: c.gather(ctx, s, how)}
	in.Attributes = func(name string) []api.AttrValue { return c.attributes(ctx, name) }
	if how.active { // the agents have taken time, in which the cluster may have started what they have found
		in.Doc = cmp.Or(c.snaps.doc(), s.doc)
	}
	short, cancel := context.WithTimeout(ctx, quickCheck.within)
	defer cancel()
	_ = c.inspector.Fencer.Call(short, http.MethodGet, api.PathFenceBudget, nil, &in.Budget) // else fenced is a finding
	return c.evaluate(canceled, func(now time.Time) (api.Readiness, bool) {
		in.Now = now
		return readiness.Evaluate(in)
	})
}

// evaluate runs one judgement at a time.
func (c *readinessChecks) evaluate(canceled func() bool,
	judge func(now time.Time) (api.Readiness, bool)) (report *api.Readiness, took time.Duration, err error) {
	c.evaluating.Lock()
	defer c.evaluating.Unlock()
	defer func() {
		if broken := recover(); broken != nil {
			err = fmt.Errorf("cannot check the cluster: the scheduler crashed on this CIB: %v", broken)
		}
	}()
	if canceled() {
		return nil, 0, context.Canceled
	}
	now := time.Now()
	out, complete := judge(now)
	if took = time.Since(now); !complete {
		return nil, took, context.Canceled
	}
	return &out, took, nil
}

// gather asks all members at the same time.
func (c *readinessChecks) gather(ctx context.Context, s *snapshot, how depth) api.ReadinessFacts {
	view := s.status.View
	facts := api.ReadinessFacts{View: view, Nodes: make([]api.NodeFacts, len(view.Members))}
	facts.TieBreaker, facts.DeviceDelay = describeQuorum(&c.file.load().Quorum, &view)
	var all sync.WaitGroup
	for i, m := range view.Members {
		all.Go(func() {
			if m.Name == c.node {
				facts.Nodes[i] = c.inspect(how)
			} else {
				facts.Nodes[i] = c.ask(ctx, m.Name, how)
			}
		})
	}
	all.Wait()
	return facts
}

func (c *readinessChecks) ask(ctx context.Context, node string, how depth) (facts api.NodeFacts) {
	ctx, cancel := context.WithTimeout(ctx, how.within+factsMargin)
	defer cancel()
	path := fmt.Sprintf("%s?within=%d&active=%t", pathNodeFacts, how.within.Milliseconds(), how.active)
	asked := time.Now().UnixMilli()
	var err error
	if how.proposal != nil {
		err = c.client(node).Call(ctx, http.MethodPost, pathProposedFacts, how.proposal, &facts)
	} else {
		err = c.client(node).Call(ctx, http.MethodGet, path, nil, &facts)
	}
	if err != nil {
		clocks := c.snaps.load().status.ClockProblems
		return api.NodeFacts{Node: node, Error: err.Error(), Outdated: ipc.IsUnknownRoute(err),
			ClockProblem: cmp.Or(clocks[c.node], clocks[node])}
	}
	// The node has read its clock between the question and the answer. Only what lies outside is skew.
	facts.ClockOffset = facts.Clock - min(max(facts.Clock, asked), time.Now().UnixMilli())
	return facts
}

// serveFacts answers pathNodeFacts.
func (c *readinessChecks) serveFacts(w http.ResponseWriter, r *http.Request) {
	ms, _ := strconv.Atoi(r.URL.Query().Get("within")) // 0 gets the default
	within := min(cmp.Or(time.Duration(ms)*time.Millisecond, passiveCheck.within), callTimeout)
	ipc.Reply(w, c.inspect(depth{active: r.URL.Query().Get("active") == "true", within: within}))
}

func (c *readinessChecks) inspect(how depth) api.NodeFacts {
	s, file := c.snaps.load(), c.file.load()
	doc := s.doc
	if how.proposal != nil {
		doc = how.proposal.doc
	}
	needs, unchecked := listNeeds(doc, file, c.node)
	r := inspect.Request{Needs: needs, File: file.File, View: &s.status.View, Active: how.active}
	r.Booth = readiness.ListBoothConfigs(doc)
	how.proposal.restrict(&r)
	facts := c.inspector.Inspect(c.tasks.ctx, r, how.within)
	facts.Unchecked = append(unchecked, facts.Unchecked...)
	facts.ClockProblem, facts.Unfenced = s.status.ClockProblems[c.node], s.status.Unfenced
	facts.Certificates, facts.Clock = c.certificates(), time.Now().UnixMilli()
	return facts
}

// run checks the cluster while this node is the DC. It never competes with a transition.
func (c *readinessChecks) run(ctx context.Context) {
	tick := time.NewTicker(readinessSettle)
	defer tick.Stop()
	var seen, checked *snapshot
	var due, earliest time.Time
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		s := c.snaps.load()
		settled := s == seen && s.status.State == "S_IDLE"
		if seen = s; !s.leads || !s.status.View.Quorum.Quorate {
			c.latest.Store(nil)
			checked = nil
			continue
		}
		// A cluster whose status changes all the time is checked between two transitions.
		overdue := time.Now().After(due) && s.status.State == "S_IDLE"
		if time.Now().Before(earliest) || !overdue && (!settled || s == checked) {
			continue
		}
		busy := func() bool { return ctx.Err() != nil || c.snaps.load().status.State != "S_IDLE" }
		report, took, err := c.check(ctx, s, passiveCheck, busy)
		if earliest = time.Now().Add(readinessDuty * took); err == nil {
			c.latest.Store(report)
			checked, due = s, time.Now().Add(readinessEvery)
		}
	}
}

// risks are the findings of the DC's last check that raise an alarm.
func (c *readinessChecks) risks() []api.Finding {
	report := c.latest.Load()
	if report == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(report.Findings), func(f api.Finding) bool { return f.Alarm == "" })
}
