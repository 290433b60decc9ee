package worker

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// pollProbes returns when probes were repeated, and when the resource was then retried.
func (n *node) pollProbes(from, to int64, runsElsewhere bool) (probes, retries []int64) {
	elsewhere := func(string) bool { return runsElsewhere }
	for now := from; now < to; now++ {
		if out := RepeatProbes(n.w, now, elsewhere); len(out) > 0 {
			probes = append(probes, now)
			n.act(out)
		}
		if len(n.w.TryAgain(now, elsewhere)) > 0 {
			retries = append(retries, now)
		}
	}
	return probes, retries
}

func TestRepeatProbes_UntilTheSoftwareIsInstalled(t *testing.T) {
	n := newNode(t)
	n.refuses["monitor"] = lrm.RCNotInstalled
	n.run("monitor", "vip", "10.0.0.1")
	sent(n.w)
	if probes, _ := n.pollProbes(1, 2000, true); !slices.Equal(probes, []int64{11, 32, 73, 154, 315}) {
		t.Errorf("while it runs elsewhere: probed at %v", probes)
	}
	if probes, _ := n.pollProbes(2000, 2400, false); !slices.Equal(probes, []int64{2000, 2301}) {
		t.Errorf("while it runs nowhere: probed at %v", probes)
	}
	if got := sent(n.w); got != "" {
		t.Errorf("the DC has heard of failed repetitions: %q", got)
	}
	clear(n.refuses)
	probes, retries := n.pollProbes(2400, 4000, false)
	if !slices.Equal(probes, []int64{2602}) || !slices.Equal(retries, probes) {
		t.Errorf("after the installation: probed at %v, retried at %v", probes, retries)
	}
}

func TestRepeatProbes_OnlyWhileTheProbeIsTheObstacle(t *testing.T) {
	for name, c := range map[string]struct {
		wasActive bool
		probe     lrm.RC
		next      string
		nextRC    lrm.RC
		want      int
	}{
		"hard error, stopped":     {probe: lrm.RCNotConfigured, next: "stop", want: 1},
		"soft error, stopped":     {probe: lrm.RCError, next: "stop"},
		"soft error, stop failed": {probe: lrm.RCError, next: "stop", nextRC: lrm.RCError, want: 1},
		"a start failed since":    {probe: lrm.RCError, next: "start", nextRC: lrm.RCError},
		"it may still be running": {wasActive: true, probe: lrm.RCNotInstalled, next: "stop", nextRC: lrm.RCError},
	} {
		n := newNode(t)
		if c.wasActive {
			n.run("start", "vip", "10.0.0.1")
		}
		n.refuses["monitor"], n.refuses[c.next] = c.probe, c.nextRC
		n.run("monitor", "vip", "10.0.0.1")
		n.run(c.next, "vip", "10.0.0.1")
		clear(n.refuses)
		if probes, retries := n.pollProbes(1, 100, false); len(probes) != c.want || len(retries) != c.want {
			t.Errorf("%s: probed at %v, retried at %v", name, probes, retries)
		}
	}
}

func TestTryAgain_AStartWithoutAnAgent(t *testing.T) {
	n, start := newNode(t), op(1, "start", 0)
	give(t, n.w, start)
	n.w.Result(Result{Order: start, CallID: 1, Status: lrm.NotInstalled, RC: lrm.RCNotInstalled})
	if _, retries := n.pollProbes(1, 100, false); !slices.Equal(retries, []int64{11}) {
		t.Errorf("retried at %v", retries)
	}
}
