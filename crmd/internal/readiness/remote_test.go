package readiness

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/sched"
)

const (
	remoteNode = "[[remote_node]]\nname = \"r1\"\n"
	boxBundle  = `[[bundle]]
id = "box"
image = "localhost/db:1"
ip-range-start = "10.0.0.200"
[[resource]]
id = "db"
agent = "ocf:heartbeat:pgsql"
bundle = "box"
op.monitor = { interval = "10s" }
`
)

func listFindings(r api.Readiness) (found []string) {
	for _, f := range r.Findings {
		found = append(found, f.Check+" "+f.Subject+": "+f.Summary)
	}
	return found
}

func TestEvaluate_WantsAFenceDeviceForEachRemoteNode(t *testing.T) {
	online := txtar.File{Name: "nodes", Data: []byte("r1 remote")}
	text := strings.Replace(shop, `node = "n1"`, `node = "r1"`, 1) + remoteNode
	covered := evaluate(t, running(t, strings.Replace(text, "n1 n2 n3", "n1 n2 n3 r1", 1), online))
	at := slices.IndexFunc(covered.Scenarios, func(s api.Scenario) bool { return s.Subject == "r1" })
	if len(covered.Findings) > 0 || at < 0 || !covered.Scenarios[at].Survives || len(covered.Scenarios[at].Moves) != 1 {
		t.Errorf("with a device: %+v", covered)
	}
	isExposed := func(s api.Scenario) bool { return strings.HasPrefix(s.Remark, "n1, n2, n3, r1 could not be fenced") }
	if !slices.ContainsFunc(covered.Scenarios, isExposed) {
		t.Errorf("the loss of the device does not concern r1: %+v", covered.Scenarios)
	}
	watchdog := "stonith-enabled = true\nstonith-watchdog-timeout = \"10s\""
	got := listFindings(evaluate(t, running(t, strings.Replace(text, "stonith-enabled = true", watchdog, 1), online,
		txtar.File{Name: "options", Data: []byte("have-watchdog=true")})))
	want := []string{"unfenceable r1: the loss of remote node r1 would not be recovered: no fence device is " +
		"configured for r1; watchdog fencing does not cover remote nodes"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestEvaluate_ChecksBundles(t *testing.T) {
	online := txtar.File{Name: "nodes", Data: []byte("box-0 remote")}
	in := running(t, shop+boxBundle, online)
	if got := listFindings(evaluate(t, in)); len(got) > 0 {
		t.Errorf("a healthy bundle has findings: %q", got)
	}
	loose := strings.NewReplacer("resource-stickiness = 100", "", "score = 50", "score = 0").Replace(shop)
	if got := listFindings(evaluate(t, running(t, loose+boxBundle, online))); len(got) > 0 {
		t.Errorf("containers count as services without stickiness: %q", got)
	}
	needs, _ := ListNeeds(sched.Parse(sched.Input{Doc: in.Doc}), "n1")
	var got []string
	for _, n := range needs {
		if n.Owner != "web" {
			got = append(got, n.Owner+" "+string(n.Kind)+" "+n.Name)
		}
	}
	if diff := cmp.Diff([]string{"box agent ocf:heartbeat:podman", "box runtime podman", "box image localhost/db:1",
		"box agent ocf:heartbeat:IPaddr2", "box network 10.0.0.200"}, got); diff != "" {
		t.Error(diff)
	}
	for i := range in.Facts.Nodes {
		in.Facts.Nodes[i].Missing = []api.Prerequisite{{Kind: api.NeedsImage, Owner: "box", Detail: "no image"}}
	}
	if got := listFindings(evaluate(t, in)); len(got) != 3 || !strings.HasPrefix(got[0], "missing-image n1") {
		t.Errorf("without the image: %q", got)
	}
	unreachable := "[[xml]]\nsection = \"resources\"\n" +
		`text = '<bundle id="box"><podman image="x"/><primitive id="db" class="lsb" type="db"/></bundle>'`
	got = listFindings(evaluate(t, running(t, shop+unreachable, online)))
	if !slices.Contains(got,
		"bundle-unreachable box: db cannot start: the cluster cannot reach the containers of box") {
		t.Errorf("without a port: %q", got)
	}
}
