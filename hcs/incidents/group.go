package incidents

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// Alarms are grouped if more than maxUngrouped nodes raise the same one within groupWindow.
const (
	maxUngrouped = 3
	groupWindow  = time.Minute
)

// groupAlarms replaces an alarm of many nodes with its earliest incident, which then lasts as long as the longest. The
// list and the result have the newest incident first.
func groupAlarms(list []api.Incident) []api.Incident {
	type key struct{ subject, severity, state string }
	var groups [][]api.Incident
	latest := map[key]int{}
	for _, in := range slices.Backward(list) {
		k := key{in.Subject, in.Severity, in.State}
		i, ok := latest[k]
		switch {
		case in.Kind != api.IncidentAlarm:
			groups = append(groups, []api.Incident{in})
		case ok && in.Started-groups[i][0].Started <= groupWindow.Milliseconds():
			groups[i] = append(groups[i], in)
		default:
			latest[k] = len(groups)
			groups = append(groups, []api.Incident{in})
		}
	}
	var out []api.Incident
	for _, group := range groups {
		nodes, first := map[string]bool{}, group[0]
		for _, in := range group {
			nodes[in.Node], first.Ended = true, max(first.Ended, in.Ended)
		}
		if len(nodes) > maxUngrouped {
			first.Headline = fmt.Sprintf("on %d nodes, first: %s", len(nodes), first.Headline)
			group = []api.Incident{first}
		}
		out = append(out, group...)
	}
	slices.SortFunc(out, func(a, b api.Incident) int {
		return cmp.Or(cmp.Compare(b.Started, a.Started), cmp.Compare(b.ID, a.ID))
	})
	return out
}
