package export

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/clusterfile/crm"
	"github.com/holdfast-ha/holdfast/clusterfile/merge"
)

func TestFile_WritesBundlesAndRemoteNodes(t *testing.T) {
	text := roundTrip(t, parse(t, "testdata/remote.xml"))
	for _, want := range []string{
		"[[remote_node]]\nname = \"r1\"\naddress = \"10.0.0.21\"\nport = 3122\n" +
			"standby = true\nattributes = { rack = 7 }\n",
		"[[bundle]]\nid = \"db\"\nruntime = \"docker\"\nimage = \"db:1\"\n",
		"  { port = 5432 },\n  { id = \"low\", range",
		"bundle = \"db\"\n", "[[bundle]]\nid = \"bare\"\n", `guest = { name = "g1", utilization = { cpu = 2 } }`,
		// These have no notation of their own.
		"[[resource]]\nid = \"unmonitored\"\n", `<bundle id="unreachable">`, `<node id="g2"`, `<rsc_location id="l2"`,
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the export lacks %q:\n%s", want, text)
		}
	}
}

func TestMerge_FollowsTheFileForRemoteNodes(t *testing.T) {
	live := parse(t, "testdata/remote.xml")
	_, file, err := crm.Load("file", []byte(head+"[[remote_node]]\nname = \"r1\"\n[[remote_node]]\nname = \"r2\"\n"),
		crm.Source{})
	if err != nil {
		t.Fatal(err)
	}
	// An operator's standby stays. The attribute rack and the removed guests go, and r2 needs no entry.
	got := merge.Merge(merge.Inputs{Live: live, File: file.Configuration}).Configuration.Child("nodes")
	if text := got.Compact(); len(got.Children) != 4 || !strings.Contains(text, "standby") ||
		strings.Contains(text, "rack") {
		t.Errorf("got %s", text)
	}
}
