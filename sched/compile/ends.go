package compile

import (
	"strconv"

	"github.com/holdfast-ha/holdfast/sched/action"
)

// ends returns the timeouts of the operations that will end the resource which an action starts or monitors. They have to
// be known now, because the resource may not be in the configuration any more when it ends. If the action itself ends a
// configured resource, the result contains its own timeout, which then takes precedence.
func (t *Transition) ends(a *action.Action) map[string]int64 {
	if a.Rsc == nil || a.Is(action.Pseudo) || a.Rsc.FenceDevice {
		return nil
	}
	switch a.Task {
	case "start", "migrate_from", "reload", "reload-agent":
	case "monitor":
		if a.Conf == nil || a.Conf.IntervalMs == 0 {
			return nil
		}
	case "stop", "demote":
		if ms, err := strconv.ParseInt(t.B.Conf.Op(a.Rsc, a.Task, 0, a.Node).Meta.Get("timeout"), 10, 64); err == nil && !a.Rsc.Orphan {
			return map[string]int64{a.Task: ms}
		}
		return nil
	default:
		return nil
	}
	tasks := []string{"stop"}
	if a.Rsc.Top().Promotable {
		tasks = append(tasks, "demote")
	}
	out := make(map[string]int64, len(tasks))
	for _, task := range tasks {
		if ms, err := strconv.ParseInt(t.B.Conf.Op(a.Rsc, task, 0, a.Node).Meta.Get("timeout"), 10, 64); err == nil {
			out[task] = ms
		}
	}
	return out
}

// collectOpParams returns nil for an operation without instance attributes.
func collectOpParams(a *action.Action) map[string]string {
	if len(a.Extra) == 0 {
		return nil
	}
	params := make(map[string]string, len(a.Extra))
	for _, p := range a.Extra {
		params[p.Name] = p.Value
	}
	return params
}
