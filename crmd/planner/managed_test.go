package planner

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// managed is a CIB in which db, a clone, is active on n1, with one setting at a time.
func managed(t *testing.T, options, node, meta, devices string) *cibxml.Element {
	t.Helper()
	pair := func(set, id, text string) string {
		name, value, ok := strings.Cut(text, "=")
		if !ok {
			return ""
		}
		return `<` + set + ` id="` + id + `"><nvpair id="` + id + `1" name="` + name + `" value="` + value + `"/></` + set + `>`
	}
	doc, err := cibxml.Parse(`<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
<configuration><crm_config>` + pair("cluster_property_set", "o", options) + `</crm_config><nodes><node id="1" uname="n1">` + pair("instance_attributes", "n", node) + `</node></nodes>
<resources>` + devices + `<clone id="all"><primitive id="db" class="ocf" provider="pacemaker" type="Dummy">` + pair("meta_attributes", "m", meta) + `</primitive></clone></resources><constraints/></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources><lrm_resource id="db" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" call-id="5" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x"/>
</lrm_resource></lrm_resources></lrm></node_state></status></cib>`)
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func TestSchedule_SaysWhatIsManaged(t *testing.T) {
	const power = `<primitive id="power" class="stonith" type="fence_lab"/>`
	for _, c := range []struct {
		name                         string
		options, node, meta, devices string
		want                         bool
	}{
		{"a resource", "", "", "", power, true},
		{"the cluster in maintenance", "maintenance-mode=true", "", "", power, false},
		{"its node in maintenance", "", "maintenance=true", "", power, false},
		{"itself in maintenance", "", "", "maintenance=true", power, false},
		{"not managed", "", "", "is-managed=false", power, false},
		{"nothing starts for want of a fence device", "", "", "", "", false},
		{"without fencing", "stonith-enabled=false", "", "", "", true},
	} {
		p := Schedule(managed(t, c.options, c.node, c.meta, c.devices), time.Unix(1000000, 0))
		if got := p.Managed("db", "n1"); p.Err != nil || got != c.want {
			t.Errorf("%s: %v, want %v (%v)", c.name, got, c.want, p.Err)
		}
		if slices.Equal(p.Unmanaged, []string{"n1"}) == c.want {
			t.Errorf("%s: unmanaged resources are active on %q", c.name, p.Unmanaged)
		}
		if p.Managed("db", "n2") || p.Managed("other", "n1") {
			t.Errorf("%s: what is not there is managed", c.name)
		}
	}
}
