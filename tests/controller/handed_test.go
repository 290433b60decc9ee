package controller_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

// A resource gets another name while it runs, or becomes an instance of a unique clone. Its agent finds nothing under the new name, because the
// name is all that it goes by, or because it is being stopped. Meanwhile something else changes, which makes another plan.
func TestHandedOver_RenamedResourceIsNotStartedBeforeItIsStoppedUnderItsOldName(t *testing.T) {
	unique := `<clone id="c"><meta_attributes id="cm"><nvpair id="cu" name="globally-unique" value="true"/><nvpair id="cx" name="clone-max" value="1"/></meta_attributes>%s</clone>`
	for name, x := range map[string]struct{ before, old, after, new string }{
		"renamed":        {service("old", 1), "old", service("new", 1), "new"},
		"into a clone":   {service("db", 1), "db", fmt.Sprintf(unique, service("db", 1)), "db:0"},
		"out of a clone": {fmt.Sprintf(unique, service("db", 1)), "db:0", service("db", 1), "db"},
		"into a group":   {service("db", 1), "db", `<group id="g">` + service("new", 1) + `</group>`, "new"},
	} {
		t.Run(name, func(t *testing.T) {
			s := simulate(t, "<resources>"+x.before+"</resources>")
			s.pass(10 * time.Second)
			if len(s.where(x.old)) != 1 {
				t.Fatalf("%s runs on %v", x.old, s.where(x.old))
			}
			s.lasts = func(o api.Order) bool { return o.Rsc == x.old && o.Task == "stop" }
			s.configure("<resources>" + x.after + "</resources>")
			s.pass(5 * time.Second)
			s.configure("<resources>" + x.after + service("other", 2) + "</resources>")
			s.pass(5 * time.Second)
			if on := s.where(x.new); len(on) > 0 {
				t.Errorf("%s runs on %v while %s is being stopped on %v", x.new, on, x.old, s.where(x.old))
			}
			s.answer()
			s.pass(10 * time.Second)
			if on := s.where(x.new); len(on) != 1 || len(s.where(x.old)) != 0 || len(s.where("other")) != 1 {
				t.Errorf("in the end %s runs on %v, %s on %v, other on %v", x.new, on, x.old, s.where(x.old), s.where("other"))
			}
		})
	}
}

// Two file systems exchange their disks, which must never be mounted twice.
func TestHandedOver_ResourcesThatExchangeWhatTheyHaveWaitForEachOther(t *testing.T) {
	apart := `<constraints><rsc_colocation id="x" rsc="a" with-rsc="b" score="-INFINITY"/></constraints>`
	s := simulate(t, "<resources>"+service("a", 1)+service("b", 2)+"</resources>"+apart)
	s.pass(10 * time.Second)
	s.lasts = func(o api.Order) bool { return o.Rsc == "b" && o.Task == "stop" }
	s.configure("<resources>" + service("a", 2) + service("b", 1) + "</resources>" + apart)
	s.pass(5 * time.Second)
	s.configure("<resources>" + service("a", 2) + service("b", 1) + service("other", 3) + "</resources>" + apart)
	s.pass(5 * time.Second)
	if on := s.where("a"); len(on) > 0 {
		t.Errorf("a runs on %v with what b still has on %v", on, s.where("b"))
	}
	s.answer()
	s.pass(10 * time.Second)
	if len(s.where("a")) != 1 || len(s.where("b")) != 1 || len(s.where("other")) != 1 {
		t.Errorf("in the end a runs on %v, b on %v, other on %v", s.where("a"), s.where("b"), s.where("other"))
	}
}

// A renamed resource cannot be stopped under its old name, and there is no fencing.
func TestHandedOver_RenamedResourceDoesNotRunTwiceWhenItsStopHasFailed(t *testing.T) {
	group := `<group id="g">` + service("first", 3) + `%s</group>`
	for name, x := range map[string]struct{ before, after string }{
		"alone":      {service("old", 1), service("new", 1)},
		"in a group": {fmt.Sprintf(group, service("old", 1)), fmt.Sprintf(group, service("new", 1))},
	} {
		t.Run(name, func(t *testing.T) {
			s := simulate(t, "<resources>"+x.before+"</resources>")
			s.pass(10 * time.Second)
			s.refuses = func(o api.Order) lrm.RC {
				if o.Rsc == "old" && o.Task == "stop" {
					return lrm.RCError
				}
				return lrm.RCOK
			}
			s.configure("<resources>" + x.after + "</resources>")
			s.pass(time.Minute)
			if on := s.where("new"); len(on) > 0 {
				t.Errorf("new runs on %v, and old still on %v", on, s.where("old"))
			}
			if name == "in a group" && len(s.where("first")) != 1 {
				t.Errorf("the first of the group runs on %v", s.where("first"))
			}
			s.refuses = nil
			s.step(controller.Cleanup{Request: api.CleanupRequest{Resource: "old"}})
			s.pass(time.Minute)
			if len(s.where("new")) != 1 || len(s.where("old")) != 0 {
				t.Errorf("after a cleanup new runs on %v, old on %v", s.where("new"), s.where("old"))
			}
		})
	}
}

// A container is renamed while the cluster leaves its node alone. Its agent goes by the name.
func TestHandedOver_RenamedResourceDoesNotRunTwiceDuringMaintenance(t *testing.T) {
	s := simulate(t, "<resources>"+service("old", 1)+"</resources>")
	s.pass(10 * time.Second)
	node := s.where("old")[0]
	s.attribute(node, "maintenance", "true")
	s.configure("<resources>" + service("new", 1) + "</resources>")
	s.pass(time.Minute)
	if on := s.where("new"); len(on) > 0 || len(s.where("old")) != 1 {
		t.Errorf("during the maintenance new runs on %v, old on %v", on, s.where("old"))
	}
	s.attribute(node, "maintenance", "false")
	s.pass(time.Minute)
	if len(s.where("new")) != 1 || len(s.where("old")) != 0 {
		t.Errorf("after it new runs on %v, old on %v", s.where("new"), s.where("old"))
	}
}

// Two web servers of the same configuration run side by side. One of them was removed and cannot be stopped, the other one has to move, and
// its move is interrupted.
func TestHandedOver_AFailedStopKeepsNoOtherResourceDown(t *testing.T) {
	for name, web := range map[string]func(string) string{
		"without parameters": func(name string) string {
			return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="pacemaker" type="Dummy"/>`, name)
		},
		"with the same parameters": func(name string) string { return service(name, 1) },
	} {
		t.Run(name, func(t *testing.T) {
			s := simulate(t, "<resources>"+web("a")+web("b")+"</resources>")
			s.pass(10 * time.Second)
			s.refuses = func(o api.Order) lrm.RC {
				if o.Rsc == "a" && o.Task == "stop" {
					return lrm.RCError
				}
				return lrm.RCOK
			}
			s.configure("<resources>" + web("b") + "</resources>")
			s.pass(10 * time.Second)
			node := s.where("b")[0]
			away := `<constraints><rsc_location id="l" rsc="b" node="` + node + `" score="-INFINITY"/></constraints>`
			s.lasts = func(o api.Order) bool { return o.Rsc == "b" && o.Task == "stop" }
			s.configure("<resources>" + web("b") + "</resources>" + away)
			s.pass(time.Second)
			s.configure("<resources>" + web("b") + service("other", 2) + "</resources>" + away)
			s.answer()
			s.pass(10 * time.Second)
			if on := s.where("b"); len(on) != 1 || on[0] == node {
				t.Errorf("b runs on %v, and had to leave %s", on, node)
			}
		})
	}
}
