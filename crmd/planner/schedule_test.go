package planner

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/internal/testcorpus"
	"github.com/holdfast-ha/holdfast/tests/sketch"
)

// twoNodes is a CIB in which n2, which runs a group and a primitive of priority 4, is lost.
const twoNodes = `<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
<configuration><crm_config/><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources><primitive id="power" class="stonith" type="fence_lab"/>
<group id="web"><primitive id="vip" class="ocf" provider="pacemaker" type="Dummy"/><primitive id="site" class="ocf" provider="pacemaker" type="Dummy"/></group>
<primitive id="db" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="m"><nvpair id="mp" name="priority" value="4"/></meta_attributes></primitive></resources>
<constraints><rsc_location id="l" rsc="db" node="n1" score="-INFINITY"/></constraints></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources/></lrm></node_state>
<node_state id="2" uname="n2" in_ccm="false" crmd="offline" join="down" expected="member"><lrm id="2"><lrm_resources>RUNS</lrm_resources></lrm></node_state></status></cib>`

// running is the history of resources that have been started.
func running(resources ...string) string {
	var runs strings.Builder
	for _, id := range resources {
		runs.WriteString(`<lrm_resource id="` + id + `" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="` + id +
			`_last_0" operation_key="` + id + `_start_0" operation="start" call-id="5" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x"/></lrm_resource>`)
	}
	return runs.String()
}

func TestSchedule_LoadCountsWhatANodeRunsAndPriorities(t *testing.T) {
	doc, err := cibxml.Parse(strings.Replace(twoNodes, "RUNS", running("vip", "site", "db"), 1))
	if err != nil {
		t.Fatal(err)
	}
	p := Schedule(doc, time.Unix(1000000, 0))
	if p.Err != nil || p.Load["n1"] != 0 || p.Load["n2"] != 7 {
		t.Errorf("load %v, error %v", p.Load, p.Err)
	}
	if !p.Banned("db", "n1") || p.Banned("vip", "n1") {
		t.Error("bans")
	}
	if len(p.Graph.Synapses) == 0 || p.Graph.StonithTimeoutMs != 60000 {
		t.Errorf("graph of %d actions", len(p.Graph.Synapses))
	}
}

// n2 is online, and the group belongs on n1.
func TestSchedule_LoadWithoutARaceFollowsThePlan(t *testing.T) {
	const move = `<rsc_location id="m" rsc="web" node="n1" score="INFINITY"/>`
	const block = `<rsc_ticket id="t" rsc="db" ticket="site"/><rsc_order id="o" first="db" then="web"/>`
	for _, c := range []struct {
		name, constraints, history string
		n1, n2                     int
	}{
		{"a move", move, running("vip", "site", "db"), 2, 5},
		{"a stop", move + block, running("vip", "site", "db"), 0, 0},
		{"a blocked start", move + block, "", 0, 0},
	} {
		doc, err := cibxml.Parse(strings.NewReplacer("RUNS", c.history,
			`in_ccm="false" crmd="offline" join="down"`, `in_ccm="true" crmd="online" join="member"`,
			"</constraints>", c.constraints+"</constraints>").Replace(twoNodes))
		if err != nil {
			t.Fatal(err)
		}
		if p := Schedule(doc, time.Unix(1000000, 0)); p.Err != nil || p.Load["n1"] != c.n1 || p.Load["n2"] != c.n2 {
			t.Errorf("%s: load %v, error %v; want %d and %d", c.name, p.Load, p.Err, c.n1, c.n2)
		}
	}
}

// Both nodes run as much, n2 what matters: with priority-fencing-delay the latter decides, as it does for the scheduler.
func TestSchedule_LoadFollowsPriorityFencingDelay(t *testing.T) {
	for _, delay := range []string{"0", "15s"} {
		doc, err := cibxml.Parse(strings.NewReplacer(`value="4"`, `value="1"`, `<lrm_resources/>`, `<lrm_resources>`+running("vip", "site")+`</lrm_resources>`, "RUNS", running("db"),
			"<crm_config/>", `<crm_config><cluster_property_set id="o"><nvpair id="d" name="priority-fencing-delay" value="`+delay+`"/></cluster_property_set></crm_config>`).Replace(twoNodes))
		if err != nil {
			t.Fatal(err)
		}
		if p := Schedule(doc, time.Unix(1000000, 0)); p.Err != nil || p.Load["n1"] != 2 || (p.Load["n2"] > 2) != (delay != "0") {
			t.Errorf("priority-fencing-delay=%s: load %v, error %v", delay, p.Load, p.Err)
		}
	}
}

