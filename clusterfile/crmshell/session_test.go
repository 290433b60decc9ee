package crmshell

import (
	"strings"
	"testing"
)

func TestParse_FollowsASession(t *testing.T) {
	const typed = "crm(live)configure# node 1: a\ncrm(live)configure# primitive x Dummy\ncrm(live)configure# primitive y Dummy\ncrm(live)configure# group g x\n"
	for name, c := range map[string]struct{ text, want string }{
		"what is shown counts": {typed + "crm(live)configure# show\nnode 1: a\nprimitive x Dummy \\\n\tparams fake=2\nprimitive y Dummy\ngroup g x\n",
			`<primitive id="y" class="ocf" provider="heartbeat" type="Dummy"/><group id="g"><primitive id="x" class="ocf" provider="heartbeat" type="Dummy"><instance_attributes id="x-instance_attributes"><nvpair id="x-instance_attributes-fake" name="fake" value="2"/></instance_attributes></primitive></group>`},
		"modgroup add":        {typed + "crm(live)configure# modgroup g add y\n", `<group id="g"><primitive id="x" class="ocf" provider="heartbeat" type="Dummy"/><primitive id="y" class="ocf" provider="heartbeat" type="Dummy"/></group>`},
		"modgroup add before": {typed + "modgroup g add y before x\n", `<group id="g"><primitive id="y" class="ocf" provider="heartbeat" type="Dummy"/><primitive id="x" class="ocf" provider="heartbeat" type="Dummy"/></group>`},
		"modgroup remove":     {typed + "modgroup g add y after x\nmodgroup g remove x\n", `<primitive id="x" class="ocf" provider="heartbeat" type="Dummy"/><group id="g"><primitive id="y" class="ocf" provider="heartbeat" type="Dummy"/></group>`},
		"delete":              {typed + "delete g y\n", `<primitive id="x" class="ocf" provider="heartbeat" type="Dummy"/>`},
		"monitor":             {"node a\nprimitive x Dummy\nmonitor x:Slave 60s:30s\n", `<primitive id="x" class="ocf" provider="heartbeat" type="Dummy"><operations><op id="x-monitor-60s" name="monitor" interval="60s" timeout="30s" role="Slave"/></operations></primitive>`},
	} {
		doc, err := Parse("crm.txt", c.text)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if got := doc.Child("configuration").Child("resources").Compact(); got != "<resources>"+c.want+"</resources>" {
			t.Errorf("%s: %s", name, got)
		}
	}
	for text, want := range map[string]string{
		"node a\nprimitive x Dummy\nprimitive x Dummy\n":         "crm.txt:",
		"node a\nprimitive x Dummy\nmodgroup g add x\n":          "crm.txt:3: modgroup g: must name a group defined earlier",
		"node a\nprimitive x Dummy\nmodgroup x add y\n":          "crm.txt:3: modgroup x: must name a group defined earlier",
		"node a\nprimitive x Dummy\nmonitor y 10s\n":             "crm.txt:3: monitor y: must name a resource defined earlier",
		"node a\nprimitive x Dummy\nshow\nprimitive y Dummy z\n": "crm.txt:4: primitive y: must be",
	} {
		if _, err := Parse("crm.txt", text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// Pacemaker takes the first value of an option that is twice in a set, crmsh the last.
func TestParse_TheLastValueInAnObjectCounts(t *testing.T) {
	doc, err := Parse("crm.txt", "node a\nproperty stonith-enabled=true stonith-timeout=60s stonith-enabled=false\nrsc_defaults resource-stickiness=1 resource-stickiness=2\n")
	if err != nil {
		t.Fatal(err)
	}
	text := doc.Child("configuration").Compact()
	for _, want := range []string{`name="stonith-enabled" value="false"/><nvpair id="cib-bootstrap-options-stonith-timeout"`, `name="resource-stickiness" value="2"/></meta`} {
		if !strings.Contains(text, want) {
			t.Errorf("%s is not in %s", want, text)
		}
	}
	if strings.Contains(text, `value="true"`) || strings.Contains(text, `value="1"`) {
		t.Errorf("the first value is still there: %s", text)
	}
}
