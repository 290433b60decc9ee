package survey

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/foreign"
)

func TestCheckSCSIKeys_RefusesKeysThatWouldChange(t *testing.T) {
	for _, c := range []struct {
		ids, agent, param string
		want              string
	}{
		{"1 2 3", "fence_scsi", "", ""},
		{"2 3", "fence_scsi", "", "node id 2 is at position 1"},
		{"1 3", "fence_scsi", `name="key_value" value="id"`, "node id 3 is at position 2"},
		{"2 1", "fence_scsi", "", "node id 2 is at position 1"},
		{"2 3", "fence_scsi", `name="key_value" value="hash"`, ""},
		{"2 3", "fence_scsi", `name="key" value="1a"`, ""},
		{"2 3", "fence_ipmilan", "", ""},
	} {
		conf := "totem {\nversion: 2\ncluster_name: shop\n}\nnodelist {\n"
		for _, id := range strings.Fields(c.ids) {
			conf += fmt.Sprintf("node {\nname: n%s\nnodeid: %[1]s\nring0_addr: 10.0.0.%[1]s\n}\n", id)
		}
		imported, err := foreign.Convert(t.Context(), []foreign.Text{{Path: "corosync.conf", Text: conf + "}\n"}})
		if err != nil {
			t.Fatal(err)
		}
		doc, err := cibxml.Parse(fmt.Sprintf(`<cib><configuration><resources>
<primitive id="disk" class="stonith" type="%s"><instance_attributes id="i"><nvpair id="p" %s/></instance_attributes>
</primitive></resources></configuration></cib>`, c.agent, c.param))
		if err != nil {
			t.Fatal(err)
		}
		found := CheckSCSIKeys(doc, imported.Options)
		if (len(found) > 0) != (c.want != "") || len(found) > 0 && !strings.Contains(found[0].Text, c.want) {
			t.Errorf("%+v: %v", c, found)
		}
	}
}
