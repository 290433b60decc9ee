package device

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// A freeze cuts two nodes off from each other and from their BMCs. Only the path to the BMCs returns.
type freeze struct {
	length time.Duration
	// connectTimeout ends a call that gets no answer. Until then, TCP retransmits with a doubling pause.
	connectTimeout time.Duration
	latency        time.Duration // of each request
	switching      time.Duration // from an accepted request until the power is gone
	lag            time.Duration // how much later the winner notices the partition
	statusIsBroken bool
	winnerIsHung   bool
}

// racer is one node: an executor, and crmd's retries.
type racer struct {
	*Executor
	peer     *racer
	delay    time.Duration // 0 on the winner
	failures int
	offAt    time.Time
	running  map[uint64]bool
}

type raceEvent struct {
	at time.Time
	do func()
}

// race runs both nodes in virtual time.
type race struct {
	freeze
	begin, now    time.Time
	winner, loser *racer
	events        []raceEvent
}

func runRace(t *testing.T, f freeze) *race {
	t.Helper()
	r := &race{freeze: f, begin: start.Add(time.Hour)}
	r.now = r.begin
	newRacer := func() *racer {
		e := ready(t)
		e.agents["/fence_x"].caps.Notice = (answersOfAShot*f.latency + f.switching).Milliseconds()
		e.agents["/fence_x"].caps.Proves = true
		answers(t, e, paceKept, f.latency)
		return &racer{Executor: e, running: make(map[uint64]bool)}
	}
	r.winner, r.loser = newRacer(), newRacer()
	r.winner.peer, r.loser.peer = r.loser, r.winner
	r.loser.delay = r.winner.Reach()["n2"] + 300*time.Millisecond
	r.request(r.loser)
	if !f.winnerIsHung {
		r.schedule(f.lag, func() { r.request(r.winner) })
	}
	for r.advance(r.begin.Add(f.length + 5*time.Minute)) {
	}
	return r
}

func (r *race) schedule(after time.Duration, do func()) {
	r.events = append(r.events, raceEvent{r.now.Add(after), do})
}

func (r *race) isOff(n *racer) bool { return !n.offAt.IsZero() && !r.now.Before(n.offAt) }

// advance runs the next event or timer, and reports whether there was one before end.
func (r *race) advance(end time.Time) bool {
	slices.SortStableFunc(r.events, func(a, b raceEvent) int { return a.at.Compare(b.at) })
	next := raceEvent{at: end}
	for _, n := range []*racer{r.winner, r.loser} {
		if at := n.Deadline(); !at.IsZero() && at.Before(next.at) && !r.isOff(n) {
			next = raceEvent{at, func() { r.step(n, Wake{}) }}
		}
	}
	if len(r.events) > 0 && !r.events[0].at.After(next.at) {
		next, r.events = r.events[0], r.events[1:]
	}
	if next.do != nil {
		r.now = next.at
		next.do()
	}
	return next.do != nil
}

func (r *race) request(n *racer) {
	o := order(n.delay.Milliseconds())
	o.ID, o.Order.HeadStart = fmt.Sprint("o", n.failures), n.delay > 0
	r.step(n, o)
}

func (r *race) step(n *racer, in Input) {
	if r.isOff(n) {
		return
	}
	for _, out := range n.Step(r.now, in) {
		switch out := out.(type) {
		case Call:
			n.running[out.ID] = true
			r.connect(n, out)
		case Kill:
			r.schedule(0, func() { r.answer(n, out.Call, Result{Status: lrm.Error}) })
		case Finished:
			if !out.Result.ok() {
				n.failures++
				r.schedule(min(maxRetryPause, 250*time.Millisecond<<min(n.failures-1, 10)), func() { r.request(n) })
			}
		}
	}
}

func (r *race) answer(n *racer, call uint64, result Result) {
	if n.running[call] {
		delete(n.running, call)
		r.step(n, Returned{Call: call, Result: result})
	}
}

func (r *race) connect(n *racer, c Call) {
	var sent time.Duration
	for r.now.Add(sent).Before(r.begin.Add(r.length)) {
		sent = 2*sent + time.Second
	}
	switch {
	case sent >= min(r.connectTimeout, c.Timeout):
		failure := Result{RC: 1}
		if c.Timeout <= r.connectTimeout {
			failure.Status = lrm.Timeout
		}
		r.schedule(min(r.connectTimeout, c.Timeout), func() { r.answer(n, c.ID, failure) })
	case c.Action == Reboot:
		r.schedule(sent+answersOfAShot*r.latency, func() {
			if n.running[c.ID] && !r.isOff(n) {
				n.peer.offAt = cmp.Or(n.peer.offAt, r.now.Add(r.switching))
				r.schedule(r.switching, func() { r.answer(n, c.ID, Result{}) })
			}
		})
	case c.Action == Status && r.statusIsBroken:
		r.schedule(sent+r.latency, func() { r.answer(n, c.ID, Result{RC: 1}) })
	default:
		r.schedule(sent+r.latency, func() { r.answer(n, c.ID, Result{}) })
	}
}

