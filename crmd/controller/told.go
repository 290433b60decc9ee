package controller

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/status"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// outcome are the operations of a clone as notifications name them afterwards.
var outcome = map[string]string{"start": "running", "stop": "stopped", "promote": "promoted", "demote": "demoted"}

// noteTold takes over what the instances on a node were told before operations by an earlier DC, which has not told them afterwards. What this DC
// has told them its own transitions follow up.
func (m *Machine) noteTold(node string, told []api.Order) {
	m.told[node] = slices.DeleteFunc(slices.Clone(told), func(o api.Order) bool {
		key, err := lrm.ParseKey(o.Key)
		return err != nil || key.UUID == m.cfg.UUID
	})
}

// tellAfter tells instances of what was done for an earlier DC. The scheduler does not know of it: it makes notifications only for what is still to
// be done. A replica of a database would not follow the new primary before its next monitor.
func (m *Machine) tellAfter(g *graph.Graph) {
	number := 0
	for _, s := range g.Synapses {
		number = max(number, s.Action.ID)
	}
	for _, node := range slices.Sorted(maps.Keys(m.told)) {
		for _, o := range m.told[node] {
			about := o.Meta["notify_operation"]
			planned := slices.ContainsFunc(g.Synapses, func(s *graph.Synapse) bool {
				a := s.Action
				return a.Task == graph.TaskNotify && a.Node == node && a.Resource != nil && a.Resource.ID == o.Rsc && a.Meta("notify_type") == "post" && a.Meta("notify_operation") == about
			})
			if planned || !m.wasDone(o) || !m.obeys(node) {
				continue
			}
			number++
			o.Key = m.transitionKey(&graph.Action{ID: number}).String()
			o.Meta = maps.Clone(o.Meta)
			o.Meta["notify_type"], o.Meta["notify_key_type"], o.Meta["notify_key_operation"] = "post", "post", outcome[about]
			m.launch(&flight{node: node, task: o.Task, work: transition.ResourceWork(node, o.Rsc, o.Task, o.Meta), order: o})
			m.note("op-start", o.Rsc, lrm.OpKey(o.Rsc, "post_notify_"+about, 0)+" on "+node+", a notification "+
				"that the previous DC did not send")
			m.send(node, o)
		}
	}
	clear(m.told)
}

// found is what a probe answers after an operation.
var found = map[string]lrm.RC{"start": lrm.RCOK, "stop": lrm.RCNotRunning, "promote": lrm.RCPromoted, "demote": lrm.RCOK}

// wasDone reports whether the operation that a notification has announced is the last thing that has happened to its instances, or they were
// found as it leaves them.
func (m *Machine) wasDone(o api.Order) bool {
	about := o.Meta["notify_operation"]
	names, nodes := strings.Fields(o.Meta["notify_"+about+"_resource"]), strings.Fields(o.Meta["notify_"+about+"_uname"])
	for i, node := range nodes {
		x := status.Resource(m.status, m.statusNode(node), o.Rsc)
		if i < len(names) && m.globallyUnique(o.Rsc) {
			x = status.Resource(m.status, m.statusNode(node), names[i])
		}
		ok := false
		for op := range x.Tags("lrm_rsc_op") {
			task, rc := op.Get("operation"), op.Get("rc-code")
			ok = ok || strings.HasSuffix(op.ID(), "_last_0") && (task == about && rc == "0" || task == "monitor" && rc == strconv.Itoa(int(found[about])))
		}
		if !ok {
			return false
		}
	}
	return len(nodes) > 0
}