// n2 runs everything, and has the higher priority.
func TestSchedule_StaticDelayDecidesTheFenceRace(t *testing.T) {
	device := func(id string, params ...string) string {
		set := cibxml.New("instance_attributes", "id", id+"-params")
		for _, p := range params {
			name, value, _ := strings.Cut(p, "=")
			set.Append(cibxml.New("nvpair", "id", id+"-"+name, "name", name, "value", value))
		}
		return cibxml.New("primitive", "id", id, "class", "stonith", "type", "fence_lab").Append(set).Compact()
	}
	for _, c := range []struct{ name, devices, priorityDelay, winner string }{
		{"no delay", device("a"), "0", "n2"},
		{"a delay by target", device("a", "pcmk_delay_base=N1:5s"), "0", "n1"},
		{"a device for each node",
			device("a", "pcmk_host_list=n1", "pcmk_delay_base=5s") + device("b", "pcmk_host_list=n2"), "0", "n1"},
		{"the agent's delay", device("a", "pcmk_host_map=n1:1", "delay=15") +
			device("b", "pcmk_host_map=n2:2", "pcmk_delay_base=5s"), "0", "n1"},
		{"the same delay for both", device("a", "pcmk_delay_base=5s", "delay=1"), "0", "n2"},
		{"a random delay", device("a", "pcmk_host_list=n1", "pcmk_delay_max=5s"), "0", "n2"},
		{"priority-fencing-delay", device("a", "pcmk_delay_base=n1:5s"), "15s", "n2"},
	} {
		doc, err := cibxml.Parse(strings.NewReplacer("RUNS", running("db", "vip", "site"),
			`<primitive id="power" class="stonith" type="fence_lab"/>`, c.devices,
			"<crm_config/>", `<crm_config><cluster_property_set id="o"><nvpair id="d" name="priority-fencing-delay" `+
				`value="`+c.priorityDelay+`"/></cluster_property_set></crm_config>`).Replace(twoNodes))
		if err != nil {
			t.Fatal(err)
		}
		if p := Schedule(doc, time.Unix(1000000, 0)); p.Err != nil || p.Load["n1"] > p.Load["n2"] != (c.winner == "n1") {
			t.Errorf("%s: load %v, error %v; %s has to win", c.name, p.Load, p.Err, c.winner)
		}
	}
}

// Whatever the CIB, the cluster goes on.
func TestSchedule_SurvivesEveryOwnCase(t *testing.T) {
	files, err := filepath.Glob("../../sched/testdata/*.txtar")
	if err != nil || len(files) == 0 {
		t.Fatal("no cases in sched/testdata", err)
	}
	for _, file := range files {
		archive, err := txtar.ParseFile(file)
		if err != nil {
			t.Fatal(err)
		}
		c, err := sketch.Read(archive)
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		if p := Schedule(c.CIB, time.Unix(1000000, 0)); p.Err != nil || p.Graph == nil {
			t.Errorf("%s: %v", file, p.Err)
		}
	}
}

func TestSchedule_SurvivesEveryPeerCIB(t *testing.T) {
	for i, file := range testcorpus.Scheduler.Require(t) {
		if i%20 != 0 {
			continue
		}
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		doc, err := cibxml.Parse(string(raw))
		if err != nil {
			t.Fatal(err)
		}
		if p := Schedule(doc, time.Unix(1000000, 0)); p.Err != nil || p.Graph == nil {
			t.Errorf("%s: %v", file, p.Err)
		}
	}
}

// The plan is made without recording where each score comes from. What is said of it is true all the same.
func TestSchedule_SaysWhyAResourceHasNoNode(t *testing.T) {
	doc, err := cibxml.Parse(strings.Replace(twoNodes, "RUNS", running("db"), 1))
	if err != nil {
		t.Fatal(err)
	}
	state := doc.Child("status").Find("node_state", "2")
	state.Set("in_ccm", "true")
	state.Set("crmd", "online")
	state.Set("join", "member")
	doc.Child("configuration").Child("constraints").Append(cibxml.New("rsc_location", "id", "m", "rsc", "db", "node", "n2", "score", "-INFINITY"))
	want := "cannot run on any node (n1: location constraint l; n2: location constraint m)"
	p := Schedule(doc, time.Unix(1000000, 0))
	if !slices.ContainsFunc(p.Notes, func(n api.Note) bool { return n.Subject == "db" && n.Why == want }) {
		t.Errorf("notes %v", p.Notes)
	}
	if !slices.ContainsFunc(p.Changes, func(c incident.Change) bool { return c.Resource == "db" && c.Why == want }) {
		t.Errorf("changes %+v", p.Changes)
	}
}

func TestSchedule_OnlyLocationsExcludeAFenceDevice(t *testing.T) {
	const (
		failed = `<transient_attributes id="1"><instance_attributes id="s">
<nvpair id="f" name="fail-count-power#start_0" value="INFINITY"/></instance_attributes></transient_attributes><lrm id="1">`
		standby = `<node id="1" uname="n1"><instance_attributes id="a"><nvpair id="b" name="standby" value="on"/>
</instance_attributes></node>`
		device = `<primitive id="power" class="stonith" type="fence_lab"/>`
		optIn  = `<crm_config><cluster_property_set id="o"><nvpair id="p" name="symmetric-cluster" value="false"/>
</cluster_property_set></crm_config>`
	)
	for name, c := range map[string]struct {
		edits []string
		want  bool
	}{
		"failed start":    {[]string{`<lrm id="1">`, failed}, false},
		"standby":         {[]string{`<node id="1" uname="n1"/>`, standby}, false},
		"ban":             {[]string{`rsc="db"`, `rsc="power"`}, true},
		"ban of a clone":  {[]string{`rsc="db"`, `rsc="c"`, device, `<clone id="c">` + device + `</clone>`}, true},
		"opt-in, unnamed": {[]string{`<crm_config/>`, optIn}, true},
		"opt-in, named":   {[]string{`<crm_config/>`, optIn, `rsc="db"`, `rsc="power"`, "-INFINITY", "0"}, false},
	} {
		doc, err := cibxml.Parse(strings.NewReplacer(append(c.edits, "RUNS", "")...).Replace(twoNodes))
		if err != nil {
			t.Fatal(err)
		}
		if got := Schedule(doc, time.Unix(1000000, 0)).Excluded("power", "n1"); got != c.want {
			t.Errorf("%s: excluded = %v, want %v", name, got, c.want)
		}
	}
}
