package merge_test

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/merge"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
)

func TestRestore_KeepsNodesOwnPropertiesAndAgentState(t *testing.T) {
	conf := func(version, master, limit, nodes string) *cibxml.Element {
		e, err := cibxml.Parse(`<configuration><crm_config><cluster_property_set id="cib-bootstrap-options">
			<nvpair id="v" name="dc-version" value="` + version + `"/>
			<nvpair id="l" name="batch-limit" value="` + limit + `"/>
			<nvpair id="m" name="master" value="` + master + `"/></cluster_property_set>
			<cluster_property_set id="holdfast-agent-state">
			<nvpair id="e" name="agent-state.crm_config.master" value="redis"/>
			</cluster_property_set></crm_config><nodes>` + nodes + `</nodes><resources/><constraints/></configuration>`)
		if err != nil {
			t.Fatal(err)
		}
		return e
	}
	const standby = `<instance_attributes id="a"><nvpair id="s" name="standby" value="on"/></instance_attributes>`
	live := conf("2", "n3", "9", `<node id="7" uname="n1">`+standby+`</node><node id="3" uname="n3"/>`)
	earlier := conf("1", "n2", "5", `<node id="1" uname="n1"/><node id="2" uname="n2"/>`)
	got, notes := merge.Restore(live, earlier)
	want := conf("2", "n3", "5", `<node id="7" uname="n1"/><node id="3" uname="n3"/>`)
	if diff := outline.Diff(want, got); len(diff) > 0 || !got.Child("nodes").Equal(want.Child("nodes")) {
		t.Errorf("differs by %+v:\n%s", diff, got)
	}
	if len(notes) != 1 || !strings.Contains(notes[0], "n2") {
		t.Errorf("notes: %q", notes)
	}
}

func TestRestoreFile_NeverChangesTheMembership(t *testing.T) {
	file := func(token, address string) string {
		return "[cluster]\nname = \"shop\"\n[[node]]\nname = \"n1\"\nid = 1\nlinks = [\"" + address +
			"\"]\n[totem]\ntoken = " + token + "\n"
	}
	for earlier, keeps := range map[string]int{file("2000", "10.0.0.1"): 0, file("2000", "10.9.9.9"): 1} {
		if got, kept := merge.RestoreFile(file("5000", "10.0.0.1"), earlier); got != file("2000", "10.0.0.1") ||
			len(kept) != keeps {
			t.Errorf("kept %q of\n%s", kept, got)
		}
	}
}
