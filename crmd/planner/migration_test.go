package planner

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

const guest = `<primitive id="vm" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="m"><nvpair id="ml" name="allow-migrate" value="true"/></meta_attributes></primitive>`

// did is a finished operation of vm; a migration is from n1 to n2.
func did(task string, call int, rc lrm.RC) string {
	op := lrm.Op{ID: "vm_last_0", Key: lrm.OpKey("vm", task, 0), Task: task, CallID: call, RC: rc, LastRCChange: int64(1000 + call), Digest: lrm.Digest(nil),
		Transition: lrm.Key{Action: call, Transition: call, TargetRC: rc, UUID: lrm.NoUUID}}
	if strings.HasPrefix(task, "migrate_") {
		op.ID, op.Origin, op.MigrateSource, op.MigrateTarget = op.Key, lrm.OriginMigration, "n1", "n2"
	}
	return op.XML().Compact()
}

// operations are those of the plan for n1 and n2 with these histories of vm, which Dummy has run.
func operations(t *testing.T, resource, n1Standby, onN1, onN2 string) string {
	t.Helper()
	const node = `<node_state id="%[1]d" uname="n%[1]d" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="%[1]d"><lrm_resources>` +
		`<lrm_resource id="vm" class="ocf" provider="pacemaker" type="Dummy">%[2]s</lrm_resource></lrm_resources></lrm></node_state>`
	doc, err := cibxml.Parse(`<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="os" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"><instance_attributes id="a"><nvpair id="as" name="standby" value="` + n1Standby + `"/></instance_attributes></node><node id="2" uname="n2"/></nodes>
<resources>` + resource + `</resources><constraints/></configuration><status>` + fmt.Sprintf(node, 1, onN1) + fmt.Sprintf(node, 2, onN2) + `</status></cib>`)
	if err != nil {
		t.Fatal(err)
	}
	p := Schedule(doc, time.Unix(1000000, 0))
	if p.Err != nil {
		t.Fatal(p.Err)
	}
	var out []string
	for _, s := range p.Graph.Synapses {
		if a := s.Action; a.Resource != nil && a.Node != "" && a.Resource.Type != "" {
			out = append(out, a.Task+" "+a.Node)
		}
	}
	slices.Sort(out)
	return strings.Join(slices.Compact(out), ", ")
}

// The new agent would not know what arrives, and would start a second service beside it.
func TestSchedule_DoesNotMoveLiveWhatAnotherAgentHasStarted(t *testing.T) {
	started, absent := did("start", 2, lrm.RCOK), did("monitor", 1, lrm.RCNotRunning)
	if got, want := operations(t, guest, "on", started, absent), "migrate_from n2, migrate_to n1, stop n1"; got != want {
		t.Errorf("with the same agent: %s, want %s", got, want)
	}
	other := strings.Replace(guest, "Dummy", "Other", 1)
	for _, resource := range []string{other, `<clone id="c">` + other + `</clone>`, `<group id="g">` + other + `</group>`} {
		if got, want := operations(t, resource, "on", started, absent), "delete n2, start n2, stop n1"; got != want {
			t.Errorf("%s: %s, want %s", resource, got, want)
		}
	}
}

// An instance has arrived on n2 when the plan is made anew. It was taken for active on n1 too, for ever.
func TestSchedule_StartsAnInstanceAgainWhereOneHasLeftLive(t *testing.T) {
	sent := did("start", 2, lrm.RCOK) + did("migrate_to", 3, lrm.RCOK)
	arrived := did("monitor", 1, lrm.RCNotRunning) + did("migrate_from", 4, lrm.RCOK)
	if got, want := operations(t, `<clone id="c">`+guest+`</clone>`, "off", sent, arrived), "start n1, stop n1"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// The crmd of n2 has restarted while the instance arrived, and has found it by a probe. It was taken over there, stopped as one too many, and counted as running.
func TestSchedule_StartsAnInstanceAnewThatWasFoundOnItsWay(t *testing.T) {
	const sole = `<clone id="c"><meta_attributes id="cm"><nvpair id="cx" name="clone-max" value="1"/></meta_attributes>` + guest + `</clone>`
	sent := did("start", 2, lrm.RCOK) + did("migrate_to", 3, lrm.RCOK)
	if got, want := operations(t, sole, "on", sent, did("monitor", 4, lrm.RCOK)), "start n2, stop n1, stop n2"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
