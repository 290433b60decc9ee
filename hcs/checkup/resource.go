package checkup

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/sched/account"
)

// resources says what is to be said of the resources. What has one cause is said once, in the words of where it stands.
func (c *checker) resources() {
	type setting struct {
		cause  account.Cause
		source string
		ofNode bool
	}
	said, parts := map[setting]bool{}, indexBundleParts(c.Cluster)
	bySetting := map[setting][]*account.Condition{}
	for i, x := range c.Diagnosis.Conditions {
		key := setting{x.Cause, x.Source, x.OfNode}
		bySetting[key] = append(bySetting[key], &c.Diagnosis.Conditions[i])
	}
	for _, x := range causesFirst(c.Diagnosis.Conditions) {
		if p, ok := parts[x.Resource]; ok && c.checkBundlePart(x, p) {
			continue
		}
		if n := c.Cluster.Node(x.Resource); n != nil && n.Kind == "remote" && isBannedByFailures(x) {
			continue // the lines about the node and its failures say it
		}
		switch key := (setting{x.Cause, x.Source, x.OfNode}); x.Cause {
		case account.Disabled, account.Maintenance, account.Unmanaged, account.Inquorate:
			if !said[key] {
				said[key] = true
				c.together(x, bySetting[key])
			}
		default:
			c.alone(x)
		}
	}
}

// causesFirst puts what waits for another resource behind all others: it need not be mended itself.
func causesFirst(list []account.Condition) []account.Condition {
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b account.Condition) int {
		switch first := a.Cause == account.Waiting; {
		case first == (b.Cause == account.Waiting):
			return 0
		case first:
			return 1
		}
		return -1
	})
	return list
}

// unpromoted is about promotable clones without a promoted instance.
func (c *checker) unpromoted() {
	for _, x := range c.Diagnosis.Unpromoted {
		way := c.ways(x)
		switch x.Cause {
		case account.Inquorate:
			way = "hcs quorum status"
		case account.Waiting:
			way = c.first(x)
		}
		if db := c.findDatabase(x.Resource); db != "" { // only its agent knows why it refuses
			way += "; for the state of its servers: hcs database status " + db
		}
		c.add(Bad, way, "%s has no promoted instance: %s", x.Resource, x.Why)
	}
}

// findDatabase returns the replicated database in a clone, "" if there is none.
func (c *checker) findDatabase(clone string) string {
	if r := c.Cluster.Find(clone); r != nil && len(r.Members) > 0 && r.Members[0].Agent == agent.Server.String() {
		return r.Members[0].ID
	}
	return ""
}

// alone is about one resource.
func (c *checker) alone(x account.Condition) {
	r, on := x.Resource, strings.Join(x.On, " and ")
	switch x.Cause {
	case account.Blocked:
		on = strings.Join(x.Stuck, " and ")
		if x.NeverRan && len(x.Stuck) < len(x.On) {
			c.add(Bad, "after fixing the cause: hcs resource cleanup "+r,
				"%s is not running on %s, and never started there: %s", r, on, x.Why)
			return
		}
		if x.NeverRan {
			c.add(Bad, "after fixing the cause: hcs resource cleanup "+r+"; or: hcs resource delete "+r,
				"%s is not running, and never started on %s: %s", r, on, x.Why)
			return
		}
		if x.Why == "it is active on "+on { // nothing has failed
			c.add(Bad, "stop it on all nodes but one, then: hcs resource cleanup "+r,
				"%s is blocked, and needs manual recovery: %s", r, x.Why)
			return
		}
		advice := "make sure that it is stopped"
		if on != "" {
			advice += " on " + on
		}
		c.add(Bad, advice+", then: hcs resource cleanup "+r, "%s is blocked, and needs manual recovery: %s", r, x.Why)
	case account.Multiple:
		c.add(Bad, "the cluster recovers it automatically; details: hcs explain "+r,
			"%s is active on %d nodes: %s", r, len(x.On), on)
	case account.Removed:
		c.add(Attention, "", "%s was removed from the configuration and still runs on %s", r, on)
	case account.Waiting:
		c.add(Bad, c.first(x), "%s does not run: %s", r, x.Why)
	case account.Halted:
		c.add(Bad, "after fixing the cause: hcs resource cleanup "+r, "%s does not run: %s", r, x.Why)
	case account.Coming:
		if on != "" { // instances from before the clone was changed
			c.add(Attention, "hcs explain "+r, "%s is still running on %s with its previous configuration; %s",
				r, on, x.Why)
			return
		}
		why, advice := c.explainWait(r, x.Why, "hcs explain "+r)
		c.add(Bad, advice, "%s does not run yet: %s", r, why)
	case account.Forbidden:
		c.add(Bad, c.ways(x), "%s does not run: %s", r, x.Why)
	}
}

// first is the command that helps a resource which waits for others: it is about the last one of the chain.
func (c *checker) first(x account.Condition) string {
	for range c.Diagnosis.Conditions { // a chain may be a circle
		next := x
		for _, id := range c.Diagnosis.Members(x.Source) {
			o := c.Diagnosis.Of(id)
			switch {
			case o == nil || o.Source == account.Defaults:
			case o.Cause == account.Disabled:
				return "hcs resource enable " + o.Source
			case o.Cause == account.Unmanaged && len(o.On) == 0:
				return "hcs resource manage " + o.Source
			case o.Cause == account.Waiting:
				next = *o
			}
		}
		if next.Resource == x.Resource {
			break
		}
		x = next
	}
	return "hcs explain " + cmp.Or(x.Source, x.Resource)
}

// maxWays bounds the commands that an advice names.
const maxWays = 3

// whenGone begins the advice to have failures forgotten.
const whenGone = "after fixing the cause: "

