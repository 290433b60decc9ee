package controller_test

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

func TestStopUnexpected_StartsWhereTheResourceWasNotActive(t *testing.T) {
	s := simulate(t, noResources)
	s.attribute("n1", "standby", "on")
	s.attribute("n2", "standby", "on")
	s.active["fs@n1"], s.active["fs@n2"] = true, true
	s.options = `<nvpair id="m" name="maintenance-mode" value="true"/>`
	configuration := `<resources>` + listDummies("fs", "app") + `</resources><constraints>
		<rsc_order id="o" first="fs" then="app"/></constraints><rsc_defaults>` +
		formatMeta("rsc", "multiple-active=stop_unexpected") + `</rsc_defaults>`
	s.configure(configuration)
	s.pass(5 * time.Second)
	s.options = ""
	s.configure(configuration)
	s.pass(5 * time.Second)
	if !slices.Equal(s.where("fs"), []string{"n3"}) || !s.active["app@n3"] {
		t.Errorf("active: %v, want fs and app on n3", s.active)
	}
}

func TestStopUnexpected_SparesAHealthyInstance(t *testing.T) {
	s := simulate(t, `<resources>`+listDummies("fs")+`</resources><constraints>
		<rsc_location id="l" rsc="fs" node="n1" score="100"/></constraints><rsc_defaults>`+
		formatMeta("rsc", "multiple-active=stop_unexpected")+`</rsc_defaults>`)
	s.pass(5 * time.Second)
	s.active["fs@n2"] = true
	p := refreshSlowly(s, "fs")
	p.answer()
	if p.expect("stop fs"); !slices.Equal(s.where("fs"), []string{"n1"}) {
		t.Errorf("fs is active on %v, want n1", s.where("fs"))
	}
}

// describeMount returns fs, which prefers n1 and needs disk. One of them may have another parameter.
func describeMount(changed string) string {
	address := map[string]int{changed: 1}
	return `<resources>` + service("disk", address["disk"]) + service("fs", address["fs"]) +
		`</resources><constraints><rsc_order id="o" first="disk" then="fs"/>
		<rsc_location id="l" rsc="fs" node="n1" score="100"/></constraints><rsc_defaults>` +
		formatMeta("rsc", "multiple-active=stop_unexpected") + `</rsc_defaults>`
}

func TestStopUnexpected_SparesNoInstanceThatHasToRestart(t *testing.T) {
	for changed, want := range map[string]string{
		"disk":  "stop fs, stop fs, stop disk, start disk, start fs",
		"fs":    "stop fs, stop fs, start fs",
		"other": "stop fs",
	} {
		t.Run(changed, func(t *testing.T) {
			s := simulate(t, describeMount(""))
			s.active["fs@n2"] = true
			p := refreshSlowly(s, "fs")
			s.thinks = true // so that one plan sees both the second instance and the change
			s.configure(describeMount(changed))
			p.answer()
			s.thinks = false
			s.decide()
			if p.expect(want); !slices.Equal(s.where("fs"), []string{"n1"}) {
				t.Errorf("fs is active on %v, want n1", s.where("fs"))
			}
		})
	}
}

func TestStopUnexpected_ReplansWhileTheSurplusInstanceStops(t *testing.T) {
	for changed, want := range map[string]int{"disk": 1, "other": 0} {
		s := simulate(t, describeMount(""))
		s.active["fs@n2"] = true
		s.lasts = func(o api.Order) bool { return o.Task == "stop" }
		s.step(controller.Cleanup{Request: api.CleanupRequest{Resource: "fs", Refresh: true}})
		if s.pass(5 * time.Second); len(s.running) != 1 || s.running[0].node != "n2" {
			t.Fatalf("in flight: %+v, want the stop on n2", s.running)
		}
		starts := 0
		s.lasts = func(o api.Order) bool {
			if o.Rsc == "fs" && o.Task == "start" {
				starts++
			}
			return false
		}
		s.configure(describeMount(changed))
		s.attribute("n1", "irrelevant", "1")
		s.pass(5 * time.Second)
		s.finish(s.running[0])
		if s.pass(5 * time.Second); starts != want {
			t.Errorf("after a change of %s, fs was restarted %d times, want %d", changed, starts, want)
		}
	}
}

func TestStopUnexpected_SparesAHealthyGroup(t *testing.T) {
	s := simulate(t, `<resources><group id="g">`+listDummies("fs", "app")+`</group></resources><constraints>
		<rsc_location id="l" rsc="g" node="n1" score="100"/></constraints><rsc_defaults>`+
		formatMeta("rsc", "multiple-active=stop_unexpected")+`</rsc_defaults>`)
	s.active["fs@n2"], s.active["app@n2"] = true, true
	s.lasts = func(o api.Order) bool { return o.Task == "start" }
	s.step(controller.Cleanup{Request: api.CleanupRequest{Refresh: true}})
	if s.pass(5 * time.Second); len(s.active) != 2 || !s.active["fs@n1"] || !s.active["app@n1"] {
		t.Errorf("active: %v, want fs and app on n1 without a restart", s.active)
	}
}
