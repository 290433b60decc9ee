package incident

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

var start = time.Date(2024, 10, 17, 10, 38, 38, 0, time.UTC)

// script feeds events one second apart and keeps the last version of each record.
type script struct {
	t       *testing.T
	m       *Machine
	now     time.Time
	records map[string]api.Incident
	order   []string
}

func newScript(t *testing.T, node string, leads bool) *script {
	s := &script{t: t, m: New(node), now: start, records: make(map[string]api.Incident)}
	s.step(Office{leads})
	return s
}

func (s *script) step(events ...Event) {
	s.t.Helper()
	for _, ev := range events {
		s.now = s.now.Add(time.Second)
		for _, o := range s.m.Step(s.now, ev) {
			old, known := s.records[o.Incident.ID]
			if !known {
				s.order = append(s.order, o.Incident.ID)
			}
			if o.Incident.Seq <= old.Seq {
				s.t.Errorf("record %s: number %d follows %d", o.Incident.ID, o.Incident.Seq, old.Seq)
			}
			s.records[o.Incident.ID] = o.Incident
		}
	}
}

// only is the one record of a kind.
func (s *script) only(kind string) api.Incident {
	s.t.Helper()
	var found []api.Incident
	for _, id := range s.order {
		if s.records[id].Kind == kind {
			found = append(found, s.records[id])
		}
	}
	if len(found) != 1 {
		s.t.Fatalf("%d records of kind %s, want 1", len(found), kind)
	}
	return found[0]
}

func alarm(name, node, subject string, at time.Time) api.Alarm {
	return api.Alarm{Name: name, Node: node, Subject: subject, Severity: api.Critical, Summary: "it is bad", Raised: at.UnixMilli(), Updated: at.UnixMilli(), Advice: []string{"mend " + name}}
}

// recover are the events of a node's loss with one resource that moves from n1 to n2.
func loss(digests ...api.Digest) []Event {
	return []Event{
		Lost{Node: "n1", Reason: "silent for 1000 ms", LastHeard: start.UnixMilli(), Resources: []string{"db"}, Digests: digests},
		FenceAsked{Target: "n1", Action: "off", Reason: "n1 lost"},
		Planned{Transition: 3, Reason: "Node failure: n1", Input: "pe-input-3.bz2", Changes: []Change{{Verb: "Move", Resource: "db", From: "n1", To: "n2", Reason: "n1 is offline"}}},
		Decided{Transition: 3, Notes: []api.Note{{Subject: "db", Stage: "score", Why: "n2: 100"}, {Subject: "other", Stage: "score", Why: "n3: 1"}}},
		FenceEnded{Target: "n1", Action: "off", OK: true, By: "n2", Took: 400 * time.Millisecond},
		Began{Key: "k1", Task: "start", Resource: "db", Node: "n2", Changes: true},
		Ended{Key: "k1", Op: "db_start_0", Task: "start", Resource: "db", Node: "n2", OK: true},
		Idle{},
	}
}

func TestLoss_NamesMemoryExhaustionWithTheVictimsLastVitals(t *testing.T) {
	s := newScript(t, "n2", true)
	a := alarm("memory.exhaustion", "n1", "", start.Add(-20*time.Second))
	s.step(Stored{api.Incident{ID: "x", Owner: "n1", Kind: api.IncidentAlarm, Evidence: []api.IncidentEvidence{{Alarm: &a}}}})
	s.step(loss(api.Digest{Node: "n1", At: start.UnixMilli(), Total: 1000, Available: 12, Slope: -200, MemFull: 40, Cores: 2})...)
	in := s.only(api.IncidentLoss)
	if in.State != api.IncidentRecovered || in.Cause.Name != "memory.exhaustion" || in.Cause.Confidence != api.Likely {
		t.Errorf("%s, cause %+v", in.State, in.Cause)
	}
	if !strings.Contains(fmt.Sprint(in.Cause.Because), "12 MiB of 1000 MiB available, falling by 200 MiB/s") || in.Advice[0] != "mend memory.exhaustion" {
		t.Errorf("because %q, advice %q", in.Cause.Because, in.Advice)
	}
	if d := in.Decision[0]; len(d.Notes) != 2 || d.Notes[1].Why != "n2: 100" || d.Input != "pe-input-3.bz2" {
		t.Errorf("decision %+v", d)
	}
	if !strings.HasPrefix(in.Result, "n1 is confirmed down, db runs on n2; over after") {
		t.Errorf("result %q", in.Result)
	}
}