func drawFreeze(seed uint64) freeze {
	random := rand.New(rand.NewPCG(seed, 0))
	upTo := func(limit time.Duration) time.Duration {
		return time.Duration(1+random.Int64N(limit.Milliseconds())) * time.Millisecond
	}
	limits := []time.Duration{time.Second, 5 * time.Second, 30 * time.Second, 5 * time.Minute}
	return freeze{length: upTo(limits[random.IntN(4)]), connectTimeout: upTo(limits[random.IntN(4)]),
		latency: upTo(2 * time.Second), switching: upTo(3 * time.Second), lag: upTo(200 * time.Millisecond),
		statusIsBroken: random.IntN(10) == 0}
}

func countSeeds(all uint64) uint64 {
	if testing.Short() {
		return all / 10
	}
	return all
}

func TestRace_OnlyTheLoserIsFencedAfterANetworkFreeze(t *testing.T) {
	for seed := range countSeeds(2000) {
		f := drawFreeze(seed)
		if r := runRace(t, f); !r.winner.offAt.IsZero() || r.loser.offAt.IsZero() {
			t.Fatalf("seed %d, %+v: the winner is off after %v, the loser after %v", seed, f,
				r.winner.offAt.Sub(r.begin), r.loser.offAt.Sub(r.begin))
		}
	}
}

func TestRace_TheLoserFencesAHungWinnerAfterANetworkFreeze(t *testing.T) {
	for seed := range countSeeds(500) {
		f := drawFreeze(seed)
		f.winnerIsHung = true
		r := runRace(t, f)
		if r.winner.offAt.IsZero() {
			t.Fatalf("seed %d, %+v: never fenced", seed, f)
		}
		if took := r.winner.offAt.Sub(r.begin) - f.length; took > min(4*time.Minute, 8*f.length+40*time.Second) {
			t.Fatalf("seed %d, %+v: fenced %v after the freeze", seed, f, took)
		}
	}
}

// The next level of a topology must be tried when the target's BMC has lost power with it.
func TestOrder_FailsWhenItsDeviceHasNotAnsweredDuringTheDelay(t *testing.T) {
	e := ready(t)
	e.agents["/fence_x"].caps.Notice = 2000
	now := start
	outs := e.Step(now, order(2000))
	for now.Before(start.Add(3 * time.Second)) {
		if done, ok := find[Finished](outs); ok {
			if done.Result.ok() || !strings.Contains(done.Result.Reason, "no route to host") {
				t.Errorf("got %+v", done.Result)
			}
			return
		}
		c, called := find[Call](outs)
		switch {
		case !called:
			now = e.Deadline()
			outs = e.Step(now, Wake{})
		case c.Action == Reboot:
			t.Fatal("the fence was sent to a device that does not answer")
		default:
			outs = e.Step(now, Returned{Call: c.ID, Result: Result{RC: 1, Reason: "no route to host"}})
		}
	}
	t.Error("the order outlasted its delay")
}

func TestOrder_PollsItsDeviceWithoutWaitingForAMonitor(t *testing.T) {
	e := ready(t)
	e.agents["/fence_x"].caps.Notice = 2000
	monitor, _ := find[Call](e.Step(start, Check{ID: "c", Check: api.FenceCheck{Device: "d1", Action: Monitor}}))
	if kill, _ := find[Kill](e.Step(start, order(2000))); kill.Call != monitor.ID {
		t.Fatal("the monitor keeps the device")
	}
	poll, _ := find[Call](e.Step(start, Returned{Call: monitor.ID, Result: Result{Status: lrm.Error}}))
	if poll.Action != Status {
		t.Errorf("got %+v", poll)
	}
}

func TestOrder_WhosePollHangsMakesWayForCorrectedParameters(t *testing.T) {
	e := ready(t, "ip", "wrong")
	e.agents["/fence_x"].caps.Notice = 2000
	hung, _ := find[Call](e.Step(start, order(2000)))
	params := map[string]string{"pcmk_host_list": "n2", "ip": "right"}
	e.Step(start, Configure{Devices: []api.FenceDevice{{ID: "d1", Agent: "fence_x", Params: params}}})
	for now := e.Deadline(); !now.After(start.Add(outdatedTimeout)); now = e.Deadline() {
		outs := e.Step(now, Wake{})
		if done, ok := find[Finished](outs); ok {
			if kill, _ := find[Kill](outs); done.Result.ok() || kill.Call != hung.ID {
				t.Errorf("got %+v", outs)
			}
			return
		}
	}
	t.Error("the order still waits for the old address")
}
