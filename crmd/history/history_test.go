package history

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/lrm"
)

var dummy = Resource{ID: "d1", Class: "ocf", Provider: "pacemaker", Type: "Dummy"}

func result(task string, interval int64, rc, target lrm.RC) Result {
	return Result{Resource: dummy, Op: lrm.Op{Key: lrm.OpKey("d1", task, interval), Task: task, IntervalMs: interval, RC: rc,
		Transition: lrm.Key{Action: 1, TargetRC: target, UUID: "u"}, CallID: 7}}
}

func timedOut(r Result) Result {
	r.Op.Status = lrm.Timeout
	return r
}

// ids lists the records of d1 as "id=task/rc".
func ids(h *History) string {
	var out []string
	if e := h.Element("d1"); e != nil {
		for op := range e.Tags("lrm_rsc_op") {
			out = append(out, strings.TrimPrefix(op.ID(), "d1_")+"="+op.Get("operation")+"/"+op.Get("rc-code"))
		}
	}
	return strings.Join(out, " ")
}

func TestRecord_WhichEntriesAreWritten(t *testing.T) {
	cases := []struct {
		name string
		ops  []Result
		want string
	}{
		{"probe", []Result{result("monitor", 0, 7, 7)}, "last_0=monitor/7"},
		{"start and monitor", []Result{result("start", 0, 0, 0), result("monitor", 10000, 0, 0)}, "last_0=start/0 monitor_10000=monitor/0"},
		{"failed monitor", []Result{result("start", 0, 0, 0), result("monitor", 10000, 0, 0), result("monitor", 10000, 7, 0)},
			"last_failure_0=monitor/7 last_0=start/0 monitor_10000=monitor/0"},
		{"failed start", []Result{result("start", 0, 1, 0)}, "last_failure_0=start/1 last_0=start/1"},
		{"stop ends monitors", []Result{result("start", 0, 0, 0), result("monitor", 10000, 0, 0), result("stop", 0, 0, 0)}, "last_0=stop/0"},
		{"probe that finds it active", []Result{result("monitor", 0, 0, 7)}, "last_failure_0=monitor/0 last_0=monitor/0"},
		{"failed reload shows as start", []Result{result("reload-agent", 0, 1, 0)}, "last_failure_0=start/1 last_0=start/1"},
		{"reload without an answer shows as probe", []Result{timedOut(result("reload-agent", 0, 1, 0))}, "last_failure_0=monitor/1 last_0=monitor/1"},
		{"reload shows as start", []Result{result("reload-agent", 0, 0, 0)}, "last_0=start/0"},
		{"a reload that fails leaves the role that the monitors have seen", []Result{result("promote", 0, 0, 0), result("monitor", 10000, 8, 8), result("reload-agent", 0, 1, 0)},
			"last_failure_0=start/1 last_0=start/1 monitor_10000=monitor/8"},
		{"migration", []Result{result("migrate_to", 0, 0, 0), result("stop", 0, 0, 0)}, "last_0=stop/0 migrate_to_0=migrate_to/0"},
		{"notify leaves nothing", []Result{result("notify", 0, 0, 0)}, ""},
		{"degraded is no failure", []Result{result("monitor", 10000, 190, 0)}, "monitor_10000=monitor/190"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			h := New("n1")
			for _, r := range c.ops {
				h.Record(r)
			}
			if got := ids(h); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

func TestBegin_ShowsThePendingOperation(t *testing.T) {
	h := New("n1")
	h.Begin(result("start", 0, 0, 0))
	op := lrm.ParseOp(h.Element("d1").Children[0])
	if op.Status != lrm.Pending || op.RC != lrm.RCUnknown || op.CallID != -1 || op.Task != "start" || op.Node != "n1" {
		t.Errorf("got %+v", op)
	}
	if h.Begin(result("notify", 0, 0, 0)) {
		t.Error("notify is recorded as pending")
	}
}

func TestRecord_Digests(t *testing.T) {
	h := New("n1")
	start := result("start", 0, 0, 0)
	start.Params = map[string]string{"state": "/a", "passwd": "x"}
	start.Agent = Parameters{Reloads: true, Restart: []string{"state"}, Private: []string{"passwd"}}
	h.Record(start)
	op := lrm.ParseOp(h.Element("d1").Children[0])
	if op.ForceRestart != "  state  " || op.RestartDigest != lrm.Digest(map[string]string{"state": "/a"}) || op.SecureParams != "  passwd  " {
		t.Errorf("start %+v", op)
	}
	stop := result("stop", 0, 0, 0)
	stop.Params, stop.Agent = start.Params, start.Agent
	h.Record(stop)
	if got := lrm.ParseOp(h.Element("d1").Children[0]); got.Digest != lrm.Digest(start.Params) || got.HasRestart || got.HasSecure {
		t.Errorf("stop %+v", got)
	}
}

func TestEndRecurringAndClearFailure(t *testing.T) {
	h := New("n1")
	h.Record(result("start", 0, 0, 0))
	h.Record(result("monitor", 10000, 0, 0))
	h.Record(result("monitor", 5000, 1, 0))
	if !h.EndRecurring("d1", "monitor", 10000) || h.EndRecurring("d1", "monitor", 10000) {
		t.Error("end of a recurring operation")
	}
	if h.ClearFailure("d1", "start", 0) || !h.ClearFailure("d1", "monitor", 5000) {
		t.Error("clear a failure")
	}
	if got := ids(h); got != "last_0=start/0" {
		t.Errorf("got %s", got)
	}
	if !h.Active("d1") {
		t.Error("a started resource is active")
	}
	h.Delete("d1")
	if h.Element("d1") != nil || len(h.Known()) != 0 {
		t.Error("deleted history is still there")
	}
}

func TestEndMigrations_OnlyThoseThatAreOver(t *testing.T) {
	for _, c := range []struct{ name, ops, want string }{
		{"under way", "migrate_to/0", "migrate_to_0=migrate_to/0"},
		{"over", "migrate_to/0 stop/0", "last_0=stop/0"},
		{"the stop has failed", "migrate_to/0 stop/1", "last_failure_0=stop/1 last_0=stop/1 migrate_to_0=migrate_to/0"},
		{"the migration has failed", "migrate_to/1 stop/0", "last_0=stop/0 migrate_to_0=migrate_to/1"},
		{"it runs here since", "stop/0 migrate_from/0", "last_0=stop/0 migrate_from_0=migrate_from/0"},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := New("n1")
			for i, op := range strings.Fields(c.ops) {
				task, rc, _ := strings.Cut(op, "/")
				r := result(task, 0, lrm.RC(rc[0]-'0'), 0)
				r.Op.CallID = i + 1
				h.Record(r)
			}
			h.EndMigrations()
			if got := ids(h); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

// A reload is recorded as a start. Whoever reads the history has to see that a promoted instance is not one that has just started.
func TestRecord_AReloadedInstanceStaysPromoted(t *testing.T) {
	origin := func(tasks ...string) string {
		h := New("n1")
		for _, task := range tasks {
			r := result(task, 0, 0, 0)
			h.Begin(r)
			h.Record(r)
		}
		last := h.Element("d1").Find("lrm_rsc_op", "d1_last_0")
		return last.Get("operation") + " " + last.Get("crm-debug-origin")
	}
	for _, c := range []struct {
		want  string
		tasks []string
	}{
		{"start promoted", []string{"start", "promote", "reload-agent"}},
		{"start promoted", []string{"start", "promote", "reload-agent", "reload-agent"}},
		{"start ", []string{"start", "reload-agent"}},
		{"start ", []string{"start", "promote", "demote", "reload-agent"}},
	} {
		if got := origin(c.tasks...); got != c.want {
			t.Errorf("%v: got %q, want %q", c.tasks, got, c.want)
		}
	}
}

func TestRecord_FailureIsNewestAfterTheClockWasSetBack(t *testing.T) {
	good, bad := result("monitor", 10000, 0, 0), result("monitor", 10000, 7, 0)
	good.Op.LastRCChange, bad.Op.LastRCChange = 5000, 1400
	h := New("n1")
	h.Record(good)
	h.Record(bad)
	for e := range h.Element("d1").Tags("lrm_rsc_op") {
		if op := lrm.ParseOp(e); op.Failed() != (op.LastRCChange >= 1400) {
			t.Errorf("%s is dated %d", op.ID, op.LastRCChange)
		}
	}
}

func TestRecord_FailureIsOlderThanAStopWithItsCallID(t *testing.T) {
	h, failure, stop := New("n1"), result("asyncmon", 0, 1, 0), result("stop", 0, 0, 0)
	failure.Op.LastRCChange, stop.Op.LastRCChange = 100, 100
	h.Record(failure)
	h.Record(stop)
	if at := h.Element("d1").Find("lrm_rsc_op", "d1_last_failure_0").Get("last-rc-change"); at != "99" {
		t.Errorf("the failure is at %s, and the stop at 100", at)
	}
}

func TestRecord_MarksOnlyAFailureThatAStopHasFollowed(t *testing.T) {
	h := New("n1")
	for i, step := range []struct {
		op       Result
		isMarked bool
	}{
		{result("monitor", 10000, 7, 8), false},
		{result("demote", 0, 0, 0), false},
		{result("stop", 0, 0, 0), true},
		{result("start", 0, 0, 0), true},
		{result("demote", 0, 0, 0), true},
		{result("monitor", 10000, 7, 0), false},
		{result("stop", 0, 1, 0), false},
	} {
		h.Record(step.op)
		failure := h.Element("d1").Find("lrm_rsc_op", "d1_last_failure_0")
		if got := failure.Get(lrm.AttrStoppedSince) == "true"; got != step.isMarked {
			t.Errorf("step %d: marked: %v", i, got)
		}
	}
}

func TestActive_FollowsLiveMigrations(t *testing.T) {
	h := New("n1")
	for _, step := range []struct {
		result Result
		want   bool
	}{
		{result("monitor", 0, 7, 7), false},
		{result("migrate_from", 0, 0, 0), true},
		{result("migrate_to", 0, 1, 0), true},
		{result("migrate_to", 0, 0, 0), false},
		{result("start", 0, 0, 0), true},
	} {
		if h.Record(step.result); h.Active("d1") != step.want {
			t.Errorf("active is %t after %s", !step.want, ids(h))
		}
	}
}