func TestLoss_CausesAreToldApart(t *testing.T) {
	vanished, link := alarm("heartbeat.network", "n2", "n1", start), alarm("heartbeat.network", "n2", "link 0 to n1", start)
	busy := alarm("cpu.overload", "n1", "", start)
	own := api.Incident{ID: "own", Owner: "n1", Kind: api.IncidentLoss, Subject: "n2", Started: start.Add(2 * time.Second).UnixMilli(), Ended: start.Add(3 * time.Second).UnixMilli(), Isolated: true}
	heard := alarm("heartbeat.network", "n1", "n2", start.Add(2*time.Second))
	deaf := api.Incident{ID: "deaf", Owner: "n1", Kind: api.IncidentAlarm, Subject: "heartbeat.network", Started: heard.Raised, Evidence: []api.IncidentEvidence{{Alarm: &heard}}}
	cases := []struct {
		name   string
		before []Event
		after  []Event
		digest api.Digest
		want   string
	}{
		{"nothing is known", nil, nil, api.Digest{}, "unknown unknown"},
		{"it vanished, as after a power cut", []Event{Alarmed{vanished}}, nil, api.Digest{Node: "n1", Total: 1, At: 1}, "unknown unknown"},
		{"its link had lost heartbeats before", []Event{Alarmed{link}}, nil, api.Digest{Node: "n1", Total: 1, At: 1}, "heartbeat.network likely"},
		{"back, it tells that it had lost the others", nil, []Event{Idle{}, Joined{Node: "n1"}, Stored{own}}, api.Digest{}, "heartbeat.network likely"},
		{"back, it tells that it had heard nobody", nil, []Event{Idle{}, Joined{Node: "n1"}, Stored{deaf}}, api.Digest{}, "heartbeat.network likely"},
		{"a busy host whose heartbeat was on time loses its power", []Event{Alarmed{busy}}, nil, api.Digest{Node: "n1", At: 1}, "unknown unknown"},
		{"a busy host whose heartbeat was late", []Event{Alarmed{busy}}, nil, api.Digest{Node: "n1", At: 1, Heartbeat: 700}, "cpu.overload likely"},
		{"it comes back without a boot", nil, []Event{Joined{Node: "n1", Same: true}}, api.Digest{}, "heartbeat.network likely"},
		{"its crmd still answers", nil, []Event{Heard{Node: "n1", Answered: true, After: time.Millisecond}}, api.Digest{}, "heartbeat.stall likely"},
		{"the digest names an alarm", nil, nil, api.Digest{Node: "n1", At: 1, Alarms: []string{"io.stall", "swap.off"}}, "io.stall possible"},
		{"a faulty kernel that is not under pressure", nil, nil, api.Digest{Node: "n1", At: 1, Alarms: []string{"memory.zone-accounting"}}, "unknown unknown"},
		{"a faulty kernel that stalls", nil, nil, api.Digest{Node: "n1", At: 1, Stalls: 900, Alarms: []string{"memory.zone-accounting"}}, "memory.zone-accounting likely"},
		{"root before symptom", nil, nil, api.Digest{Node: "n1", At: 1, Alarms: []string{"heartbeat.stall", "memory.cgroup-oom", "memory.zone-accounting"}}, "memory.zone-accounting likely"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			s := newScript(t, "n2", true)
			s.step(c.before...)
			var digests []api.Digest
			if c.digest.Node != "" {
				digests = append(digests, c.digest)
			}
			s.step(loss(digests...)[0])
			s.step(c.after...)
			if in := s.only(api.IncidentLoss); in.Cause.Name+" "+in.Cause.Confidence != c.want {
				t.Errorf("cause %+v, want %s", in.Cause, c.want)
			}
		})
	}
}

