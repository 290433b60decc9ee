// Package pcs compares what hcs writes with what pcs writes for the same words.
package pcs

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

const start = `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="7" num_updates="0" admin_epoch="0"><configuration>
<crm_config/><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes><resources>
<primitive id="a" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="a-m" name="monitor" interval="10s" timeout="20s"/><op id="a-m2" name="monitor" interval="20s"/></operations></primitive>
<primitive id="b" class="ocf" provider="pacemaker" type="Dummy"/><primitive id="c" class="ocf" provider="pacemaker" type="Dummy"/>
<group id="g"><primitive id="g1" class="ocf" provider="pacemaker" type="Dummy"/><primitive id="g2" class="ocf" provider="pacemaker" type="Dummy"/></group>
<clone id="s-clone"><primitive id="s" class="ocf" provider="pacemaker" type="Stateful"/><meta_attributes id="sm"><nvpair id="smp" name="promotable" value="true"/></meta_attributes></clone>
</resources><constraints/></configuration><status/></cib>`

// stories are command lines, without the name of the program, that follow each other on one configuration.
var stories = map[string][]string{
	"alerts": {
		"alert create path=/bin/true id=mail description=note options from=x to=y meta timeout=10s",
		"alert recipient add mail value=ops options level=2 meta enabled=false", "alert recipient add mail value=dev id=dev description=them", "alert create path=/bin/false",
		"alert update mail path=/bin/echo options from= cc=z meta timeout=5s", "alert recipient update dev value=devs description= options level=1", "alert recipient remove mail-recipient",
		"alert remove alert",
	},
	"tags": {
		"tag create t a b", "tag create u c", "tag create v g s-clone", "tag update t add c g1 --before b", "tag update t remove a add c --after b", "tag remove u",
		"resource disable t", "resource enable t", "resource unmanage t", "resource manage t",
	},
	"resources": {
		"resource create vip ocf:pacemaker:Dummy fake=1 op monitor interval=15s meta priority=5 --group g --before g2", "resource create st ocf:pacemaker:Stateful promotable promoted-max=1",
		"resource create m ocf:heartbeat:Dummy op monitor timeout=5s", "resource op add g2 monitor timeout=7s",
		"resource group add h a b", "resource group add g c --after g1", "resource group remove g g2", "resource ungroup h a", "resource remove vip",
	},
	"settings": {
		"resource meta a priority=3 resource-stickiness=7", "resource meta a priority=", "resource utilization b cpu=4 ram=9", "resource utilization b ram=", "node utilization n1 cpu=8", "node attribute n2 site=east",
		"resource op add b monitor interval=30s timeout=9s", "resource op remove a monitor interval=20s", "resource op delete a-m", "resource defaults resource-stickiness=5", "resource defaults update migration-threshold=2",
		"resource defaults set create id=d1 score=3 meta priority=1 rule resource ::Dummy", "resource defaults set update d1 meta priority= resource-stickiness=9", "resource op defaults timeout=60s",
		"resource op defaults set create id=d2 meta timeout=90s rule op monitor and resource ocf::", "resource defaults set remove d1", "node standby n1", "node maintenance n2", "node unstandby n1", "node unmaintenance --all",
		"property set stonith-enabled=false no-quorum-policy=stop", "property unset stonith-enabled", "resource update a fake=2 op monitor interval=11s meta priority=1",
	},
	"guides": {
		"stonith create apc fence_apc_snmp ipaddr=apc.example.com login=apc passwd=apc pcmk_host_map=n1:1", "constraint --all",
		"resource defaults config --all --no-expire-check",
	},
	"clones": {
		"resource clone b meta interleave=true", "resource clone g gc clone-max=2", "resource unclone gc", "resource disable b-clone", "resource enable b", "resource unclone b", "resource unclone s-clone", "resource promotable s", "resource delete s-clone",
	},
	"locations": {
		"constraint location a prefers n1=50 n2", "constraint location b avoids n1 n2=7", "constraint location add l1 c n3 -INFINITY resource-discovery=never", "constraint location resource%g prefers n3",
		"constraint location regexp%a.* avoids n2=3", "constraint location s-clone rule id=r1 constraint-id=c1 role=Promoted score=5 pingd gt 1 and date gt 2026-01-01",
		"constraint location g rule score-attribute=pingd resource-discovery=exclusive defined pingd or #uname eq n1", "constraint rule add c1 id=r2 score=-INFINITY not_defined pingd or pingd lt integer 0",
		"constraint rule remove r1", "constraint rule delete r2", "constraint location remove l1",
	},
	"orders": {
		"constraint order a then b", "constraint order promote s-clone then start c kind=Optional symmetrical=false id=o1", "constraint order stop a then stop c kind=Serialize",
		"constraint order set a b sequential=false require-all=false set c action=start setoptions kind=Optional id=os", "constraint order set g s-clone action=promote", "constraint order remove b", "constraint order delete a c",
	},
	"colocations": {
		"constraint colocation add a with b", "constraint colocation add a with Promoted s-clone 50", "constraint colocation add Started b with c -INFINITY id=c9",
		"constraint colocation set a b sequential=false set c role=Started setoptions score=100", "constraint colocation delete b a", "constraint colocation remove b c",
	},
	"tickets": {
		"constraint ticket add berlin a", "constraint ticket add berlin Promoted s-clone loss-policy=demote", "constraint ticket set b c role=Started setoptions ticket=bonn loss-policy=stop", "constraint ticket remove berlin a",
		"constraint ticket delete bonn b",
	},
	"fencing": {
		"stonith create f1 fence_sbd devices=/dev/a --group fg", "stonith create f2 fence_sbd devices=/dev/a pcmk_host_list=n1 --group fg --before f1", "stonith create f3 fence_sbd devices=/dev/a --group fg --after f2",
		"stonith create f4 fence_ipmilan ip=10.0.0.1 username=u pcmk_host_map=n1:1;n2:2 op monitor interval=15s start timeout=7 meta priority=3 --disabled", "stonith create f5 fence_scsi devices=/dev/a --agent-validation",
		"stonith update f4 ip=10.0.0.2 username= op monitor interval=20s timeout=5s meta priority= resource-stickiness=3", "stonith meta f4 failure-timeout=50", "stonith op remove f5-monitor-interval-60s",
		"stonith op add f5 monitor interval=10s", "stonith op delete f5 monitor interval=10s", "stonith enable f4 f5", "stonith disable f5", "stonith level add 1 n1 f5", "stonith level add 2 regexp%n[12] f4",
		"stonith level add 3 attrib%rack=a f4 f5", "stonith level remove 2", "stonith level clear target n1", "stonith delete f5", "stonith remove f1", "stonith level clear", "stonith level clear",
	},
	"remote nodes": {
		"cluster node add-remote r1 10.0.0.21 port=3122 reconnect_interval=30s op monitor interval=10s meta priority=1",
		"cluster node add-remote r2 --no-default-ops", "cluster node add-guest vm1 a remote-port=3130",
		"cluster node add-guest vm2 g1 remote-addr=10.0.0.31 remote-connect-timeout=90s",
		"constraint location b prefers r2 vm1=5", "constraint location c avoids r1", "resource ban c vm2",
		"cluster node remove-remote r2", "cluster node delete-guest a", "cluster node remove-guest 10.0.0.31",
		"node standby r1", "node attribute r1 rack=7", "node utilization r1 cpu=2",
	},
	"bundles": {
		"resource bundle create box container podman image=x replicas=2 promoted-max=1 network control-port=3200 " +
			"port-map port=80 internal-port=8080 port-map range=1-2 id=low storage-map source-dir=/a target-dir=/b " +
			"storage-map source-dir-root=/c target-dir=/d options=ro meta priority=2 --disabled",
		"resource create inner ocf:pacemaker:Stateful bundle box", "resource enable box",
		"resource bundle update box container image=y replicas= network ip-range-start=10.0.0.200 control-port= " +
			"port-map remove low port-map add port=443 storage-map delete box-storage-map meta priority=",
		"constraint order promote box then a", "constraint colocation add a with Promoted box",
		"constraint location box avoids n1", "resource ban box n2", "resource clear box",
		"resource bundle reset box container image=z network control-port=3121", "resource delete inner",
		"resource bundle create bare container docker image=x", "resource disable bare", "resource unmanage bare",
		"resource manage bare", "resource delete box",
	},
	"access": {
		"acl role create r1 description=all read xpath /cib write id a", "acl role create r2", "acl permission add r2 deny xpath //nodes", "acl user create anna r1 r2", "acl user create bert r2",
		"acl group create ops", "acl role assign r2 to group ops", "acl role assign r1 bert", "acl role unassign r1 from user anna", "acl enable", "acl role remove r1", "acl group remove ops",
	},
}

