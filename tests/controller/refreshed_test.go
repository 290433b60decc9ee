package controller_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/history"
)

func service(name string, address int) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="pacemaker" type="Dummy"><instance_attributes id="%[1]s-p"><nvpair id="%[1]s-a" name="address" value="%d"/></instance_attributes></primitive>`, name, address)
}

// answer lets everything end that runs.
func (s *simulation) answer() {
	for s.lasts = func(api.Order) bool { return false }; len(s.running) > 0; {
		op := s.running[0]
		s.running = slices.Clone(s.running[1:])
		s.finish(op)
	}
}

// refresh has a resource forgotten and the configuration changed before the next plan, because that waits for the start of another resource.
func (s *simulation) refresh(rsc, before, then string) {
	s.lasts = func(o api.Order) bool { return o.Rsc == "slow" && o.Task == "start" }
	s.configure(before)
	s.step(controller.Cleanup{Request: api.CleanupRequest{Resource: rsc, Refresh: true}})
	s.configure(then)
	s.pass(2 * time.Second)
	s.answer()
	s.pass(10 * time.Second)
}

// databases need the file system fs, as order says.
var databases = `<clone id="dbs">` + service("db", 0) + `</clone>`

const order = `<constraints><rsc_order id="o" first="fs" then="dbs"/></constraints>`

// onFileSystem is a cluster in which they run. It notices when fs is stopped below them.
func onFileSystem(t *testing.T) *simulation {
	s := simulate(t, noResources)
	s.clones = map[string]bool{"db": true}
	s.configure("<resources>" + service("fs", 0) + databases + "</resources>" + order)
	s.refuses = func(o api.Order) lrm.RC {
		if o.Rsc == "fs" && o.Task == "stop" && len(s.where("db")) > 0 {
			t.Error("fs is stopped while db runs")
		}
		return lrm.RCOK
	}
	return s
}

// The administrator refreshes databases, and changes the file system below them before the agents were asked whether the databases run.
func TestRefresh_WhatRunsIsStoppedBeforeWhatItNeeds(t *testing.T) {
	s := onFileSystem(t)
	s.refresh("db", "<resources>"+service("fs", 0)+databases+service("slow", 0)+"</resources>"+order, "<resources>"+service("fs", 1)+databases+service("slow", 0)+"</resources>"+order)
	if len(s.where("fs")) != 1 || len(s.where("db")) != 3 {
		t.Errorf("in the end fs runs on %v and db on %v", s.where("fs"), s.where("db"))
	}
}

// The administrator refreshes a resource and deletes it at once. No agent is asked for it then.
func TestRefresh_WhatIsDeletedBeforeItWasFoundIsStopped(t *testing.T) {
	s := simulate(t, "<resources>"+service("a", 0)+"</resources>")
	s.refresh("a", "<resources>"+service("a", 0)+service("slow", 0)+"</resources>", "<resources>"+service("slow", 0)+"</resources>")
	if on := s.where("a"); len(on) > 0 {
		t.Errorf("a still runs on %v", on)
	}
}

// Or makes a unique clone of it. The agents are asked for its instances then, which have other names.
func TestRefresh_WhatGetsAnotherNameBeforeItWasFoundIsStopped(t *testing.T) {
	unique := `<clone id="c"><meta_attributes id="cm"><nvpair id="cu" name="globally-unique" value="true"/><nvpair id="cx" name="clone-max" value="%d"/></meta_attributes>` + service("a", 0) + `</clone>`
	for name, x := range map[string]struct {
		before, after string
		gone          []string
	}{
		"into a clone":    {service("a", 0), fmt.Sprintf(unique, 1), []string{"a"}},
		"out of a clone":  {fmt.Sprintf(unique, 1), service("a", 0), []string{"a:0"}},
		"fewer instances": {fmt.Sprintf(unique, 3), fmt.Sprintf(unique, 1), []string{"a:1", "a:2"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := simulate(t, "<resources>"+x.before+"</resources>")
			s.refresh("a", "<resources>"+x.before+service("slow", 0)+"</resources>", "<resources>"+x.after+service("slow", 0)+"</resources>")
			for _, rsc := range x.gone {
				if on := s.where(rsc); len(on) > 0 {
					t.Errorf("%s still runs on %v", rsc, on)
				}
			}
			if len(s.where("a"))+len(s.where("a:0")) != 1 {
				t.Errorf("a runs on %v, a:0 on %v", s.where("a"), s.where("a:0"))
			}
		})
	}
}

// The defaults of all resources can make a clone unique too.
func TestRefresh_WhatDefaultsGiveAnotherNameIsStopped(t *testing.T) {
	const defaults = `<rsc_defaults><meta_attributes id="dm"><nvpair id="du" name="globally-unique" value="true"/><nvpair id="dx" name="clone-max" value="1"/></meta_attributes></rsc_defaults>`
	s := simulate(t, "<resources>"+service("a", 0)+"</resources>")
	s.refresh("a", "<resources>"+service("a", 0)+service("slow", 0)+"</resources>", `<resources><clone id="c">`+service("a", 0)+"</clone>"+service("slow", 0)+"</resources>"+defaults)
	if len(s.where("a")) != 0 || len(s.where("a:0")) != 1 {
		t.Errorf("a runs on %v, a:0 on %v", s.where("a"), s.where("a:0"))
	}
}

// A refresh on a machine that is so busy that the next plan takes longer than probes are waited for.
func TestRefresh_ProbesAreWaitedForAlsoWhenThePlanTookLong(t *testing.T) {
	s := onFileSystem(t)
	s.thinks = true
	s.step(controller.Cleanup{Request: api.CleanupRequest{Resource: "db", Refresh: true}})
	s.configure("<resources>" + service("fs", 1) + databases + "</resources>" + order)
	for range 5 { // the first of them are outdated
		s.pass(6 * time.Second)
		s.decide()
	}
	s.thinks = false
	s.decide()
	s.pass(10 * time.Second)
	if len(s.where("fs")) != 1 || len(s.where("db")) != 3 {
		t.Errorf("in the end fs runs on %v and db on %v", s.where("fs"), s.where("db"))
	}
}

// A refresh finds the resource running. What its agent can reload is reloaded afterwards as before.
func TestRefresh_AParameterIsReloadedAfterwards(t *testing.T) {
	s := simulate(t, noResources)
	s.agent = history.Parameters{Reloads: true, Restart: []string{"state"}}
	s.configure("<resources>" + service("a", 1) + "</resources>")
	s.step(controller.Cleanup{Request: api.CleanupRequest{Resource: "a", Refresh: true}})
	s.pass(10 * time.Second)
	var calls []string
	s.lasts = func(o api.Order) bool {
		calls = append(calls, o.Task)
		return false
	}
	s.configure("<resources>" + service("a", 2) + "</resources>")
	s.pass(10 * time.Second)
	s.configure("<resources>" + service("a", 3) + "</resources>")
	s.pass(10 * time.Second)
	if want := []string{"reload-agent", "reload-agent"}; !slices.Equal(calls, want) {
		t.Errorf("two changes of a parameter that can be reloaded: %q, want %q", calls, want)
	}
}