func TestFence_WhoAskedForItIsTheCauseWhateverAlarmTheNodeHad(t *testing.T) {
	s := newScript(t, "n2", true)
	s.step(Alarmed{alarm("memory.exhaustion", "n1", "", start)}, FenceEnded{Target: "n1", Action: "reboot", OK: true, By: "n2", Asker: "stonith_admin.71@n3"}, Idle{})
	if in := s.only(api.IncidentFence); in.Cause.Name != "asked" || !strings.Contains(in.Cause.Text, "reboot of n1 was asked for by stonith_admin.71@n3") {
		t.Errorf("cause %+v", in.Cause)
	}
}

// The side that lost its quorum cannot tell who was lost; its record must not stand beside the majority's as if it could.
// A power switch proves the fence only after the others have missed the node, and the cluster has asked for a fence too.
func TestLoss_OfANodeThatSomebodyFencedIsNoRiddle(t *testing.T) {
	s := newScript(t, "n2", true)
	s.step(Lost{Node: "n1", Reason: "silent for 1000 ms"}, FenceAsked{Target: "n1", Action: "reboot", Reason: "n1 lost"},
		FenceEnded{Target: "n1", Action: "reboot", OK: true, By: "n2", Asker: "hcs.71", Took: 4 * time.Second},
		FenceEnded{Target: "n1", Action: "reboot", OK: true, By: "n2", Took: 4 * time.Second}, Idle{})
	in := s.only(api.IncidentLoss)
	if want := "n1 was fenced: reboot of n1 was asked for by hcs.71"; in.Cause.Text != want || in.Cause.Confidence != api.Certain || len(in.Actions) != 1 {
		t.Errorf("cause %+v with %d actions, want %q with one", in.Cause, len(in.Actions), want)
	}

	s = newScript(t, "n2", true)
	s.step(Lost{Node: "n1", Reason: "silent for 1000 ms"}, FenceAsked{Target: "n1", Action: "reboot", Reason: "n1 lost"},
		FenceEnded{Target: "n1", Action: "reboot", OK: true, By: "n2", Asker: "hcs.71", Took: time.Second}, Idle{})
	if in := s.only(api.IncidentLoss); in.Cause.Name == "asked" {
		t.Errorf("a fence that was asked for after the loss is told as its cause: %+v", in.Cause)
	}
}

func TestLoss_WithoutQuorumIsToldAsIsolation(t *testing.T) {
	s := newScript(t, "n3", true)
	s.step(Lost{Node: "n1", Reason: "silent", Resources: []string{"db"}}, Quorum{Quorate: false, Reason: "1 of 3 votes"},
		Planned{Transition: 1, Changes: []Change{{Verb: "Stop", Resource: "db", From: "n1", Blocked: true}}}, Idle{})
	in := s.only(api.IncidentLoss)
	if !in.Isolated || in.Cause.Name != "isolated" || in.State != api.IncidentOver || !strings.Contains(in.Headline, "n3 lost contact with n1, and lost quorum") {
		t.Errorf("%+v", in)
	}
}

// A node that is cut off becomes an acting DC only after it has lost quorum, so it gets no Quorum event.
func TestLoss_AfterQuorumWasLostIsToldAsIsolation(t *testing.T) {
	s := newScript(t, "n3", true)
	s.step(Lost{Node: "n1", Reason: "silent", Resources: []string{"db"}, IsInquorate: true}, Idle{})
	if in := s.only(api.IncidentLoss); !in.Isolated || in.Cause.Name != "isolated" || in.State != api.IncidentOver {
		t.Errorf("isolated %t, cause %q, state %q", in.Isolated, in.Cause.Name, in.State)
	}
}

