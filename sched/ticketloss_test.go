package sched_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/tests/sketch"
)

const ticketResources = `<dummy id="A"/><dummy id="B"/><dummy id="C"/>
<dummy id="U"><meta_attributes id="m"><nvpair id="u" name="is-managed" value="false"/></meta_attributes></dummy>
<group id="g"><dummy id="g1"/><dummy id="g2"/><dummy id="g3"/></group>
<clone id="cl"><meta_attributes id="cm"><nvpair id="p" name="promotable" value="true"/></meta_attributes>
<dummy id="db"/></clone>`

func TestTicketLosses(t *testing.T) {
	ticket := func(rsc, more string) string {
		return `<rsc_ticket id="t-` + rsc + `" ticket="T" rsc="` + rsc + `" ` + more + `/>`
	}
	const dependents = `<rsc_order id="a" first="cl" first-action="promote" then="A" then-action="start"/>
<rsc_order id="b" first="cl" then="B"/>`
	for name, c := range map[string]struct{ constraints, want string }{
		"a group":  {ticket("g", ""), "stop g3 < stop g2 < stop g1"},
		"a member": {ticket("g2", "") + `<rsc_order id="o" first="g" then="A"/>`, "stop A < stop g3 < stop g2"},
		"mandatory constraints": {ticket("A", "") + `<rsc_order id="o" first="A" then="B"/>` +
			`<rsc_colocation id="c" rsc="C" with-rsc="B" score="INFINITY"/>`, "stop B, stop C < stop A"},
		"optional constraints": {ticket("A", "") + `<rsc_order id="o" first="A" then="B" kind="Optional"/>` +
			`<rsc_colocation id="c" rsc="C" with-rsc="A" score="100"/>`, "stop A"},
		"the promoted role": {ticket("cl", `rsc-role="Promoted"`) + dependents, "stop A < demote db"},
		"a whole clone":     {ticket("cl", "") + dependents, "stop A, stop B < demote db < stop db"},
		"freeze":            {ticket("A", `loss-policy="freeze"`), ""},
		"unmanaged":         {ticket("U", ""), ""},
		"a cycle": {ticket("A", "") + `<rsc_order id="o" first="A" then="B"/><rsc_order id="r" first="B" then="A"/>`,
			"stop B < stop A"},
	} {
		doc, err := sketch.Read(txtar.Parse([]byte("Tickets.\n-- nodes --\nn1\nn2\n-- resources --\n" +
			ticketResources + "\n-- constraints --\n" + c.constraints + "\n")))
		if err != nil {
			t.Fatal(err)
		}
		in := sched.Input{Doc: doc.CIB, Now: sketch.Now, Zone: time.UTC}
		if got := formatLosses(sched.TicketLosses(sched.Parse(in), in)["T"]); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func formatLosses(losses []sched.Loss) string {
	var stages []string
	for len(losses) > 0 {
		var steps []string
		for stage := losses[0].Stage; len(losses) > 0 && losses[0].Stage == stage; losses = losses[1:] {
			task := map[model.Role]string{model.Started: "stop", model.Promoted: "demote"}[losses[0].Role]
			steps = append(steps, fmt.Sprint(task, " ", model.BaseName(losses[0].Rsc.ID)))
		}
		slices.Sort(steps)
		stages = append(stages, strings.Join(slices.Compact(steps), ", "))
	}
	return strings.Join(stages, " < ")
}