// TestWords_MeanWhatTheyMeanToPcs runs every story with both programs.
func TestWords_MeanWhatTheyMeanToPcs(t *testing.T) {
	pcs, err := exec.LookPath("pcs")
	if err != nil {
		t.Skip("pcs is not installed")
	}
	for name, lines := range stories {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			needAgents(t, lines)
			dir := t.TempDir()
			theirs, ours := filepath.Join(dir, "pcs.xml"), filepath.Join(dir, "hcs.xml")
			for _, path := range []string{theirs, ours} {
				if err := os.WriteFile(path, []byte(start), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			for _, line := range lines {
				words := strings.Fields(line)
				if out, err := exec.Command(pcs, append([]string{"-f", theirs}, words...)...).CombinedOutput(); err != nil {
					t.Fatalf("pcs %s: %v\n%s", line, err, out)
				}
				run(t, append([]string{"-f", ours}, words...))
				if diff := cmp.Diff(meaning(t, theirs), meaning(t, ours)); diff != "" {
					t.Fatalf("%s: - is what pcs made, + what hcs made\n%s", line, diff)
				}
			}
		})
	}
}

// needAgents skips a story whose fence agents are not installed. pcs can be installed without them, and then refuses their names.
func needAgents(t *testing.T, lines []string) {
	for _, word := range strings.Fields(strings.Join(lines, " ")) {
		if !strings.HasPrefix(word, "fence_") {
			continue
		}
		if _, err := os.Stat(filepath.Join("/usr/sbin", word)); err != nil {
			t.Skipf("%s is not installed", word)
		}
	}
}

