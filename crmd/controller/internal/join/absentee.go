package join

import (
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/incarnation"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// absentees are the members' reports about the nodes of which the DC has no record, by name. A DC that is elected right
// after its boot has mirrored no status. Without the reports, it would fence a node that is known to be down, and start
// nothing if that node's BMC is down too.
type absentees map[string]absentee

type absentee struct {
	isDown     bool   // a member has recorded its fence or its clean shutdown
	isDisputed bool   // a member knows of an incarnation that may be running other resources than the retained ones
	retained   string // see Known.LeftActive
}

// DownReport lists the absent nodes that a member knows to be fenced or shut down cleanly.
type DownReport struct {
	Nodes []string
	Log   api.LogPosition // see cluster.State.LogAtElection
}

// ReportDown returns this node's report for the next DC.
func ReportDown(c *cluster.State, incarnations *incarnation.Machine) DownReport {
	report := DownReport{Log: c.LogAtElection()}
	for _, node := range c.View.Nodes {
		d := c.Departure(node.Name)
		mayHaveReturned := c.View.Has(node.ID) || d != nil && d.How == api.DepartureLost && !incarnations.IsDown(*d)
		if !mayHaveReturned && c.Status.Find(status.NodeOf(node.ID, node.Name)).State().IsStopped() {
			report.Nodes = append(report.Nodes, node.Name)
		}
	}
	return report
}

// addReport merges one member's report with the earlier ones. A member that could not have won the election may have
// missed a majority in which those nodes ran again, so its word that they are down does not count.
func (all absentees) addReport(c *cluster.State, known []Known, down DownReport) {
	isCurrent := cluster.ComparePositions(down.Log, c.LogAtElection()) >= 0
	for _, name := range down.Nodes {
		a := all[name]
		a.isDown = a.isDown || isCurrent
		all[name] = a
	}
	for _, k := range known {
		a := all[k.Node]
		a.isDisputed = a.isDisputed || k.wasOnline() || k.TimedOut || a.retained != "" && a.retained != k.LeftActive
		a.retained = k.LeftActive
		all[k.Node] = a
	}
}

// recordDown adds the nodes that are reported as down to the status, and returns their names. It waits for the reports
// of all members, because each could dispute that.
func (all absentees) recordDown(c *cluster.State, hasAllReports bool) (names []string) {
	for _, node := range c.View.Nodes {
		a, key := all[node.Name], status.NodeOf(node.ID, node.Name)
		switch {
		case c.Status.Find(key) != nil: // the reports must not replace this record if a command deletes it
			delete(all, node.Name)
		case hasAllReports && a.isDown && !a.isDisputed && c.Departure(node.Name) == nil:
			delete(all, node.Name)
			if n := c.Status.Ensure(key); a.retained != "" && n.RestoreRetained(a.retained) != nil {
				c.Status.Remove(key)
			} else {
				n.Update(livestatus.Stopped("reported_down"))
				names = append(names, node.Name)
			}
		}
	}
	return names
}
