package readiness

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/crm"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/tests/sketch"
)

// shop is a healthy cluster. The tests plant faults by replacing parts of it.
const shop = `
[cluster]
name = "shop"
[[node]]
name = "n1"
id = 1
links = ["10.0.0.1", "10.1.0.1"]
[[node]]
name = "n2"
id = 2
links = ["10.0.0.2", "10.1.0.2"]
[[node]]
name = "n3"
id = 3
links = ["10.0.0.3", "10.1.0.3"]
[properties]
stonith-enabled = true
[resource_defaults]
resource-stickiness = 100
[[stonith]]
id = "power"
agent = "fence_apc"
params = { pcmk_host_list = "n1 n2 n3" }
[[resource]]
id = "web"
agent = "systemd:nginx"
op.monitor = { interval = "10s" }
[[constraint.location]]
resource = "web"
node = "n1"
score = 50
`

var now = time.Unix(sketch.Now, 0).UTC()

// running returns the input for a cluster file whose resources have all started, on nodes that report no problem. more
// is added to the sections of its sketch.
func running(t *testing.T, text string, more ...txtar.File) Input {
	t.Helper()
	file, config, err := crm.Load("cluster.toml", []byte(text), crm.Source{})
	if err != nil {
		t.Fatal(err)
	}
	sections := map[string]string{"options": "stonith-enabled=true\n"}
	for _, name := range []string{"resources", "constraints", "fencing-topology", "rsc_defaults"} {
		for e := range config.Configuration.Child(name).Tags() {
			sections[name] += e.Compact()
		}
	}
	for nv := range config.Configuration.Child("crm_config").Child("cluster_property_set").Tags("nvpair") {
		sections["options"] = strings.ReplaceAll(sections["options"], nv.Get("name")+"=true\n", "")
		sections["options"] += nv.Get("name") + "=" + nv.Get("value") + "\n"
	}
	v := api.View{Token: 1000, Quorum: api.Quorum{Quorate: true}}
	if d := file.Quorum.Device; d != nil {
		v.Quorum.Device, v.Quorum.Expected = api.QuorumDevice{Votes: d.Votes, Alive: true, Cast: true}, d.Votes
	}
	var facts []api.NodeFacts
	for i, n := range file.Nodes {
		sections["nodes"] += n.Name
		entry := slices.Collect(config.Configuration.Child("nodes").Tags("node"))[i]
		for nv := range entry.Child("instance_attributes").Tags("nvpair") {
			sections["nodes"] += " " + nv.Get("name") + "=" + nv.Get("value")
		}
		sections["nodes"] += "\n"
		sections["attributes"] += n.Name + " pingd=1000"
		for clone := range config.Configuration.Child("resources").Tags("clone") {
			sections["attributes"] += " master-" + clone.Child("primitive").ID() + "=10"
		}
		sections["attributes"] += "\n"
		v.Nodes = append(v.Nodes, api.ConfiguredNode{ID: n.ID, Name: n.Name, Votes: 1})
		v.Members = append(v.Members, api.Member{ID: n.ID, Name: n.Name, Votes: 1, Addrs: make([]string, len(n.Links))})
		facts = append(facts, api.NodeFacts{Node: n.Name, Fencing: &api.FenceHealth{}})
		v.Quorum.Expected++
	}
	if v.Quorum.Needed = v.Quorum.Expected/2 + 1; file.Quorum.TwoNode {
		v.Quorum.Needed = 1
	}
	r := sched.Schedule(sched.Input{Doc: readSketch(t, sections), Now: sketch.Now, Zone: time.UTC}, sched.Options{})
	for _, x := range r.Model.All {
		if n := r.Assignment.Node(x); n != nil && x.Kind == model.Primitive {
			task := "start"
			if r.Assignment.S.Rsc(x).NextRole == model.Promoted {
				task = "promote"
			}
			sections["history"] += fmt.Sprintf("%s %s %s exec-time=1500\n", n.Name, x.XMLID, task)
		}
	}
	for _, f := range more {
		sections[f.Name] += string(f.Data) + "\n"
	}
	return Input{Doc: readSketch(t, sections), Now: now, Facts: api.ReadinessFacts{View: v, Nodes: facts}}
}

