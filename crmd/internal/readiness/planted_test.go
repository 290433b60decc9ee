package readiness

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/api"
)

// planted is a latent fault in the cluster shop.
type planted struct {
	name string
	// file has pairs of old and new text. An empty old text appends.
	file []string
	// section and line are added to the sketch.
	section, line string
	facts         func(f *api.ReadinessFacts)
	// want is the check and its subject; says is a part of its summary, evidence or fix.
	want, says string
}

const (
	thirdNode = "[[node]]\nname = \"n3\"\nid = 3\nlinks = [\"10.0.0.3\", \"10.1.0.3\"]\n"
	arbiter   = "[quorum.device]\nmodel = \"net\"\n[quorum.device.net]\nhost = \"10.2.0.9\"\nalgorithm = \"ffsplit\"\n"
)

func avoid(resource, node string) string {
	return "[[constraint.location]]\nresource = \"" + resource + "\"\nnode = \"" + node + "\"\nscore = \"-INFINITY\"\n"
}

func lacks(kind api.PrerequisiteKind, nodes ...int) func(*api.ReadinessFacts) {
	return func(f *api.ReadinessFacts) {
		for _, i := range nodes {
			f.Nodes[i].Missing = []api.Prerequisite{{Kind: kind, Owner: "web", Name: "/x", Detail: "/x does not exist"}}
		}
	}
}

func everyFencer(h api.FenceHealth) func(*api.ReadinessFacts) {
	return func(f *api.ReadinessFacts) {
		for i := range f.Nodes {
			f.Nodes[i].Fencing = &h
		}
	}
}

func loseDevice(f *api.ReadinessFacts) { f.View.Quorum.Device.Cast = false }

