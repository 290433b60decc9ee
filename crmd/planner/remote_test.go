package planner

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// The connection of the remote node vm was on its way from n1 to n2 when n2 was fenced.
const interruptedMove = `<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" admin_epoch="0" epoch="1"
num_updates="0" have-quorum="1" dc-uuid="1"><configuration><crm_config/>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>
<primitive id="power" class="stonith" type="fence_dummy"/>
<primitive id="vm" class="ocf" provider="pacemaker" type="remote"/>
<primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints/></configuration><status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="vm" class="ocf" provider="pacemaker" type="remote">CONNECTION</lrm_resource>
</lrm_resources></lrm></node_state>
<node_state id="2" uname="n2" in_ccm="false" crmd="offline" join="down" expected="down"/>
<node_state id="vm" uname="vm" remote_node="true" in_ccm="true"><lrm id="vm"><lrm_resources>
<lrm_resource id="db" class="ocf" provider="pacemaker" type="Dummy">SERVICE</lrm_resource>
</lrm_resources></lrm></node_state></status></cib>`

func TestSchedule_FencesARemoteNodeAfterAnInterruptedMoveOnlyIfItHasFailed(t *testing.T) {
	moved := did("migrate_to", 3, lrm.RCOK)
	failed := lrm.Op{ID: "vm_last_0", Key: "vm_asyncmon_0", Task: "asyncmon", CallID: 4, RC: lrm.RCError,
		LastRCChange: 1004, Transition: lrm.Key{Action: 4, Transition: -1, UUID: lrm.NoUUID}}
	service := strings.ReplaceAll(did("start", 1, lrm.RCOK), "vm_", "db_")
	cases := map[string]bool{did("start", 2, lrm.RCOK) + moved: false, moved + failed.XML().Compact(): true}
	for history, want := range cases {
		text := strings.NewReplacer("CONNECTION", history, "SERVICE", service).Replace(interruptedMove)
		doc, err := cibxml.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		p := Schedule(doc, time.Unix(1000000, 0))
		if p.Err != nil {
			t.Fatal(p.Err)
		}
		if got := p.Graph.FindFenced()["vm"]; got != want {
			t.Errorf("fenced is %t after %s", got, history)
		}
	}
}