func TestOffice_TheNextDCGoesOnWithWhatTheLastBegan(t *testing.T) {
	first := newScript(t, "n2", true)
	first.step(loss()[:2]...)
	begun := first.only(api.IncidentLoss)
	raw, err := json.Marshal(begun) // as the peers get it
	if err != nil {
		t.Fatal(err)
	}
	var copied api.Incident
	if err := json.Unmarshal(raw, &copied); err != nil {
		t.Fatal(err)
	}
	next := newScript(t, "n3", false)
	next.now = first.now
	next.step(Stored{copied}, Office{true})
	next.step(loss()[4:]...)
	in := next.only(api.IncidentLoss)
	if in.ID != begun.ID || in.Owner != "n3" || in.State != api.IncidentRecovered || len(in.Actions) != 2 || in.Actions[0].Done == 0 || in.Seq <= begun.Seq {
		t.Errorf("the new DC's record: %+v", in)
	}
}

func TestResource_FailureIsExplainedByWhatIsKnown(t *testing.T) {
	ended := Ended{Key: "k", Op: "db_monitor_10000", Task: "monitor", Resource: "db", Node: "n1", Text: "not running"}
	hang := ended
	hang.Hang = &api.Hang{Reason: "process postgres[812] of db is stopped (state T) for 5000 ms", Processes: []api.HungProcess{{PID: 812, Comm: "postgres", State: "T", WChan: "do_signal_stop"}}}
	silent := ended
	silent.NoAnswer = true
	starved := ended
	starved.Hang = &api.Hang{Reason: "3 of 4 tries", Starved: "all tasks waited for memory 30 % of the time"}
	oom := []Event{Alarmed{alarm("memory.cgroup-oom", "n1", "/db", start)}}
	event := func(name, subject, summary string, ago time.Duration) []Event {
		a := alarm(name, "n1", subject, start.Add(-ago))
		a.Summary, a.Updated = summary, a.Raised
		return []Event{Alarmed{a}}
	}
	readOnly := ended
	readOnly.Output = "starting\ncannot write /srv/db/lock: Read-only file system\n"
	cases := []struct {
		name   string
		before []Event
		ev     Ended
		want   string
	}{
		{"a bad answer", nil, ended, "agent certain"},
		{"another process was killed", event("oom.kill", "", "the kernel killed process backup[77]: the machine has no memory left", 0), ended, "agent certain"},
		{"its process was killed", event("oom.kill", "", "the kernel killed process db[77]: the machine has no memory left", 0), ended, "oom.kill likely"},
		{"its process was killed long before", event("oom.kill", "", "the kernel killed process db[77]: the machine has no memory left", time.Minute), ended, "agent certain"},
		{"a disk that it does not speak of", event("disk.damaged", "/backup", "/backup is damaged", 0), ended, "agent certain"},
		{"its disk is read-only", event("disk.damaged", "/srv/db", "/srv/db is read-only", 0), readOnly, "disk.damaged likely"},
		{"no answer while another disk is damaged", event("disk.damaged", "/backup", "/backup is damaged", 0), silent, "agent possible"},
		{"a bad answer after its process was killed", oom, ended, "memory.cgroup-oom likely"},
		{"no answer on a healthy host", nil, silent, "agent possible"},
		{"no answer on a host in trouble", []Event{Alarmed{alarm("io.stall", "n1", "/", start)}}, silent, "io.stall likely"},
		{"a stopped process", nil, hang, "process.hung certain"},
		{"confirmed on an overloaded host", nil, starved, "memory.exhaustion likely"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			s := newScript(t, "n1", true)
			s.step(c.before...)
			s.step(c.ev)
			if in := s.only(api.IncidentResource); in.Cause.Name+" "+in.Cause.Confidence != c.want || len(in.Advice) == 0 {
				t.Errorf("cause %+v, advice %q, want %s", in.Cause, in.Advice, c.want)
			}
		})
	}
}