// ways are the commands that take away what keeps a resource from running.
func (c *checker) ways(x account.Condition) string {
	var ways []string
	ruled := slices.ContainsFunc(x.Obstacles, func(o account.Obstacle) bool { return o.Is == account.Ruled })
	if ruled {
		ways = append(ways, "check the node attributes that the rule tests: hcs node attribute")
	}
	for _, o := range c.putRemoteNodesFirst(x.Obstacles) {
		way := ""
		switch o.Is {
		case account.Failures:
			way = whenGone + "hcs resource cleanup " + x.Resource
		case account.Banned:
			way = "hcs resource clear " + c.moved(o.About, x.Resource)
		case account.Constrained, account.Ruled:
			way = "hcs constraint delete " + o.About
		case account.Standby:
			way = "hcs node unstandby " + o.About
		case account.FailedStandby:
			way = whenGone + "hcs resource cleanup --node " + o.About
		case account.InMaintenance:
			way = "hcs node unmaintenance " + o.About
		case account.Ungranted:
			way = c.adviseTicket(o.About)
		case account.Offline:
			way = c.adviseStarting(o.About)
		}
		if later, ok := strings.CutPrefix(way, whenGone); ok && slices.ContainsFunc(ways, func(w string) bool { return strings.HasPrefix(w, whenGone) }) {
			if !slices.Contains(ways, way) {
				way = later
			}
		}
		if way != "" && !slices.Contains(ways, way) && len(ways) < maxWays {
			ways = append(ways, way)
		}
	}
	if len(ways) == 0 {
		return "hcs explain " + x.Resource
	}
	return strings.Join(ways, "; or ")
}

// moved is the resource that was moved or banned by a constraint: it may be the group of the one in question.
func (c *checker) moved(constraint, otherwise string) string {
	for _, m := range c.Cluster.Moves {
		if m.ID == constraint {
			return m.Resource
		}
	}
	return otherwise
}

// together is about all resources that one setting, or one lack, concerns.
func (c *checker) together(x account.Condition, affected []*account.Condition) {
	var covered, down []string
	held := ""
	for _, o := range affected {
		covered = append(covered, o.Resource)
		if o.Held != "" {
			held = o.Resource + " still runs, because " + o.Why
		}
		if len(o.On) == 0 {
			down = append(down, o.Resource)
		}
	}
	who, is := x.Source, "is"
	if x.Source == account.Defaults {
		who = names(covered)
		if len(covered) > 1 {
			is = "are"
		}
	}
	by := func(own, byDefault string) string {
		if x.Source == account.Defaults {
			return byDefault
		}
		return own
	}
	switch {
	case x.Cause == account.Inquorate:
		c.add(Bad, "hcs quorum status", "without quorum nothing is started: %s", names(covered))
		return
	case slices.Contains(c.Cluster.DisabledFencers, x.Source):
		return // that no node can be fenced is said already
	case x.Source == "" || x.OfNode:
		return // the cluster's or the node's own line says it
	case x.Cause == account.Disabled:
		if held != "" {
			c.add(Attention, "", "%s %s disabled, but %s", who, is, held)
			return
		}
		if len(down) < len(covered) {
			c.add(Attention, "hcs explain "+who, "%s %s disabled, but not stopped yet", who, is)
			return
		}
		c.add(Note, by("hcs resource enable "+who, "hcs resource defaults target-role="), "%s %s disabled", who, is)
	case x.Cause == account.Maintenance:
		c.add(Note, by("hcs resource update "+who+" meta maintenance=false", "hcs resource defaults maintenance="), "%s %s in maintenance%s", who, is, stopped(who, down))
	case x.Cause == account.Unmanaged:
		c.add(Note, by("hcs resource manage "+who, "hcs resource defaults is-managed="),
			"%s is unmanaged (is-managed=false)%s", who, stopped(who, down))
	}
	for _, id := range c.Diagnosis.Members(x.Source) {
		if o := c.Diagnosis.Of(id); o != nil && o.Cause == "" {
			way := "hcs resource unmanage " + id
			if x.Cause == account.Maintenance {
				way = "hcs resource update " + id + " meta maintenance=true"
			}
			c.add(Attention, "to unmanage it too: "+way, "%s is still managed, although %s is not: the "+
				"cluster restarts it if it is stopped by hand", id, x.Source)
		}
	}
}

// stopped names what stays stopped among the resources of one line.
func stopped(who string, down []string) string {
	switch {
	case len(down) == 0:
		return ""
	case names(down) == who:
		return "; it is not running, and will not be started"
	}
	return "; these are stopped and will not be started: " + names(down)
}

// maxNames bounds the resources that one line names.
const maxNames = 8

func names(list []string) string {
	if len(list) > maxNames {
		return strings.Join(list[:maxNames], ", ") + " and more"
	}
	return strings.Join(list, ", ")
}

// loops names orders that can never be kept.
func (c *checker) loops() {
	for _, l := range c.Diagnosis.Loops {
		var down, up []string
		for _, id := range l.Resources() {
			if o := c.Diagnosis.Of(id); o != nil && o.Cause == account.Circling {
				if len(o.On) == 0 {
					down = append(down, id)
				} else {
					up = append(up, id)
				}
			}
		}
		way := "hcs constraint delete " + l.Constraints()[0]
		if len(down) > 0 {
			c.add(Bad, way, "%s can never start, because their order constraints contradict each other: %s",
				names(down), l)
		}
		if len(up) > 0 {
			c.add(Bad, way, "%s have to stop and cannot, because their order constraints contradict each other: %s", names(up), l)
		}
		if len(down)+len(up) == 0 {
			c.add(Attention, way, "order constraints contradict each other. Resources that are stopped will not start again: %s", l)
		}
	}
}
