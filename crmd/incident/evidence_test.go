package incident

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

var move = []Change{{Verb: "Move", Resource: "web", From: "n2", To: "n1"}}

func TestChange_IsAskedOnlyIfSomebodyAsked(t *testing.T) {
	of := func(codes ...api.EvidenceCode) (list []Trigger) {
		for _, code := range codes {
			list = append(list, Trigger{Code: code, Node: "n2", Text: "it happened"})
		}
		return list
	}
	for want, triggers := range map[string][]Trigger{
		"unknown unknown":      nil,
		"asked certain":        of(api.CauseProbe, api.CauseAsked),
		"asked likely":         of(api.CauseConnectivity, api.CauseAsked),
		"connectivity certain": of(api.CauseConnectivity),
		"node-joined certain":  of(api.CauseConnectivity, api.CauseNodeJoined, api.CauseProbe),
		"timer possible":       of(api.CauseTimer),
	} {
		s := newScript(t, "n1", true)
		s.step(Planned{Transition: 1, Reason: "Recheck timer expired", Changes: move, Triggers: triggers})
		if c := s.only(api.IncidentChange).Cause; c.Name+" "+c.Confidence != want {
			t.Errorf("%v: cause %+v, want %s", triggers, c, want)
		}
	}
}

func TestChange_ByHealthNamesTheDetectorThatSetTheAttribute(t *testing.T) {
	disk := alarm("disk.nearly-full", "n2", "/data", start)
	disk.Attribute = "#health-disk"
	for attribute, want := range map[string]string{"#health-disk": "disk.nearly-full", "#health-smart": "node-health"} {
		s := newScript(t, "n1", true)
		trigger := Trigger{Code: api.CauseHealth, Node: "n2", Text: "the health attribute " + attribute + " of n2"}
		s.step(Alarmed{alarm("cpu.overload", "n2", "", start)}, Alarmed{disk},
			Planned{Transition: 1, Changes: move, Triggers: []Trigger{trigger}})
		if c := s.only(api.IncidentChange).Cause; c.Name != want {
			t.Errorf("%s: cause %+v, want %s", attribute, c, want)
		}
	}
}

func TestLoss_StaysOpenUntilItsResourcesMayBeRecovered(t *testing.T) {
	s, held := newScript(t, "n1", true), Unrecovered{Node: "n2", Why: "maintenance mode"}
	s.step(Lost{Node: "n2", Resources: []string{"web"}}, held, Idle{}, held, Idle{})
	if in := s.only(api.IncidentLoss); in.State != api.IncidentOpen || in.Result != held.Why {
		t.Errorf("it is %s: %s", in.State, in.Result)
	}
	s.step(Began{Key: "k", Task: "start", Resource: "web", Node: "n1", Changes: true},
		Ended{Key: "k", OK: true}, Idle{})
	in := s.only(api.IncidentLoss)
	if in.State != api.IncidentRecovered || !strings.Contains(in.Result, "web runs on n1") {
		t.Errorf("after the maintenance it is %s: %s", in.State, in.Result)
	}
}

func TestMultiplyActive_IsACriticalIncidentOfItsOwn(t *testing.T) {
	found := MultiplyActive{Resource: "db", Nodes: []string{"n1", "n3"}, Probed: []string{"n3"}}
	stop := []Event{Began{Key: "k", Task: "stop", Resource: "db", Node: "n3", Changes: true}, Ended{Key: "k", OK: true}}
	for want, events := range map[string][]Event{api.IncidentRecovered: stop, api.IncidentFailed: nil} {
		s := newScript(t, "n1", true)
		s.step(Planned{Transition: 1, Changes: move, Triggers: []Trigger{{Code: api.CauseAsked, Text: "x"}}}, found,
			found)
		s.step(append(events, Idle{})...)
		in := s.only(api.IncidentMultiple)
		if in.Severity != api.Critical || in.State != want || !strings.Contains(in.Cause.Text, "n1 and n3") {
			t.Errorf("%s, %s, %+v; want %s", in.Severity, in.State, in.Cause, want)
		}
	}
}

