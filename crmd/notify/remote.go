package notify

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/alert"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
)

// RemoteNodes tells of remote nodes that were connected or lost between two versions of the CIB. Only the DC calls it.
func (a *Agents) RemoteNodes(old, doc *cibxml.Element) {
	if before, after := old.Child("status"), doc.Child("status"); old != nil && before != after &&
		a.wanted(alert.Node) {
		for _, ev := range alert.RemoteNodes(before, after, time.Now()) {
			a.Tell(ev)
		}
	}
}

// RemoteEnded is Ended for the reports of a remote node. The host of its connection runs the agents.
func (a *Agents) RemoteEnded(node string, updates []api.NodeUpdate) {
	for _, u := range updates {
		if ev := u.Event; ev != nil && ev.Op.Task != "" && ev.Op.Task != "delete" && !ev.Cancelled {
			r := opqueue.Result{Op: opqueue.Op{Rsc: ev.Rsc, Task: ev.Op.Task,
				IntervalMs: ev.Op.IntervalMs, TimeoutMs: ev.Op.ExecMs, Tag: ev.Key}}
			r.Status, r.RC, r.ExecMs = ev.Op.Status, ev.Op.RC, ev.Op.ExecMs
			a.tellResult(node, r)
		}
	}
}