func run(t *testing.T, words []string) {
	t.Helper()
	var out, errs strings.Builder
	s := &session.Session{In: strings.NewReader(""), Out: &out, Err: &errs, Getenv: os.Getenv, Now: time.Now}
	if code := hcs.Main(context.Background(), s, words); code != 0 {
		t.Fatalf("hcs %s: %d\n%s", strings.Join(words, " "), code, errs.String())
	}
}

// named are the elements whose ids mean something to people or are referred to.
var named = []string{"primitive", "group", "clone", "bundle", "port-mapping", "storage-mapping", "node", "tag", "obj_ref", "resource_ref", "alert", "acl_role", "acl_target", "acl_group", "role"}

// unordered are the elements whose children stand in no order that means anything.
var unordered = []string{"configuration", "resources", "constraints", "operations", "instance_attributes", "meta_attributes", "utilization", "cluster_property_set", "primitive", "clone", "bundle", "alert", "recipient"}

// meaning is a configuration without what may differ: the ids that programs make up, and the order where it says nothing.
func meaning(t *testing.T, path string) string {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	doc, err := cibxml.Parse(string(raw))
	if err != nil {
		t.Fatal(err)
	}
	conf := doc.Child("configuration")
	plain(conf)
	return conf.String()
}

func plain(e *cibxml.Element) {
	if !slices.Contains(named, e.Name) {
		e.Unset("id")
	}
	slices.SortFunc(e.Attrs, func(a, b cibxml.Attr) int { return strings.Compare(a.Name, b.Name) })
	for _, c := range e.Children {
		plain(c)
	}
	// A section or set that is empty says as much as none.
	e.Children = slices.DeleteFunc(e.Children, func(c *cibxml.Element) bool {
		return len(c.Children) == 0 && len(c.Attrs) == 0 && (e.Name == "configuration" || e.Name == "bundle" || slices.Contains(unordered, c.Name))
	})
	if slices.Contains(unordered, e.Name) {
		slices.SortStableFunc(e.Children, func(a, b *cibxml.Element) int { return strings.Compare(a.Compact(), b.Compact()) })
	}
}