func TestFence_FailedOneBlocksTheRecordUntilItWorks(t *testing.T) {
	s := newScript(t, "n2", true)
	s.step(loss()[:2]...)
	s.step(FenceEnded{Target: "n1", Action: "off", Reason: "no device", Attempt: 1, Next: time.Second}, Idle{})
	if in := s.only(api.IncidentLoss); in.State != api.IncidentBlocked || !strings.Contains(in.Advice[0], "hcs stonith confirm n1") {
		t.Errorf("state %s after a failed fence, advice %q", in.State, in.Advice)
	}
	s.step(FenceAsked{Target: "n1", Action: "off"}, FenceEnded{Target: "n1", Action: "off", OK: true, By: "n2"}, Idle{})
	if in := s.only(api.IncidentLoss); in.State != api.IncidentRecovered || len(in.Actions) != 2 {
		t.Errorf("state %s, %d actions", in.State, len(in.Actions))
	}
}

func TestFence_FailedOneEndsWithTheRejoinOfItsTarget(t *testing.T) {
	s := newScript(t, "n2", true)
	s.step(loss()[:2]...)
	s.step(FenceEnded{Target: "n1", Action: "off", Reason: "no device", Attempt: 1}, Idle{IsFencingDone: true})
	if in := s.only(api.IncidentLoss); in.State != api.IncidentRecovered {
		t.Errorf("state %s although no fence is retried", in.State)
	}
}

func TestOutcome_WhatDoesNotStopIsNotRecovered(t *testing.T) {
	stop := Ended{Key: "k", Op: "db_stop_0", Task: "stop", Resource: "db", Node: "n1", Text: "error"}
	s := newScript(t, "n2", true)
	s.step(stop, Idle{})
	if in := s.only(api.IncidentResource); in.State != api.IncidentFailed || !strings.Contains(in.Result, "db could not be stopped on n1") {
		t.Errorf("%s: %s", in.State, in.Result)
	}
	s = newScript(t, "n2", true)
	s.step(stop, FenceAsked{Target: "n1", Action: "off"}, FenceEnded{Target: "n1", Action: "off", OK: true, By: "n2"}, Idle{})
	if in := s.only(api.IncidentResource); in.State == api.IncidentFailed {
		t.Errorf("%s after its node was fenced: %s", in.State, in.Result)
	}
}

func TestLoss_NamesTheFailureThatRequiredTheFence(t *testing.T) {
	s := newScript(t, "n2", true)
	s.step(Ended{Key: "m", Op: "db_monitor_5000", Task: "monitor", Resource: "db", Node: "n1", Text: "not running"},
		Ended{Key: "s", Op: "db_stop_0", Task: "stop", Resource: "db", Node: "n1", Text: "error (the disk hangs)"},
		FenceAsked{Target: "n1", Action: "off"}, FenceEnded{Target: "n1", Action: "off", OK: true, By: "n2"},
		Lost{Node: "n1", Reason: "it has been fenced", Fenced: true}, Idle{})
	want := "n1 was fenced: stop of db failed on n1: error (the disk hangs); " +
		"before that, monitor of db failed on n1: not running"
	if got := s.only(api.IncidentLoss).Cause.Text; got != want {
		t.Errorf("the cause is %q, want %q", got, want)
	}
}

func TestLoss_OfANodeThatWasFencedForAStopIsNoRiddle(t *testing.T) {
	fence := FenceEnded{Target: "n1", Action: "off", OK: true, By: "n2"}
	gone := Lost{Node: "n1", Reason: "it has been fenced", Fenced: true}
	for _, order := range [][]Event{{FenceAsked{Target: "n1", Action: "off"}, fence, gone}, {gone, fence}} {
		s := newScript(t, "n2", true)
		s.step(Ended{Key: "k", Op: "db_stop_0", Task: "stop", Resource: "db", Node: "n1", Text: "error"})
		s.step(order...)
		s.step(Idle{})
		if in := s.only(api.IncidentLoss); in.Cause.Name != "resource-failure" || !strings.Contains(in.Cause.Text, "stop of db failed on n1") {
			t.Errorf("cause %+v", in.Cause)
		}
		if in := s.only(api.IncidentResource); in.State != api.IncidentRecovered {
			t.Errorf("the failed stop is %s after its node was fenced", in.State)
		}
	}
}