func TestLoss_RestsOnWhatWasObserved(t *testing.T) {
	hourOld := func(name, node, subject, summary string, cleared time.Duration) []Event {
		a := alarm(name, node, subject, start.Add(-time.Hour))
		a.Summary = summary
		raised := Alarmed{a}
		if cleared == 0 {
			return []Event{raised}
		}
		a.Cleared = start.Add(-cleared).UnixMilli()
		return []Event{raised, Alarmed{a}}
	}
	stillDown := alarm("heartbeat.network", "n2", "link 1 to n1", start.Add(-time.Hour))
	stillDown.Summary, stillDown.Updated = "link 1 to n1 is down", start.UnixMilli()
	for _, c := range []struct {
		name          string
		before, after []Event
		code          api.EvidenceCode
		want          string
	}{
		{name: "only its crmd is unreachable", code: api.LossCRMUnreachable, want: "crmd-unreachable certain"},
		{name: "only its corosyncd is gone", code: api.LossDaemonDown, want: "corosyncd-down likely"},
		{name: "it was killed for lack of memory", before: []Event{Alarmed{alarm("oom.kill", "n1", "", start)}},
			code: api.LossDaemonDown, want: "oom.kill likely"},
		{name: "its fence device reads off", code: api.LossReportedDown, want: "node-down likely"},
		{name: "it reads off after a stall", before: []Event{Alarmed{alarm("heartbeat.stall", "n1", "", start)}},
			code: api.LossReportedDown, want: "node-down likely"},
		{name: "it reads off after an OOM kill", before: []Event{Alarmed{alarm("oom.kill", "n1", "", start)}},
			code: api.LossReportedDown, want: "oom.kill likely"},
		{name: "it is still heard here", code: api.LossOneWay, want: "heartbeat.network likely"},
		{name: "it is back after a boot", after: []Event{Joined{Node: "n1"}}, want: "node-down possible"},
		{name: "an alarm that was over", before: hourOld("memory.exhaustion", "n1", "", "x", time.Minute),
			want: "unknown unknown"},
		{name: "an old OOM kill", before: hourOld("oom.kill", "n1", "", "x", 0), want: "unknown unknown"},
		{name: "its alarm about a third node", before: []Event{Alarmed{alarm("heartbeat.stall", "n1", "n3", start)}},
			want: "unknown unknown"},
		{name: "it is fenced before it answers", before: []Event{Alarmed{alarm("heartbeat.stall", "n2", "n1", start)}},
			after: []Event{Heard{Node: "n1"}}, want: "heartbeat.stall likely"},
		{name: "an earlier stall", want: "unknown unknown",
			before: []Event{Alarmed{alarm("heartbeat.stall", "n2", "n1", start.Add(-10*time.Second))}}},
		{name: "a spare link that has long been down", before: []Event{Alarmed{stillDown}}, want: "unknown unknown"},
	} {
		s := newScript(t, "n2", true)
		s.step(c.before...)
		s.step(Lost{Node: "n1", Reason: "x", Code: c.code, Digests: []api.Digest{{Node: "n1", At: 1, Total: 1}}})
		s.step(c.after...)
		if got := s.only(api.IncidentLoss).Cause; got.Name+" "+got.Confidence != c.want {
			t.Errorf("%s: cause %+v, want %s", c.name, got, c.want)
		}
	}
}

func TestFence_IsAskedOnlyIfSomebodyAsked(t *testing.T) {
	for want, ev := range map[string]Event{
		"unfencing":      FenceAsked{Target: "n1", Action: "on", Code: api.CauseUnfencing},
		"fence-required": FenceAsked{Target: "n1", Action: "off", Code: api.CauseFenceRequired},
		"unknown":        FenceEnded{Target: "n1", Action: "off", OK: true, Asker: "pacemaker-controld.3"},
	} {
		s := newScript(t, "n2", true)
		if s.step(ev); s.only(api.IncidentFence).Cause.Name != want {
			t.Errorf("cause %+v, want %s", s.only(api.IncidentFence).Cause, want)
		}
	}
}

func TestOutcome_AFailoverThatWorkedIsRecovered(t *testing.T) {
	s := newScript(t, "n2", true)
	s.step(Lost{Node: "n1", Reason: "silent", Resources: []string{"ping"}},
		Planned{Transition: 1, Changes: []Change{{Verb: "Stop", Resource: "ping", From: "n1", Dispensable: true}}},
		FenceAsked{Target: "n1", Action: "off"}, FenceEnded{Target: "n1", Action: "off", Reason: "no device"},
		FenceEnded{Target: "n1", Action: "off", OK: true, Asker: "hcs.7"}, Idle{})
	if in := s.only(api.IncidentLoss); in.State != api.IncidentRecovered {
		t.Errorf("%s: %s", in.State, in.Result)
	}
}

func TestLoss_APowerLossOutranksAnEarlierProbe(t *testing.T) {
	for code, want := range map[api.EvidenceCode]string{"": "heartbeat.network", api.LossReportedDown: "node-down"} {
		s := newScript(t, "n2", true)
		lost := Lost{Node: "n1", Reason: "silent", Code: code}
		lost.BrokenPath.From, lost.BrokenPath.Via = "n2", "n3"
		if s.step(lost); s.only(api.IncidentLoss).Cause.Name != want {
			t.Errorf("code %q: cause %+v, want %s", code, s.only(api.IncidentLoss).Cause, want)
		}
	}
}
