package supervision

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/planner"
)

func primitive(id, meta string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="pacemaker" type="Dummy">%s</primitive>`, id, meta)
}

func metaSet(name, value string) string {
	return fmt.Sprintf(`<meta_attributes id="m"><nvpair id="m1" name="%s" value="%s"/></meta_attributes>`, name, value)
}

// nodeState is an online node on which each resource's last operation was task.
func nodeState(id int, score, task string, resources ...string) string {
	history := ""
	for _, r := range resources {
		history += fmt.Sprintf(`<lrm_resource id="%[1]s" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="%[1]s_last_0" operation_key="%[1]s_%[2]s_0" operation="%[2]s" call-id="5" rc-code="0" op-status="0"
 interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x"/></lrm_resource>`, r, task)
	}
	return fmt.Sprintf(`<node_state id="%[1]d" uname="n%[1]d" in_ccm="true"
 crmd="online" join="member" expected="member">
<transient_attributes id="%[1]d"><instance_attributes id="status-%[1]d">
<nvpair id="score%[1]d" name="master-app" value="%[2]s"/></instance_attributes></transient_attributes>
<lrm id="%[1]d"><lrm_resources>%[3]s</lrm_resources></lrm></node_state>`, id, score, history)
}

// A hung member of a group was restarted in place, because its colocation bans it from all other nodes.
func TestCanFailOver(t *testing.T) {
	group := func(meta string) string {
		return `<group id="web">` + primitive("vip", "") + primitive("app", meta) + `</group>`
	}
	grouped := nodeState(1, "0", "start", "vip", "app") + nodeState(2, "0", "stop", "vip", "app")
	clone := func(meta string) string { return `<clone id="all">` + meta + primitive("app", "") + `</clone>` }
	database := func(score string) string {
		return nodeState(1, "10", "promote", "app") + nodeState(2, score, "start", "app")
	}
	const ban = `<rsc_location id="l" rsc="vip" node="n2" score="-INFINITY"/>`
	cloned := nodeState(1, "0", "start", "app") + nodeState(2, "0", "start", "app")
	promotable := clone(metaSet("promotable", "true"))
	for name, c := range map[string]struct {
		resources, constraints, status string
		promoted, want                 bool
	}{
		"group member":            {group(""), "", grouped, false, true},
		"with failure-timeout":    {group(metaSet("failure-timeout", "60s")), "", grouped, false, true},
		"group banned elsewhere":  {group(""), ban, grouped, false, false},
		"member is not critical":  {group(metaSet("critical", "false")), "", grouped, false, false},
		"clone on every node":     {clone(""), "", cloned, false, false},
		"primary with a replica":  {promotable, "", database("5"), true, true},
		"no replica is candidate": {promotable, "", database("-INFINITY"), true, false},
	} {
		doc, err := cibxml.Parse(`<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" admin_epoch="0" epoch="1"
num_updates="0" have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o">
<nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>` + c.resources + `</resources>
<constraints>` + c.constraints + `</constraints></configuration><status>` + c.status + `</status></cib>`)
		if err != nil {
			t.Fatal(err)
		}
		s := &Supervisor{cfg: Config{Node: "n1", Doc: func() *cibxml.Element { return doc },
			Preview: func(doc *cibxml.Element) Verdict {
				return Verdict{Instances: planner.Schedule(doc, time.Unix(1e9, 0)).Instances}
			}}}
		now := s.preview()
		if got := s.canFailOver(&now, fact{resource: "app", promoted: c.promoted}); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
