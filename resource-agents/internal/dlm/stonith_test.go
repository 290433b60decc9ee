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
		"a later boot was fenced":         {lost, event(api.FenceDone, rebooted, 1030), confirmed},
		"fencing failed":                  {lost, event(api.FenceFailed, failed, 1001), wait},
		"only the daemon died":            {with(failed), event(api.FenceDone, earlier, 400), request},
		"the fencer's clock is ahead":     {with(failed), event(api.FenceDone, earlier, 1400), request},
		"fencing is in flight":            {with(failed), event(api.FenceExecuting, failed, 0), wait},
		"the local clock is behind":       {with(9020e6), event(api.FenceDone, 8000e6, 9000), request},
		"fenced and back":                 {with(rebooted), event(api.FenceDone, failed, 1005), confirmed},
		"no quorum, so nothing is fenced": {api.View{Members: with(failed).Members}, nil, wait},
	} {
		now := f.at.Add(30 * time.Second)
		w := watch{failure: f, idleSince: now}
		if got, _ := w.decide(now, &c.view, c.history); got != c.want {
			t.Errorf("%s: decision %d, want %d", name, got, c.want)
		}
	}
}

func TestDecide_RequestsTheFenceThatCrmdDoesNot(t *testing.T) {
	began := time.Unix(1000, 0)
	quorate := api.Quorum{Quorate: true}
	lost := api.View{Quorum: quorate, Departed: []api.Departed{{ID: 2, Incarnation: 7, How: api.DepartureLost}}}
	restarted := api.View{Quorum: quorate}
	early := api.FenceEvent{Action: "reboot", State: api.FenceDone, Incarnation: 7,
		Result: api.FenceResult{Done: 999e3}}
	failed, executing := api.FenceEvent{State: api.FenceFailed}, api.FenceEvent{State: api.FenceExecuting}
	type poll struct {
		after   time.Duration
		view    api.View
		history []api.FenceEvent
		want    decision
	}
	for name, polls := range map[string][]poll{
		"maintenance mode": {
			{0, lost, nil, wait}, {crmdTimeout - 1, lost, nil, wait}, {crmdTimeout, lost, nil, request}},
		"corosyncd has restarted and forgotten the incarnation": {
			{0, restarted, []api.FenceEvent{early}, wait}, {crmdTimeout, restarted, []api.FenceEvent{early}, request}},
		"crmd goes first when quorum returns": {
			{crmdTimeout, api.View{}, nil, wait}, {crmdTimeout + 1, lost, nil, wait},
			{2 * crmdTimeout, lost, nil, request}},
		"crmd retries, then gives up": {
			{0, lost, []api.FenceEvent{executing}, wait},
			{crmdTimeout, lost, []api.FenceEvent{executing}, wait},
			{2 * crmdTimeout, lost, []api.FenceEvent{failed, failed}, wait},
			{3 * crmdTimeout, lost, []api.FenceEvent{failed, failed}, request}},
	} {
		w := watch{failure: failure{2, began}, idleSince: began}
		for i, p := range polls {
			if got, _ := w.decide(began.Add(p.after), &p.view, p.history); got != p.want {
				t.Errorf("%s: poll %d: decision %d, want %d", name, i, got, p.want)
			}
		}
	}
}

func TestRaceDelay_OnlyTheHigherOfTwoPartitionedNodesWaits(t *testing.T) {
	pair := &api.View{TwoNode: true, TokenInterval: 250}
	if low, high := raceDelayMs(pair, 1, 2), raceDelayMs(pair, 2, 1); low != 0 || high != 1250 {
		t.Errorf("node 1 waits %d ms and node 2 %d ms, want 0 and 1250", low, high)
	}
	pair.Members = []api.Member{{ID: 1}, {ID: 2}}
	if got := raceDelayMs(pair, 2, 1) + raceDelayMs(&api.View{}, 2, 1); got != 0 {
		t.Errorf("a delay of %d ms without a fence race", got)
	}
}
