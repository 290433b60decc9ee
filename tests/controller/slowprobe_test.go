package controller_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

func listDummies(ids ...string) (xml string) {
	for _, id := range ids {
		xml += fmt.Sprintf(`<primitive id=%q class="ocf" provider="pacemaker" type="Dummy"/>`, id)
	}
	return xml
}

// slowProbes is a cluster in which the probes of one resource do not end until they are told to.
type slowProbes struct {
	*simulation
	changes []string // the operations since the refresh, except monitors
}

// refreshSlowly deletes the history of a resource, and waits for less than the timeout of its probes.
func refreshSlowly(s *simulation, rsc string) *slowProbes {
	p := &slowProbes{simulation: s}
	s.lasts = func(o api.Order) bool {
		if o.Task != "monitor" {
			p.changes = append(p.changes, o.Task+" "+o.Rsc)
		}
		return o.Task == "monitor" && o.Interval == 0 && o.Rsc == rsc
	}
	s.step(controller.Cleanup{Request: api.CleanupRequest{Resource: rsc, Refresh: true}})
	s.pass(10 * time.Second)
	return p
}

func (p *slowProbes) answer() {
	if len(p.running) == 0 {
		p.t.Fatal("nothing is being probed")
	}
	for len(p.running) > 0 {
		op := p.running[0]
		p.running = p.running[1:]
		p.finish(op)
		p.pass(2 * time.Second)
	}
}

func (p *slowProbes) expect(changes string) {
	p.t.Helper()
	if got := strings.Join(p.changes, ", "); got != changes {
		p.t.Errorf("got the operations %q, want %q", got, changes)
	}
}

// db stays on n3 only by its stickiness, so a plan that takes it for stopped places it elsewhere.
func simulateSticky(t *testing.T, others, constraints string) *simulation {
	resources := `<resources><primitive id="db" class="ocf" provider="pacemaker" type="Dummy">` +
		`<meta_attributes id="m"><nvpair id="s" name="resource-stickiness" value="100"/></meta_attributes>` +
		`</primitive>` + others + `</resources><constraints>` + constraints
	s := simulate(t, resources+`<rsc_location id="l" rsc="db" node="n3" score="50"/></constraints>`)
	s.pass(5 * time.Second)
	s.configure(resources + `</constraints>`)
	s.pass(5 * time.Second)
	return s
}

const appWithDB = `<rsc_colocation id="c" rsc="app" with-rsc="db" score="INFINITY"/>`

func TestSlowProbe_StopsNothing(t *testing.T) {
	for name, constraints := range map[string]string{
		"colocated":    appWithDB,
		"ordered":      `<rsc_order id="o" first="db" then="app"/>`,
		"chain":        appWithDB + `<rsc_order id="o" first="app" then="web"/>`,
		"load balance": "",
		"no discovery": `<rsc_location id="d" rsc="db" node="n3" score="0" resource-discovery="never"/>`,
	} {
		t.Run(name, func(t *testing.T) {
			s := simulateSticky(t, listDummies("app", "web"), constraints)
			before := maps.Clone(s.active)
			p := refreshSlowly(s, "db")
			if !slices.ContainsFunc(p.running, func(op submitted) bool { return op.node == "n3" }) {
				t.Error("db is not probed where it was running")
			}
			p.answer()
			if p.expect(""); len(before) != 3 || !maps.Equal(s.active, before) {
				t.Errorf("%v run, before %v", s.active, before)
			}
		})
	}
}

func TestSlowProbe_DelaysOnlyWhatDependsOnIt(t *testing.T) {
	p := refreshSlowly(simulateSticky(t, listDummies("app", "web"), appWithDB), "db")
	for _, rsc := range []string{"web", "app"} {
		node := p.where(rsc)[0]
		if err := p.workers[node].Fail(rsc, p.now.Unix()); err != nil {
			t.Fatal(err)
		}
		p.report(node)
		p.pass(2 * time.Second)
	}
	p.expect("stop web, start web, stop app")
	p.answer()
	if on := p.where("app"); !slices.Equal(on, []string{"n3"}) {
		t.Errorf("app runs on %v", on)
	}
}

func TestSlowProbe_ResourceStopsWithoutQuorum(t *testing.T) {
	p := refreshSlowly(simulateSticky(t, listDummies("app"), appWithDB), "db")
	p.view.Quorum.Quorate = false
	p.step(controller.ViewChanged{View: p.view})
	p.pass(2 * time.Second)
	p.expect("stop app")
	p.answer()
	p.expect("stop app, stop db")
}
