package checkup_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/hcs/checkup"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/tests/sketch"
)

func TestTickets_BoothsAreNeverForced(t *testing.T) {
	const (
		booth   = `<primitive id="b" class="ocf" provider="pacemaker" type="booth-site"/>`
		service = "-- resources --\n<dummy id=\"A\"/><dummy id=\"B\"/>\n-- constraints --\n" +
			`<rsc_order id="o" first="A" then="B"/><rsc_ticket id="t" rsc="A" ticket="T" loss-policy="%s"/>` + "\n"
		replicas = "-- resources --\n<clone id=\"cl\" meta=\"promotable=true\"><dummy id=\"A\"/></clone>" +
			"<dummy id=\"B\"/>\n-- constraints --\n" +
			`<rsc_colocation id="c" rsc="B" with-rsc="cl" with-rsc-role="Promoted" score="INFINITY"/>` +
			`<rsc_ticket id="t" rsc="cl" rsc-role="Promoted" ticket="T" loss-policy="demote"/>` +
			"\n-- attributes --\nn1 master-A=10\n-- history --\nn1 A start\n"
	)
	stop, running := fmt.Sprintf(service, "stop"), "-- history --\nn1 A start\nn1 B start\n"
	ticket := func(granted bool, owner, remaining int64) string {
		return fmt.Sprintf("-- tickets --\nT granted=%t owner=%d expires=%d\n", granted, owner, sketch.Now+remaining)
	}
	for name, c := range map[string]struct {
		cluster string
		health  checkup.Health
		want    string
	}{
		"granted":           {stop + running + ticket(true, 7, 600), checkup.Healthy, ""},
		"passive site":      {stop + ticket(false, 7, 600), checkup.Healthy, "booth has given ticket T to"},
		"passive replicas":  {replicas + ticket(false, 7, 600), checkup.Healthy, "so this site is passive for A"},
		"no news":           {stop + ticket(false, 7, -5), checkup.Unavailable, "booth has not reported who holds"},
		"no site has it":    {stop + ticket(false, 0, -5), checkup.Unavailable, "hcs booth ticket grant T"},
		"under an older DC": {stop + running + ticket(true, 7, -5), checkup.Degraded, "is still granted"},
		"frozen": {fmt.Sprintf(service, "freeze") + running + ticket(false, 7, 600), checkup.Degraded,
			"A is still active without ticket T"},
		"manual, never written here": {
			strings.Replace(stop, "<dummy", booth+"<dummy", 1),
			checkup.Unavailable, "hcs booth ticket grant T"},
	} {
		s, err := sketch.Read(txtar.Parse([]byte("A site.\n-- nodes --\nn1\n" + c.cluster)))
		if err != nil {
			t.Fatal(name, err)
		}
		now := time.Unix(sketch.Now, 0).UTC()
		facts := checkup.Facts{Cluster: state.Read(s.CIB, now)}
		if facts.Diagnosis, err = state.Diagnose(s.CIB, now); err != nil {
			t.Fatal(name, err)
		}
		facts.Cluster.Fencing, facts.Cluster.FenceDevices = true, true
		problems := checkup.Find(facts)
		text, health := fmt.Sprint(problems), checkup.JudgeHealth(facts, problems)
		if health != c.health || !strings.Contains(text, c.want) || strings.Contains(text, "--force") {
			t.Errorf("%s: %s %s", name, health, text)
		}
	}
}
