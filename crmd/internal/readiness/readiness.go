// Package readiness judges from gathered facts whether a failover would work, and finds latent faults.
package readiness

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

// Input is everything on which the judgement depends.
type Input struct {
	Doc   *cibxml.Element
	Now   time.Time
	Facts api.ReadinessFacts
	// Budget has the contradictions between the timeouts of fencing.
	Budget api.FenceBudget
	// ReadOnly says why the configuration cannot be changed.
	ReadOnly string
	// Attributes returns the values of a node attribute, even a private one. With nil, no database is judged.
	Attributes func(name string) []api.AttrValue
	// Canceled is asked before each run of the scheduler; nil never cancels.
	Canceled func() bool
}

// checker collects the report.
type checker struct {
	*Input
	forecaster *whatif.Forecaster
	model      *model.Model
	config     *effective.Config
	coverage   devices.Coverage
	online     []string
	databases  []database
	// services are the primitives that are no fence devices, one instance of each.
	services []*model.Resource
	// unmeasured are the resources whose start has no known duration.
	unmeasured []string
	report     api.Readiness
	canceled   bool
}

// Evaluate applies all rules. It returns false if it was canceled.
func Evaluate(in Input) (api.Readiness, bool) {
	f := whatif.NewForecaster(whatif.Input{Input: sched.Input{Doc: in.Doc, Now: in.Now.Unix(),
		Zone: in.Now.Location()}})
	c := &checker{Input: &in, forecaster: f, model: f.Base.Model, online: f.Base.Online(),
		report: api.Readiness{Findings: []api.Finding{}, Scenarios: []api.Scenario{}, Unchecked: []string{},
			Facts: in.Facts}}
	c.services = slices.DeleteFunc(primitivesOf(c.model), func(r *model.Resource) bool {
		return r.FenceDevice || r.Bundled() && isPlumbing(r)
	})
	c.judgeValidations()
	c.config = effective.New(in.Doc, in.Now)
	c.databases = c.readDatabases()
	c.coverage = devices.Coverage{Config: devices.Read(f.Base.Input.Doc, in.Now), Excludes: f.Base.Excludes,
		Facts: &in.Facts}
	f.Use(&whatif.Live{Facts: &in.Facts, Route: c.routeFence})
	for _, check := range []func(){
		c.checkMembers, c.checkFencing, c.checkNodeLosses, c.checkRemoteFencing, c.checkBundles,
		c.checkSiteLosses, c.checkLinks, c.checkFenceDeviceLosses,
		c.checkQuorumDevice, c.checkHosts, c.checkClocks, c.checkMaintenance, c.checkMoves, c.checkFailCounts,
		c.checkMonitors, c.checkStickiness, c.checkStopped, c.checkDLM,
		c.checkBooth, c.checkProperties, c.checkDeniedWrites, c.checkStrays, c.checkFencePaths, c.listBlindSpots,
	} {
		check()
	}
	slices.SortStableFunc(c.report.Findings, func(a, b api.Finding) int {
		return strings.Compare(a.Severity, b.Severity)
	})
	return c.report, !c.canceled
}

// primitivesOf returns the configured primitives, one instance of each.
func primitivesOf(m *model.Model) (list []*model.Resource) {
	seen := map[string]bool{}
	for _, r := range m.All {
		if r.Kind == model.Primitive && !r.Orphan && !r.Internal && !seen[r.XMLID] {
			seen[r.XMLID] = true
			list = append(list, r)
		}
	}
	return list
}

func (c *checker) add(f api.Finding) { c.report.Findings = append(c.report.Findings, f) }

func (c *checker) warn(check, subject, summary, fix string, evidence ...string) {
	c.add(api.Finding{Check: check, Severity: api.Warning, Subject: subject, Summary: summary, Fix: fix,
		Evidence: evidence})
}

func (c *checker) fail(check, subject, summary, fix string, evidence ...string) {
	c.add(api.Finding{Check: check, Severity: api.Critical, Subject: subject, Summary: summary, Fix: fix,
		Evidence: evidence})
}

// alarm makes the last finding raise an alarm.
func (c *checker) alarm(severity string) {
	c.report.Findings[len(c.report.Findings)-1].Alarm = severity
}

func (c *checker) skip(format string, args ...any) {
	c.report.Unchecked = append(c.report.Unchecked, fmt.Sprintf(format, args...))
}

// reported are the nodes that have answered.
func (c *checker) reported() []api.NodeFacts {
	return slices.DeleteFunc(slices.Clone(c.Facts.Nodes), func(n api.NodeFacts) bool { return n.Error != "" })
}

func without(names []string, gone ...string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(n string) bool { return slices.Contains(gone, n) })
}

// maxNames bounds the names in one sentence.
const maxNames = 6

func list(names []string) string {
	if len(names) > maxNames {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNames], ", "), len(names)-maxNames)
	}
	return strings.Join(names, ", ")
}

func appendOnce(names []string, name string) []string {
	if slices.Contains(names, name) {
		return names
	}
	return append(names, name)
}
