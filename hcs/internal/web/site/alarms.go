package site

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
)

type alarmsPage struct {
	Active, Ended []api.Alarm
	Silent        []api.NodeAlarms
}

func loadAlarms(r *request) (p alarmsPage, err error) {
	st, err := ask[api.AlarmStatus](r, protocol.Query{Topic: protocol.TopicAlarms})
	for _, n := range st.Nodes {
		p.Active, p.Ended = append(p.Active, n.Alarms...), append(p.Ended, n.Ended...)
		if n.Node != st.Node && n.IsOutdated() {
			p.Silent = append(p.Silent, n)
		}
	}
	rank := func(a api.Alarm) int { return -slices.Index([]string{api.Warning, api.Critical}, a.Severity) }
	slices.SortStableFunc(p.Active, func(a, b api.Alarm) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Raised, a.Raised))
	})
	slices.SortStableFunc(p.Ended, func(a, b api.Alarm) int { return cmp.Compare(b.Cleared, a.Cleared) })
	return p, err
}

// splitAlarmAdvice fills in the one placeholder that always means the alarm's own node.
func splitAlarmAdvice(a api.Alarm, advice string) []fragment {
	return splitAdvice(strings.ReplaceAll(advice, "hcs node standby NODE", "hcs node standby "+a.Node))
}
