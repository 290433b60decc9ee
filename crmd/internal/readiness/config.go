package readiness

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/internal/verdict"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/sched/isotime"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/rule"
	"github.com/holdfast-ha/holdfast/sched/score"
)

func (c *checker) checkMaintenance() {
	if c.model.Options.Maintenance {
		c.fail("maintenance", "", "the cluster is in maintenance mode: nothing is monitored, fenced or recovered",
			"hcs property unset maintenance-mode", "maintenance-mode=true")
		return
	}
	for _, name := range c.online {
		if c.model.State.Node(c.model.NodeNamed(name)).Maintenance {
			c.warn("maintenance", name,
				name+" is in maintenance: it cannot take over services, and its services are not recovered",
				"hcs node unmaintenance "+name, "its attribute maintenance is true")
		}
	}
	for _, r := range c.services {
		if value.IsTrue(r.Meta.Get("maintenance")) {
			c.warn("maintenance", r.XMLID, r.XMLID+" is in maintenance and would not be recovered",
				"hcs resource update "+outermostWith(r, "maintenance")+" meta maintenance=false", "maintenance=true")
		} else if managed, err := value.Bool(r.Meta.Get("is-managed")); err == nil && !managed {
			c.warn("unmanaged", r.XMLID, r.XMLID+" is unmanaged and would not be recovered",
				"hcs resource manage "+outermostWith(r, "is-managed"), "is-managed=false")
		}
	}
}

// outermostWith is the resource from which a primitive has inherited a meta attribute, or else the primitive.
func outermostWith(r *model.Resource, name string) string {
	for r.Parent != nil && r.Parent.Meta.Get(name) == r.Meta.Get(name) {
		r = r.Parent
	}
	return r.XMLID
}

// checkMoves finds the constraints that hcs resource move and ban have left. One with a lifetime removes itself.
func (c *checker) checkMoves() {
	now := isotime.FromUnix(c.Now.Unix(), c.Now.Location())
	for e := range c.Doc.Child("configuration").Child("constraints").Tags("rsc_location") {
		ban := strings.HasPrefix(e.ID(), "cli-ban-")
		if !ban && !strings.HasPrefix(e.ID(), "cli-prefer-") {
			continue
		}
		rsc, node, expired := e.Get("rsc"), e.Get("node"), false
		for x := range e.Child("rule").Tags() {
			if x.Get("attribute") == "#uname" {
				node = x.Get("value")
			} else if x.Name == "date_expression" {
				phase, _ := rule.PhaseOf(x, now) // the scheduler reports a malformed one
				expired = phase == rule.After
			}
		}
		summary := fmt.Sprintf("%s is still pinned to %s, and would move back there after a failover", rsc, node)
		if ban {
			summary = fmt.Sprintf("%s is still banned from %s", rsc, node)
		}
		if !expired {
			c.warn("leftover-constraint", rsc, summary, "hcs resource clear "+rsc, "constraint "+e.ID())
		}
	}
}

func (c *checker) checkFailCounts() {
	for _, r := range c.services {
		for _, name := range c.online {
			n := c.model.NodeNamed(name)
			if count, _ := c.model.RawFailCount(r, n); score.ThresholdReached(c.model, c.model.State, r, n) {
				c.warn("fail-count", r.XMLID,
					fmt.Sprintf("%s may not run on %s, because it has failed there", r.XMLID, name),
					fmt.Sprintf("after fixing the cause: hcs resource cleanup %s --node %s", r.XMLID, name),
					fmt.Sprintf("fail count %s, migration-threshold %s", count, r.Threshold))
			}
		}
	}
}

func (c *checker) checkMonitors() {
	for _, r := range c.services {
		monitored := false
		for op := range r.Ops.Tags("op") {
			interval, _ := value.Duration(op.Get("interval")) // 0 where it is malformed
			enabled, err := value.Bool(op.Get("enabled"))
			monitored = monitored || op.Get("name") == "monitor" && interval > 0 && (enabled || err != nil)
		}
		if !monitored && !r.Connection && c.model.State.Rsc(r).Managed && c.model.State.Active(r.Top(), false) {
			c.warn("no-monitor", r.XMLID, "a failure of "+r.XMLID+" would not be noticed",
				"hcs resource op add "+r.XMLID+" monitor interval=10s", "it has no enabled recurring monitor")
		}
	}
}

// checkStickiness finds services that would be interrupted a second time when a lost node returns: to follow a
// preference, or to balance the nodes. An explicit resource-stickiness=0 is taken as intended.
func (c *checker) checkStickiness() {
	var units, loose []string
	prefers := false
	for _, r := range c.services {
		top := r.Outermost()
		if top.Kind == model.Clone || top.Kind == model.Bundle || r.Connection {
			continue
		}
		if units = appendOnce(units, top.XMLID); r.Meta.Has("resource-stickiness") {
			continue
		}
		loose = appendOnce(loose, top.XMLID)
		for x := r; x != nil; x = x.Parent {
			for _, l := range c.forecaster.Base.Assignment.Set.By[x.Index].Locations {
				for _, n := range l.Nodes {
					prefers = prefers || n.Score > 0
				}
			}
		}
	}
	if len(loose) > 0 && (prefers || len(units) > 1) && len(c.Facts.View.Nodes) > 1 {
		c.warn("no-stickiness", "", list(loose)+" may be interrupted again to move back when a lost node returns",
			"hcs resource defaults resource-stickiness=100", "resource-stickiness is not set")
	}
}

// checkStopped finds services that should run and do not, and those that the cluster may not recover.
func (c *checker) checkStopped() {
	if !c.model.Quorum || c.model.Options.Fencing && !c.model.HasFenceDevice {
		return // that is a finding already
	}
	base := c.forecaster.Base
	v := verdict.Judge(verdict.Input{Now: c.Now, Causes: &verdict.Causes{Plan: base.Result,
		Conditions: base.Conditions(nil), Unpromoted: account.Unpromoted(base.Result)}})
	// The cluster is already working on these.
	passing := []account.Cause{"", account.Coming, account.Failed}
	for _, s := range slices.Concat(v.List(verdict.Down), v.List(verdict.Duplicated)) {
		if s.State == verdict.Duplicated || !slices.Contains(passing, s.Cause) {
			c.fail("service-down", s.ID, s.ID+" is already not running as configured", "hcs explain "+s.ID, s.Why)
		}
	}
}

// checkProperties reports cluster options that do not take effect as they are written.
func (c *checker) checkProperties() {
	for _, f := range option.ReviewCluster(c.Doc, c.Now) {
		if !f.Unknown {
			c.warn("ignored-property", f.Name, "the property "+f.Name+" does not apply as it is written",
				"correct it, or: hcs property unset "+f.Name, "it "+f.Problem)
		}
	}
}