func TestThrottle_OneRecordWhileItLasts(t *testing.T) {
	s := newScript(t, "n1", false)
	s.step(Throttled{Mode: "medium"}, Throttled{Mode: "high", Inputs: []api.ThrottleInput{{Name: "load", Value: 169.1, Thresholds: []float64{1.92, 2.56, 3.2}, Mode: "high"}}}, Throttled{Mode: "negligible"})
	in := s.only(api.IncidentThrottle)
	if in.Headline != "throttle mode of n1: high (was medium), because load is 169.1" || in.Evidence[1].Facts[0].Limit != "low 1.92, medium 2.56, high 3.2" {
		t.Errorf("%q, facts %+v", in.Headline, in.Evidence[1].Facts)
	}
	if in.State != api.IncidentOver || in.Severity != api.Warning || len(in.Evidence) != 3 || !strings.Contains(in.Cause.Text, "the host was overloaded") {
		t.Errorf("%+v", in)
	}
}

func TestAlarm_AnInformationIsNoIncidentUntilItIsMore(t *testing.T) {
	s := newScript(t, "n1", false)
	a := alarm("disk.nearly-full", "n1", "/data", start)
	a.Severity = api.Info
	s.step(Alarmed{a}, Alarmed{alarm("swap.off", "n2", "", start)})
	if len(s.order) != 0 {
		t.Fatalf("%+v", s.records)
	}
	a.Severity = api.Critical
	s.step(Alarmed{a})
	if in := s.only(api.IncidentAlarm); in.Severity != api.Critical || in.Started != start.UnixMilli() {
		t.Errorf("%+v", in)
	}
}

func TestAlarm_AnInformationOfALostNodeIsEvidence(t *testing.T) {
	s := newScript(t, "n2", true)
	a := alarm("swap.off", "n1", "", start)
	a.Severity = api.Info
	s.step(Alarmed{a})
	s.step(loss()...)
	in := s.only(api.IncidentLoss)
	if !slices.ContainsFunc(in.Evidence, func(e api.IncidentEvidence) bool { return e.Alarm != nil && e.Alarm.Name == "swap.off" }) {
		t.Errorf("%+v", in.Evidence)
	}
}

func TestMonitor_LateAnswersOfAResourceAreOneRecordThatEndsByItself(t *testing.T) {
	s := newScript(t, "n1", false)
	s.step(Alarmed{alarm("cpu.overload", "n1", "", start)})
	s.step(MonitorHeld{Resource: "a", Text: "no answer, 1 of 4"}, MonitorHeld{Resource: "a", Text: "no answer, 2 of 4"}, MonitorHeld{Resource: "a", Text: "answered", Over: true})
	s.now = s.m.Deadline()
	s.step(Wake{})
	in := s.only(api.IncidentMonitor)
	if in.State != api.IncidentOver || len(in.Resources) != 1 || in.Cause.Name != "cpu.overload" || !strings.Contains(in.Cause.Text, "late because the host was overloaded") {
		t.Errorf("%+v", in)
	}
}

func TestBounds_ARecordDoesNotGrowWithoutEnd(t *testing.T) {
	s := newScript(t, "n2", true)
	s.step(loss()[0])
	for i := range 2000 {
		s.step(Began{Key: fmt.Sprint(i), Task: "start", Resource: fmt.Sprint("r", i), Node: "n2", Changes: true}, Planned{Transition: i, Changes: []Change{{Verb: "Start", Resource: "x", To: "n2"}}})
		s.step(Heard{Node: "n1"})
	}
	raw, err := json.Marshal(s.only(api.IncidentLoss))
	if err != nil || len(raw) > 200_000 {
		t.Errorf("%d bytes, %v", len(raw), err)
	}
}
