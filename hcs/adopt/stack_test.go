package adopt

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// cluster is a CIB with a promotable database on both nodes and a fence device. MORE goes into n2's state.
const cluster = `<cib validate-with="pacemaker-3.9" epoch="3" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1"><configuration><crm_config/>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources><primitive id="power" class="stonith" type="fence_x"/>
<clone id="db"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/></meta_attributes><primitive id="store" class="ocf" provider="lab" type="journal"/></clone></resources>
<constraints/></configuration><status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources><lrm_resource id="store" class="ocf" provider="lab" type="journal">
<lrm_rsc_op id="store_last_0" operation_key="store_monitor_0" operation="monitor" transition-key="1:0:7:0" transition-magic="0:8;1:0:7:0" call-id="1" rc-code="8" op-status="0" interval="0"/></lrm_resource></lrm_resources></lrm>
<transient_attributes id="1"><instance_attributes id="a"><nvpair id="a1" name="master-store" value="10"/><nvpair id="a2" name="holdfast-change" value="x"/><nvpair id="a3" name="shutdown" value="0"/></instance_attributes></transient_attributes></node_state>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">MORE</node_state></status></cib>`

func document(t *testing.T, more string) *cibxml.Element {
	t.Helper()
	return parsed(t, strings.ReplaceAll(cluster, "MORE", more))
}

func parsed(t *testing.T, text string) *cibxml.Element {
	t.Helper()
	doc, err := cibxml.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func TestAttributes_GoOverWithoutThoseOfTheStack(t *testing.T) {
	if got := attributes(document(t, ""), "n1"); len(got) != 1 || got["master-store"] != "10" {
		t.Errorf("got %v", got)
	}
}

func TestUnready_NamesWhoHasAnotherAttempt(t *testing.T) {
	nodes := []string{"n1", "n2"}
	if got := unready(document(t, ""), nodes, "x"); !slices.Equal(got, []string{"n2"}) {
		t.Errorf("got %v", got)
	}
	if got := unready(document(t, ""), nodes, "y"); !slices.Equal(got, nodes) {
		t.Errorf("of another attempt: %v", got)
	}
}

// A node that was fenced and is back has no services, and nobody waits for those that it had.
func TestFresh_IsWhoHasNotComeThrough(t *testing.T) {
	part := &Part{ID: "x", Nodes: []string{"n1", "n2"}}
	if got := fresh(document(t, ""), part, nil); !slices.Equal(got, []string{"n2"}) {
		t.Errorf("got %q", got)
	}
	if got := fresh(document(t, ""), part, []string{"n2"}); len(got) > 0 {
		t.Errorf("a missing node has started anew: %q", got)
	}
	came := `<transient_attributes id="2"><instance_attributes id="b"><nvpair id="b1" name="holdfast-change" value="stayed-x"/></instance_attributes></transient_attributes>`
	if got := fresh(document(t, came), part, nil); len(got) > 0 {
		t.Errorf("a node that never left has started anew: %q", got)
	}
}

func TestFormed_SaysWhatIsMissing(t *testing.T) {
	doc := document(t, "")
	for _, c := range []struct {
		doc   *cibxml.Element
		nodes []string
		lacks string
		acts  bool
	}{
		{doc, []string{"n1", "n2"}, "", true},
		{doc, []string{"n1", "n2", "n3"}, "n3 has not joined", true},
		{doc.WithAttr("have-quorum", "0"), []string{"n1", "n2"}, "there is no quorum or no DC", false},
		{doc.WithoutAttr("dc-uuid"), []string{"n1", "n2"}, "there is no quorum or no DC", false},
	} {
		if lacks, acts, _ := formed(c.doc, c.nodes, time.Unix(1000, 0)); lacks != c.lacks || acts != c.acts {
			t.Errorf("%v: %q, acts %t", c.nodes, lacks, acts)
		}
	}
}

func TestMoved_SeesALostPromotion(t *testing.T) {
	was := places(document(t, ""), time.Unix(1000, 0))
	if was["store"] != "promoted on n1" {
		t.Fatalf("places: %v", was)
	}
	if got := moved(was, was); len(got) > 0 {
		t.Errorf("nothing has changed, and it says %q", got)
	}
	is := map[string]string{"store": "unpromoted on n1"}
	if got := moved(was, is); !slices.Equal(got, []string{"store was promoted on n1 and is unpromoted on n1"}) {
		t.Errorf("got %q", got)
	}
}

func TestElsewhere_LeavesOutALostNode(t *testing.T) {
	was := map[string]string{"store": "promoted on n2, unpromoted on n1", "vip": "started on n1"}
	if got := elsewhere(was, []string{"n1"}); len(got) != 1 || got["store"] != "promoted on n2" {
		t.Errorf("got %v", got)
	}
	if got := elsewhere(was, nil); len(got) != 2 {
		t.Errorf("without a loss: %v", got)
	}
}

func TestServices_LeaveOutFenceDevices(t *testing.T) {
	if got := services(document(t, ""), []string{"start power on n1", "stop store on n2"}); !slices.Equal(got, []string{"stop store on n2"}) {
		t.Errorf("got %q", got)
	}
}