func readSketch(t *testing.T, sections map[string]string) *cibxml.Element {
	t.Helper()
	archive := &txtar.Archive{Comment: []byte("schema: none\n")}
	for name, text := range sections {
		archive.Files = append(archive.Files, txtar.File{Name: name, Data: []byte(text)})
	}
	c, err := sketch.Read(archive)
	if err != nil {
		t.Fatal(err)
	}
	return c.CIB
}

func evaluate(t *testing.T, in Input) api.Readiness {
	t.Helper()
	r, complete := Evaluate(in)
	if !complete {
		t.Fatal("the evaluation was canceled")
	}
	return r
}

func TestEvaluate_IsSilentOnTheExampleClusters(t *testing.T) {
	files, _ := filepath.Glob("../../../conf/*.toml")
	if len(files) == 0 {
		t.Fatal("there are no examples")
	}
	for _, path := range files {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		r := evaluate(t, running(t, string(text)))
		moves := slices.ContainsFunc(r.Scenarios, func(s api.Scenario) bool { return len(s.Moves) > 0 })
		if len(r.Findings) > 0 || !moves {
			t.Errorf("%s: findings %+v, scenarios %+v", path, r.Findings, r.Scenarios)
		}
	}
}

func TestEvaluate_SaysWhoFencesWhereServicesGoAndHowLongItTakes(t *testing.T) {
	in := running(t, shop)
	in.Facts.Nodes[2].Fencing = &api.FenceHealth{Paths: []api.FenceWay{{Device: "power", OK: true, Effect: 400}},
		Mappings: []api.FenceMapping{{Device: "power", Node: "n1", State: api.MappingVerified}}}
	in.Facts.Nodes[1].Missing = []api.Prerequisite{{Kind: api.NeedsAgent, Owner: "web", Detail: "no unit"}}
	want := api.Scenario{Kind: api.ScenarioNode, Subject: "n1", Survives: true, Quorate: true,
		Fences: []api.FenceRoute{{Target: "n1", Takes: 400,
			Steps: []api.FenceStep{{Device: "power", From: "n3", Verified: true}}}},
		Moves: []api.ScenarioMove{{Resource: "web", To: "n3"}}, Expected: 1000 + 400 + 1500,
		Limit: 1000 + 60000 + 20000}
	if d := cmp.Diff(want, evaluate(t, in).Scenarios[0]); d != "" {
		t.Errorf("(-want +got)\n%s", d)
	}
}

func TestEvaluate_StopsWhenCanceled(t *testing.T) {
	in := running(t, shop)
	in.Canceled = func() bool { return true }
	if _, complete := Evaluate(in); complete {
		t.Error("the report counts as complete")
	}
}

func TestListNeeds_LeavesOutWhatOnlyTheActiveNodeCanHave(t *testing.T) {
	text, err := os.ReadFile("../../../conf/database.toml")
	if err != nil {
		t.Fatal(err)
	}
	m := sched.Parse(sched.Input{Doc: running(t, string(text)).Doc, Now: sketch.Now, Zone: time.UTC})
	needs, unchecked := ListNeeds(m, "db3")
	var got []string
	for _, n := range needs {
		if n.Kind != api.NeedsOwnPath {
			got = append(got, n.Owner+" "+string(n.Kind))
		}
	}
	want := []string{"db-vg agent", "db-vg software", "db-vg copy", "db-fs agent", "db-fs copy", "db-server agent",
		"db-server copy", "db-ip agent", "db-ip network", "db-ip carrier", "db-ip software", "db-ip address",
		"db-ip copy"}
	if d := cmp.Diff(want, got); d != "" || len(unchecked) != 3 {
		t.Errorf("unchecked %q; needs (-want +got)\n%s", unchecked, d)
	}
}
