package sched

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// vm runs on n1, and has to move to n2.
const movingVM = `<cib crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1"><configuration><crm_config>
<cluster_property_set id="o"><nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources><primitive id="vm" class="ocf" provider="test" type="VM">
<meta_attributes id="m"><nvpair id="a" name="allow-migrate" value="true"/></meta_attributes></primitive></resources>
<constraints><rsc_location id="l" rsc="vm" node="n2" score="INFINITY"/></constraints></configuration><status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="vm" class="ocf" provider="test" type="VM"><lrm_rsc_op id="vm_last_0" operation="start" call-id="1"
 rc-code="0" op-status="0" interval="0" transition-key="1:1:0:u" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource></lrm_resources></lrm></node_state>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`

func TestPlanInput_DecidesWhetherAResourceMigrates(t *testing.T) {
	stop := lrm.InFlight{Place: lrm.Place{Node: "n1", Resource: "vm"}, Task: "stop",
		Key: lrm.Key{Transition: 2, UUID: "u"}}
	for name, c := range map[string]struct {
		input    lrm.PlanInput
		migrates bool
	}{
		"nothing":           {lrm.PlanInput{}, true},
		"no live migration": {lrm.PlanInput{NoLiveMigration: true}, false},
		"a stop in flight":  {lrm.PlanInput{InFlight: []lrm.InFlight{stop}}, false},
	} {
		doc, err := cibxml.Parse(movingVM)
		if err != nil {
			t.Fatal(err)
		}
		if e := c.input.XML(); e != nil {
			doc.Child("status").Append(e)
		}
		var tasks []string
		for _, a := range Schedule(Input{Doc: doc}, Options{}).Transition.Steps {
			tasks = append(tasks, a.Task)
		}
		if slices.Contains(tasks, "migrate_to") != c.migrates || !slices.Contains(tasks, "start") {
			t.Errorf("%s: the plan has %v", name, tasks)
		}
	}
}

func TestPlanInput_MigratesAGuestConnectionWithItsContainer(t *testing.T) {
	const guest = `<nvpair id="g" name="remote-node" value="g1"/></meta_attributes>`
	const connection = `<lrm_resource id="g1" class="ocf" provider="pacemaker" type="remote" container="vm">
<lrm_rsc_op id="g1_last_0" operation="start" call-id="2" rc-code="0" op-status="0" interval="0"
 transition-key="2:1:0:u" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource></lrm_resources>`
	text := strings.NewReplacer("</meta_attributes>", guest, "</lrm_resources>", connection).Replace(movingVM)
	for name, c := range map[string]struct {
		input    lrm.PlanInput
		migrates bool
	}{
		"as in Pacemaker":       {lrm.PlanInput{}, false},
		"in a running cluster":  {lrm.PlanInput{MigrateGuestConnections: true}, true},
		"a restarted container": {lrm.PlanInput{MigrateGuestConnections: true, NoLiveMigration: true}, false},
	} {
		doc, err := cibxml.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if e := c.input.XML(); e != nil {
			doc.Child("status").Append(e)
		}
		var tasks []string
		for _, a := range Schedule(Input{Doc: doc}, Options{}).Transition.Steps {
			if a.Rsc != nil && a.Rsc.ID == "g1" {
				tasks = append(tasks, a.Task)
			}
		}
		if slices.Contains(tasks, "migrate_to") != c.migrates || !slices.Contains(tasks, "stop") {
			t.Errorf("%s: the connection has %v", name, tasks)
		}
	}
}
