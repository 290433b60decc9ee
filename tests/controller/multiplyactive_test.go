package controller_test

import (
	"slices"
	"testing"
	"time"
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
