package dlm

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

func TestDecide(t *testing.T) {
	f, err := parseFailure(nil, strings.NewReader("other=1\nnode=2\nfail_time=1000\n"))
	if err != nil || f != (failure{2, time.Unix(1000, 0)}) {
		t.Fatalf("parsed %v, %v", f, err)
	}
	const earlier, failed, rebooted = 1e6, 500e6, 1020e6
	quorate := api.Quorum{Quorate: true}
	lost := api.View{Quorum: quorate, Departed: []api.Departed{{ID: 2, Incarnation: failed, How: api.DepartureLost}}}
	with := func(i api.Incarnation) api.View {
		return api.View{Quorum: quorate, Members: []api.Member{{ID: 2, Incarnation: i}}}
	}
	event := func(state string, i api.Incarnation, second int64) []api.FenceEvent {
		return []api.FenceEvent{{Action: "reboot", State: state, Incarnation: i,
			Result: api.FenceResult{Done: second * 1000}}}
	}
	for name, c := range map[string]struct {
		view    api.View
		history []api.FenceEvent
		want    decision
	}{
		"a lost node is left to crmd":     {lost, nil, wait},
		"fenced before DLM noticed":       {lost, event(api.FenceDone, failed, 997), confirmed},
		"an earlier boot was fenced":      {lost, event(api.FenceDone, earlier, 1001), wait},
		"fencing failed":                  {lost, event(api.FenceFailed, failed, 1001), wait},
		"only the daemon died":            {with(failed), event(api.FenceDone, earlier, 400), request},
		"the fencer's clock is ahead":     {with(failed), event(api.FenceDone, earlier, 1400), request},
		"fencing is in flight":            {with(failed), event(api.FenceExecuting, failed, 0), wait},
		"fenced and back":                 {with(rebooted), event(api.FenceDone, failed, 1005), confirmed},
		"no quorum, so nothing is fenced": {api.View{Members: with(failed).Members}, nil, wait},
	} {
		if got, _ := decide(f, &c.view, c.history); got != c.want {
			t.Errorf("%s: decision %d, want %d", name, got, c.want)
		}
	}
}
