package export

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
)

func TestNodeIDs_KeepsWhatItCanAndTheOrderOfTheRest(t *testing.T) {
	for name, c := range map[string]struct {
		old  []uint64
		want []int
	}{
		"small ones stay":       {[]uint64{3, 1, 1002}, []int{3, 1, 1002}},
		"made from addresses":   {[]uint64{168361986, 168361985}, []int{2, 1}},
		"none":                  {[]uint64{0, 0}, []int{1, 2}},
		"mixed":                 {[]uint64{0, 5, 168361985}, []int{7, 5, 6}},
		"no room above":         {[]uint64{65535, 1, 168361985}, []int{65535, 1, 2}},
		"none comes after some": {[]uint64{0, 168361985}, []int{2, 1}},
	} {
		if d := cmp.Diff(c.want, NodeIDs(c.old)); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func configuration(t *testing.T, text string) *cibxml.Element {
	t.Helper()
	e, err := cibxml.Parse("<configuration>" + text + "</configuration>")
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func TestMembership_LeavesBlankWhatACIBDoesNotKnow(t *testing.T) {
	conf := configuration(t, `<crm_config><cluster_property_set id="o"><nvpair id="n" name="cluster-name" value="shop"/></cluster_property_set></crm_config>
<nodes><node id="alpha" uname="alpha"/><node id="1002" uname="beta"/><node id="r" uname="r" type="remote"/><node id="p" uname="10.0.0.1" type="ping"/></nodes>`)
	text, notes := Membership(conf)
	if d := cmp.Diff([]string{"The id of node alpha changed from alpha to 1003."}, notes); d != "" {
		t.Error(d)
	}
	f, err := clusterfile.Parse("made", []byte(text))
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	if f.Cluster.Name != "shop" || len(f.Nodes) != 2 || f.Node("alpha").ID != 1003 {
		t.Errorf("%+v", f)
	}
	text, count, names := LeaveBlank(text)
	want := "[cluster]\nname = \"shop\"\n\n[[node]]\nname = \"alpha\"\nid = 1003\nlinks = [\"\"] # fill in the address\n\n[[node]]\nname = \"beta\"\nid = 1002\nlinks = [\"\"] # fill in the address\n"
	if d := cmp.Diff(want, text); d != "" || count != 2 || names != 0 {
		t.Errorf("%d addresses and %d names are blank: %s", count, names, d)
	}
	if _, err := clusterfile.Parse("made", []byte(text)); err == nil || !strings.Contains(err.Error(), "made:7: node[0].links: the address of link 0 is missing") {
		t.Errorf("a blank address was accepted: %v", err)
	}
}

func TestWithNodes_FollowsTheFilesIDs(t *testing.T) {
	f, err := clusterfile.Parse("made", []byte("[cluster]\nname = \"a\"\n[[node]]\nname = \"alpha\"\nid = 1\nlinks = [\"10.9.0.1\"]\n"))
	if err != nil {
		t.Fatal(err)
	}
	conf := configuration(t, `<nodes><node id="7" uname="alpha"/><node id="168361985" uname="Alpha"/><node id="9" uname="gone"/><node id="r" uname="r" type="remote"/></nodes>
<constraints><rsc_location id="l" rsc="x"><rule id="r1" score="1"><expression id="e" attribute="#id" operation="eq" value="168361985"/></rule></rsc_location></constraints>`)
	got, dropped := WithNodes(conf, f)
	want := `<nodes><node id="1" uname="Alpha"/><node id="r" uname="r" type="remote"/></nodes>`
	if d := cmp.Diff(want, got.Child("nodes").Compact()); d != "" {
		t.Error(d)
	}
	if text := got.Child("constraints").Compact(); !strings.Contains(text, `operation="eq" value="1"`) {
		t.Errorf("the rule asks for an id that is no more: %s", text)
	}
	if d := cmp.Diff([]string{"gone"}, dropped); d != "" {
		t.Error(d)
	}
}

// Pacemaker takes a capacity that is no number for 0 and lets it stand.
func TestFile_LeavesOutACapacityThatIsNoNumber(t *testing.T) {
	conf := configuration(t, `<crm_config/><nodes><node id="1" uname="a"><utilization id="u"><nvpair id="u1" name="cpu" value="4"/><nvpair id="u2" name="gpu" value="on"/></utilization></node></nodes>`)
	membership, _ := Membership(conf)
	f, err := clusterfile.Parse("made", []byte(membership))
	if err != nil {
		t.Fatal(err)
	}
	if text := File(membership, f, Input{Configuration: conf}); !strings.Contains(text, "cpu = 4") || strings.Contains(text, "gpu") {
		t.Errorf("the file has:\n%s", text)
	}
	if d := cmp.Diff([]string{`Node a has the capacity gpu="on", which is not a number. It is omitted from the cluster file.`}, Unwritten(conf)); d != "" {
		t.Error(d)
	}
}

func TestUnwritten_NamesWhatDependsOnARule(t *testing.T) {
	conf := configuration(t, `<nodes><node id="1" uname="a"><instance_attributes id="s"><rule id="r" score="1"><date_expression id="d" operation="gt" start="2026-01-01"/></rule>
<nvpair id="n" name="site" value="east"/></instance_attributes></node></nodes>`)
	if notes := Unwritten(conf); len(notes) != 1 || !strings.HasPrefix(notes[0], `Node a has site="east" under a rule`) {
		t.Errorf("%q", notes)
	}
}
