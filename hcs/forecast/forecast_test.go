package forecast

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/tests/sketch"
)

// hcs plan and --wait have crmd's corrections of the scheduler.
func TestSchedule_SaysWhatCRMDDoes(t *testing.T) {
	const params = `<instance_attributes id="p"><nvpair id="p1" name="ip" value="10.0.0.9"/></instance_attributes>`
	for _, c := range []struct{ name, sketch, old, new, want string }{
		{"renamed on a node in maintenance", "-- nodes --\nn1 maintenance=true\nn2\n-- resources --\n" +
			`<dummy id="old">` + params + "</dummy>\n-- history --\nn1 old start\n",
			`<primitive id="old"`, `<primitive id="new"`, "Start new blocked=true"},
		{"another agent", "-- nodes --\nn1 standby=on\nn2\n-- resources --\n" +
			`<dummy id="vm" meta="allow-migrate=true"/>` + "\n-- history --\nn1 vm start\n",
			`type="Dummy"`, `type="Other"`, "Move vm blocked=false"},
		{"no device for a lost node",
			"-- nodes --\nn1 lost\nn2\nn3\n-- options --\nstonith-enabled=true\n-- resources --\n" +
				`<dummy id="web"/><fence id="power">` + params + "</fence>\n-- history --\nn1 web start\n",
			`name="ip" value="10.0.0.9"`, `name="pcmk_host_list" value="n2 n3"`, "Move web blocked=true"},
	} {
		s, err := sketch.Read(txtar.Parse([]byte(c.sketch)))
		if err != nil {
			t.Fatal(err)
		}
		doc, err := cibxml.Parse(strings.Replace(s.CIB.Compact(), c.old, c.new, 1))
		if err != nil {
			t.Fatal(err)
		}
		now := time.Unix(sketch.Now, 0)
		f, err := Schedule(doc, now)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, e := range f.Effects {
			got += fmt.Sprintf("%s %s blocked=%v\n", e.Verb, e.Resource, e.Blocked)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: want %q in\n%s", c.name, c.want, got)
		}
		d, _ := state.Diagnose(doc, now)
		if x := d.Of("new"); x != nil && (x.Cause != account.Waiting || len(state.Everything().Left(d)) > 0) {
			t.Errorf("%s: --wait would wait for %+v", c.name, x)
		}
	}
}