var plantedFaults = []planted{
	{name: "a node that no device lists", file: []string{"n1 n2 n3", "n1 n2"},
		want: "unfenceable n3", says: `hcs stonith update power pcmk_host_list="n1 n2 n3"`},
	{name: "a device that only its target may use", file: []string{"", avoid("power", "n2") + avoid("power", "n3")},
		want: "unfenceable n1", says: "location constraints keep power off n2 and n3"},
	{name: "a level with a device for other nodes", file: []string{"", `[[stonith]]
id = "strip"
agent = "fence_apc"
params = { pcmk_host_list = "n1" }
[[fencing_level]]
target = "n2"
level = 1
devices = ["power", "strip"]
`}, want: "unfenceable n2", says: "level 1 has strip"},
	{name: "a wrong password", facts: everyFencer(api.FenceHealth{Paths: []api.FenceWay{{Device: "power",
		Problem: "login failed"}}}),
		want: "unfenceable n1", says: "login failed"},
	{name: "a plug of another machine", facts: everyFencer(api.FenceHealth{
		Mappings: []api.FenceMapping{{Device: "power", Node: "n2", State: api.MappingWrong,
			Detail: "another machine"}}}),
		want: "unfenceable n2", says: "another machine"},
	{name: "a device whose own list lacks a node", file: []string{`pcmk_host_list = "n1 n2 n3"`, `ip = "10.9.0.1"`},
		facts: everyFencer(api.FenceHealth{Mappings: []api.FenceMapping{{Device: "power", Node: "n1", Checked: 1}}}),
		want:  "unfenceable n3", says: "no fence device is configured for n3"},
	{name: "a watchdog that nothing feeds",
		file: []string{"n1 n2 n3", "n1 n2", "stonith-enabled = true", `stonith-watchdog-timeout = "10s"`},
		want: "unfenceable n3", says: "no sbd watcher"},
	{name: "a device that one node cannot reach", want: "fence-device power", says: "from n2: no route",
		facts: func(f *api.ReadinessFacts) {
			f.Nodes[1].Fencing.Paths = []api.FenceWay{{Device: "power", Problem: "no route"}}
		}},
	{name: "a disabled device", file: []string{`agent = "fence_apc"`,
		"agent = \"fence_apc\"\nmeta = { target-role = \"Stopped\" }"},
		want: "fence-device power", says: "is disabled"},
	{name: "fencing off", file: []string{"stonith-enabled = true", "stonith-enabled = false"}, want: "fencing-off "},
	{name: "startup fencing off", section: "options", line: "startup-fencing=false", want: "startup-fencing "},
	{name: "quorum ignored", section: "options", line: "no-quorum-policy=ignore", want: "quorum-ignored "},
	{name: "fenced is down", want: "fenced-down n2",
		facts: func(f *api.ReadinessFacts) { f.Nodes[1].Fencing, f.Nodes[1].FencerError = nil, "refused" }},
	{name: "a lost quorum device", file: []string{thirdNode, arbiter}, facts: loseDevice, want: "quorum-device "},
	{name: "what a lost quorum device costs", file: []string{thirdNode, arbiter}, facts: loseDevice,
		want: "quorum n2", says: "1 of 3 votes remain, 2 needed; the quorum device does not vote"},
	{name: "only one node reaches the quorum device", file: []string{thirdNode, arbiter}, want: "quorum n1",
		facts: func(f *api.ReadinessFacts) { f.View.Members[1].Device = "A,NV,NMW" }},
	{name: "an offline node", file: []string{thirdNode, "[quorum]\ntwo_node = false\n"}, want: "quorum n1",
		says: "on n3: hcs cluster start",
		facts: func(f *api.ReadinessFacts) {
			f.View.Nodes = append(f.View.Nodes, api.ConfiguredNode{ID: 3, Name: "n3"})
		}},
	{name: "a site with the majority", want: "site north", says: "no quorum", file: []string{
		"id = 1", "id = 1\nattributes = { site = \"north\" }", "id = 2", "id = 2\nattributes = { site = \"north\" }",
		"id = 3", "id = 3\nattributes = { site = \"south\" }"}},
	{name: "a link is down", want: "link-down 1", says: "between n1 and n3",
		facts: func(f *api.ReadinessFacts) { f.Nodes[0].Links = []api.LinkStatus{{Link: 1, Node: 3, Enabled: true}} }},
	{name: "a closed port", want: "closed-port n3", says: "10.0.0.3:5420", facts: func(f *api.ReadinessFacts) {
		f.Nodes[0].ClosedPorts = []api.ClosedPort{{Node: "n3", Daemon: "crmd", Address: "10.0.0.3:5420",
			Error: "refused"}}
	}},
	{name: "a dead clock battery", want: "clock-certificate n3", facts: func(f *api.ReadinessFacts) {
		f.Nodes[2] = api.NodeFacts{Node: "n3", Error: "expired certificate", ClockProblem: "the clock of n3 shows 1970"}
	}},
	{name: "crmd does not answer", want: "crmd-unreachable n3", facts: func(f *api.ReadinessFacts) {
		f.Nodes[2].Error = "timeout"
	}},
	{name: "an address on no interface", want: "node-address n2",
		facts: func(f *api.ReadinessFacts) { f.Nodes[1].UnboundAddresses = []string{"10.1.0.2"} }},
	{name: "a unit that starts at boot", want: "enabled-at-boot n2", says: "systemctl disable nginx",
		facts: func(f *api.ReadinessFacts) {
			f.Nodes[1].Autostart = []api.Prerequisite{{Kind: api.NeedsNoUnit, Owner: "web", Name: "nginx", Detail: "x"}}
		}},
	{name: "a stack that does not", want: "stack-disabled n3", facts: func(f *api.ReadinessFacts) {
		f.Nodes[2].StackDisabled = true
	}},
	{name: "an agent is missing", facts: lacks(api.NeedsAgent, 2), want: "missing-agent n3"},
	{name: "a disk is missing", facts: lacks(api.NeedsDevice, 1), want: "missing-device n2"},
	{name: "an alert program is missing", facts: lacks(api.NeedsAlert, 0), want: "missing-alert n1"},
	{name: "a program is on one node only", facts: lacks(api.NeedsProgram, 1, 2), want: "no-target n1",
		says: "n2: /x does not exist"},
	{name: "a second copy", want: "stray-copy n3", says: "web runs on n1, but is also active on n3",
		facts: func(f *api.ReadinessFacts) { f.Nodes[2].Strays = []api.Prerequisite{{Owner: "web", Detail: "x"}} }},
	{name: "validate-all fails on one node", want: "missing-software n2", says: "no configuration",
		facts: func(f *api.ReadinessFacts) {
			f.Nodes[0].Validations = []api.Validation{{Resource: "web"}}
			f.Nodes[1].Validations = []api.Validation{{Resource: "web", RC: 6, Detail: "no configuration"}}
		}},
	{name: "a fence that is failing", want: "unfenceable n1", says: "no power",
		facts: func(f *api.ReadinessFacts) { f.Nodes[1].Unfenced = map[string]string{"n1": "no power"} }},
	{name: "BMCs behind the only link", want: "shared-fence-path ", says: "n1 reaches power",
		file:  []string{thirdNode, "", `, "10.1.0.1"`, "", `, "10.1.0.2"`, ""},
		facts: func(f *api.ReadinessFacts) { f.Nodes[0].SharedFenceDevices = []string{"power"} }},
	{name: "constraints leave one node", file: []string{"", avoid("web", "n2") + avoid("web", "n3")},
		want: "no-target n1"},
	{name: "no stickiness", file: []string{"resource-stickiness = 100", ""}, want: "no-stickiness "},
	{name: "no monitor", file: []string{`op.monitor = { interval = "10s" }`,
		`op.monitor = { interval = "10s", enabled = false }`},
		want: "no-monitor web"},
	{name: "a leftover ban", section: "constraints", want: "leftover-constraint web", says: "hcs resource clear web",
		line: `<rsc_location id="cli-ban-web-on-n2" rsc="web" node="n2" score="-INFINITY"/>`},
	{name: "maintenance mode", section: "options", line: "maintenance-mode=true", want: "maintenance "},
	{name: "a node in maintenance", file: []string{"id = 2", "id = 2\nmaintenance = true"}, want: "maintenance n2"},
	{name: "an unmanaged resource", file: []string{`id = "web"`, "id = \"web\"\nmeta = { is-managed = false }"},
		want: "unmanaged web"},
	{name: "an old failure", section: "attributes", line: "n2 fail-count-web#start_0=INFINITY", want: "fail-count web"},
	{name: "a skewed clock", want: "clock-skew n3", facts: func(f *api.ReadinessFacts) {
		f.Nodes[2].ClockOffset = -9000
	}},
	{name: "the asking node's clock", want: "clock-skew n1",
		facts: func(f *api.ReadinessFacts) { f.Nodes[1].ClockOffset, f.Nodes[2].ClockOffset = 9000, 9010 }},
	{name: "a certificate near its end", want: "certificate n2", says: "9 days", facts: func(f *api.ReadinessFacts) {
		f.Nodes[1].Certificates = []api.CertificateVitals{{Name: "node", Ends: now.Add(9 * 24 * time.Hour).UnixMilli()}}
	}},
}

func TestEvaluate_NamesEachPlantedFault(t *testing.T) {
	if r := evaluate(t, running(t, shop)); len(r.Findings) > 0 {
		t.Fatalf("the healthy cluster has findings: %+v", r.Findings)
	}
	for _, p := range plantedFaults {
		t.Run(p.name, func(t *testing.T) {
			text := shop
			for pair := range slices.Chunk(p.file, 2) {
				if pair[0] == "" {
					text += pair[1]
				} else {
					text = strings.Replace(text, pair[0], pair[1], 1)
				}
			}
			var more []txtar.File
			if p.section != "" {
				more = append(more, txtar.File{Name: p.section, Data: []byte(p.line)})
			}
			in := running(t, text, more...)
			if p.facts != nil {
				p.facts(&in.Facts)
			}
			findings := evaluate(t, in).Findings
			if !slices.ContainsFunc(findings, func(f api.Finding) bool {
				said := f.Summary + strings.Join(f.Evidence, " ") + f.Fix
				return f.Check+" "+f.Subject == p.want && strings.Contains(said, p.says) && len(f.Evidence) > 0 &&
					f.Fix != ""
			}) {
				t.Errorf("want %q with %q, got %+v", p.want, p.says, findings)
			}
		})
	}
}
