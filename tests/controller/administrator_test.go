package controller_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// The agent of d1 changes: the old one stops it, the new one is asked on every node, and starts it then.
func TestChangedAgent_OldStopsAndTheNewIsAskedFirst(t *testing.T) {
	s := simulate(t, dummy+`<constraints/>`)
	node := s.where("d1")[0]
	var calls []string
	s.lasts = func(o api.Order) bool {
		calls = append(calls, o.Task+" "+o.Type)
		return false
	}
	s.configure(strings.Replace(dummy, `type="Dummy"`, `type="Stateful"`, 1) + `<constraints/>`)
	s.pass(time.Minute)
	want := []string{"stop Dummy", "monitor Stateful", "monitor Stateful", "monitor Stateful", "start Stateful", "monitor Stateful"}
	if !slices.Equal(calls, want) {
		t.Errorf("called %q, want %q", calls, want)
	}
	if on := s.where("d1"); len(on) != 1 {
		t.Errorf("d1 ran on %s, now on %v", node, on)
	}
}

// The agent of a resource changes while the cluster leaves that resource alone, or one that needs it. The old agent still has it.
func TestChangedAgent_IsNotAskedAgainAndAgainWhileNothingCanBeStopped(t *testing.T) {
	alone := func(name, agent string, managed bool) string {
		meta := fmt.Sprintf(`<meta_attributes id="%s-m"><nvpair id="%[1]s-u" name="is-managed" value="%v"/></meta_attributes></primitive>`, name, managed)
		return strings.NewReplacer(`"Dummy"`, `"`+agent+`"`, "</primitive>", meta).Replace(service(name, 1))
	}
	for name, x := range map[string]struct {
		left   string // alone
		around string
		runs   int
	}{"itself": {"a", "%s", 1}, "what needs it": {"b", "%s", 1}, "itself, cloned": {"a", `<clone id="c">%s</clone>`, 3}, "what needs it, cloned": {"b", `<clone id="c">%s</clone>`, 3}} {
		t.Run(name, func(t *testing.T) {
			group := func(agent, left string) string {
				return "<resources>" + fmt.Sprintf(x.around, `<group id="g">`+alone("a", agent, left != "a")+alone("b", "Dummy", left != "b")+`</group>`) + "</resources>"
			}
			s := simulate(t, noResources)
			s.clones = map[string]bool{"a": true, "b": true}
			has := make(map[string]string) // agents, by resource
			s.refuses = func(o api.Order) lrm.RC {
				switch {
				case o.Task == "start":
					has[o.Rsc] = o.Type
				case o.Task == "monitor" && has[o.Rsc] != o.Type:
					return lrm.RCNotRunning
				}
				return lrm.RCOK
			}
			s.configure(group("Dummy", ""))
			s.pass(time.Minute)
			s.configure(group("Dummy", x.left))
			asked := 0
			s.lasts = func(api.Order) bool {
				asked++
				return true
			}
			s.configure(group("Stateful", x.left))
			for range 50 {
				for _, op := range s.running {
					s.running = s.running[1:]
					s.finish(op)
				}
				s.pass(2 * time.Second)
			}
			if asked > 10 {
				t.Errorf("agents were called %d times", asked)
			}
			s.answer()
			s.configure(group("Stateful", ""))
			s.pass(time.Minute)
			if len(s.where("a")) != x.runs || len(s.where("b")) != x.runs || has["a"] != "Stateful" {
				t.Errorf("in the end a runs on %v with %s, b on %v", s.where("a"), has["a"], s.where("b"))
			}
		})
	}
}

// A resource is wrong on every node, whatever is asked of its agent. Then its parameter is mended.
func TestNeverRan_StartsWhenItIsMended(t *testing.T) {
	s := simulate(t, noResources)
	s.options = `<nvpair id="f" name="stonith-enabled" value="true"/>`
	asked := 0
	s.refuses = func(o api.Order) lrm.RC {
		if o.Class == "stonith" {
			return lrm.RCOK
		}
		asked++
		if o.Params["state"] == "" {
			return lrm.RCNotConfigured
		}
		return lrm.RCOK
	}
	dummy := strings.Replace(dummy, "<resources>", `<resources><primitive id="fence" class="stonith" type="fence_lab"/>`, 1)
	s.configure(dummy + `<constraints/>`)
	s.pass(time.Minute)
	if before := asked; before != 6 { // a probe and a stop on every node
		t.Errorf("asked %d times", before)
	}
	s.configure(strings.Replace(dummy, "<operations>", `<instance_attributes id="i"><nvpair id="i-s" name="state" value="/run/x"/></instance_attributes><operations>`, 1) + `<constraints/>`)
	s.pass(time.Minute)
	if on := s.where("d1"); len(on) != 1 {
		t.Errorf("d1 runs on %v", on)
	}
}
