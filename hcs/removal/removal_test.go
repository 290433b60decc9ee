package removal

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/forecast"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
)

const cluster = `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="7" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
<configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes><resources><primitive id="db" class="ocf" provider="test" type="DB"/></resources><constraints/></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources><lrm_resource id="db" class="ocf" provider="test" type="DB">
<lrm_rsc_op id="db_last_0" operation_key="db_%[1]s_0" operation="%[1]s" crm_feature_set="3.16.1" transition-key="3:1:0:0f8fad5b-d9cb-469f-a165-70867728950e" transition-magic="%[3]d:%[2]d;3:1:0:0f8fad5b-d9cb-469f-a165-70867728950e"
call-id="5" rc-code="%[2]d" op-status="%[3]d" interval="0" last-rc-change="1795293000"/></lrm_resource></lrm_resources></lrm></node_state></status></cib>`

// While a stop is under way, another plan may ask the node anew whether the resource runs. It must not count as stopped
// before there is an answer.
func TestRunning_UntilEveryAnswerIsKnown(t *testing.T) {
	for _, c := range []struct {
		task       string
		rc, status int
		want       bool
	}{
		{"start", 0, 0, true}, {"stop", 0, 0, false}, {"monitor", 7, 0, false}, {"stop", 1, 0, true},
		{"start", 193, -1, true}, {"stop", 193, -1, true}, {"monitor", 193, -1, true},
	} {
		doc, err := cibxml.Parse(fmt.Sprintf(cluster, c.task, c.rc, c.status))
		if err != nil {
			t.Fatal(err)
		}
		if got := running(doc, state.Read(doc, time.Unix(1795293100, 0)), []string{"db", "other"}); (len(got) == 1) != c.want {
			t.Errorf("%s with result %d, status %d: %v", c.task, c.rc, c.status, got)
		}
	}
}

// A stop that fails has the node fenced. The resource is gone then, and whoever removed it has to hear of the node.
func TestLost_NamesTheNodeThatRanIt(t *testing.T) {
	text := fmt.Sprintf(cluster, "start", 0, 0)
	for want, status := range map[string]string{"[]": text, "[n1]": strings.Replace(text, `in_ccm="true" crmd="online" join="member" expected="member"`, `in_ccm="false" crmd="offline" join="down" expected="down"`, 1)} {
		before, err := cibxml.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		after, err := cibxml.Parse(status)
		if err != nil {
			t.Fatal(err)
		}
		now := time.Unix(1795293100, 0)
		if got := fmt.Sprint(lost(state.Read(after, now), nodes(state.Read(before, now), []string{"db"}))); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// What never ran and cannot be stopped either must not keep its resource in the configuration.
func TestRunning_NotWhatNeverRan(t *testing.T) {
	text := strings.Replace(fmt.Sprintf(cluster, "stop", 5, 0), `operation="stop"`, `operation="stop" crm-debug-origin="never_ran"`, 1)
	doc, err := cibxml.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	if got := running(doc, state.Read(doc, time.Unix(1795293100, 0)), []string{"db"}); len(got) > 0 {
		t.Errorf("%v is to be stopped first", got)
	}
}

func TestHalted_CountsWhateverSetsThereAre(t *testing.T) {
	conf, err := cibxml.Parse(`<configuration><resources><primitive id="db" class="ocf" provider="test" type="DB"><meta_attributes id="a"><nvpair id="a1" name="priority" value="1"/></meta_attributes>
<meta_attributes id="b" score="9"><nvpair id="b1" name="target-role" value="Started"/></meta_attributes></primitive></resources></configuration>`)
	if err != nil {
		t.Fatal(err)
	}
	ids := []string{"db"}
	stopped := halted(conf, ids)
	n := 0
	stopped.Walk(func(e *cibxml.Element) bool {
		if e.Get("name") == "target-role" {
			n++
			if e.Get("value") != "Stopped" {
				t.Errorf("target-role is %s", e.Get("value"))
			}
		}
		return true
	})
	if back := restored(stopped, conf, ids); n != 1 || !back.Equal(conf) {
		t.Errorf("%d roles; back again:\n%s", n, back)
	}
}

// three is a cluster of one node that runs fs, vip and app. around is what their elements stand between.
func three(t *testing.T, around [2]string, constraints string) *cibxml.Element {
	t.Helper()
	var members, history string
	for i, id := range []string{"fs", "vip", "app"} {
		members += fmt.Sprintf(`<primitive id="%s" class="ocf" provider="test" type="DB"/>`, id)
		history += fmt.Sprintf(`<lrm_resource id="%[1]s" class="ocf" provider="test" type="DB"><lrm_rsc_op id="%[1]s_last_0" operation_key="%[1]s_start_0" operation="start" crm_feature_set="3.16.1"
transition-key="%[2]d:1:0:0f8fad5b-d9cb-469f-a165-70867728950e" transition-magic="0:0;%[2]d:1:0:0f8fad5b-d9cb-469f-a165-70867728950e" call-id="%[2]d" rc-code="0" op-status="0" interval="0" op-digest="%[3]s"/></lrm_resource>`, id, i+5, lrm.Digest(nil))
	}
	doc, err := cibxml.Parse(`<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="7" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config><nodes><node id="1" uname="n1"/></nodes><resources>` + around[0] + members + around[1] +
		`</resources><constraints>` + constraints + `</constraints></configuration><status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>` + history + `</lrm_resources></lrm></node_state></status></cib>`)
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func foreseeing() *session.Session {
	return &session.Session{Schedule: forecast.Schedule, Now: func() time.Time { return time.Unix(1795293100, 0) }, Err: io.Discard}
}

// Nobody waits for a stop that contradicting orders keep from happening.
func TestPossible_NotInALoopOfOrders(t *testing.T) {
	doc := three(t, [2]string{}, `<rsc_order id="a" first="vip" then="app"/><rsc_order id="b" first="app" then="vip"/>`)
	if err := possible(foreseeing(), doc, []string{"vip"}); err == nil || !strings.Contains(err.Error(), "its orders contradict each other") {
		t.Errorf("vip: %v", err)
	}
	if err := possible(foreseeing(), doc, []string{"fs"}); err != nil {
		t.Errorf("fs: %v", err)
	}
}

// A member of a group needs those before it until they are removed. Whoever plans a removal has to know that it stops.
func TestRisks_NameWhatStopsMeanwhile(t *testing.T) {
	doc, s := three(t, [2]string{`<group id="g">`, `</group>`}, ""), foreseeing()
	for id, want := range map[string]string{"vip": "app will also stop until vip is removed, and then start again", "app": ""} {
		next, _, err := edit.Remove(doc.Child("configuration"), id)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(Risks(s, doc, next), "; "); got != want {
			t.Errorf("without %s: %q, want %q", id, got, want)
		}
	}
}

func TestIsUndisturbed_OnlyByAgentsAndTheRemoval(t *testing.T) {
	before := three(t, [2]string{}, "").Child("configuration")
	next, _, err := edit.Remove(before, "app")
	if err != nil {
		t.Fatal(err)
	}
	stopped := halted(before, []string{"app"})
	set := func(name string) *cibxml.Element {
		return edit.SetProperties(stopped, []build.Pair{{Name: name, Value: "true"}})
	}
	for name, c := range map[string]struct {
		live *cibxml.Element
		want bool
	}{
		"the stop":                   {stopped, true},
		"the state of a database":    {set("replication-app.shutdown"), true},
		"a cluster option":           {set("maintenance-mode"), false},
		"the stop of what will stay": {halted(stopped, []string{"vip"}), false},
	} {
		if got := IsUndisturbed(before, next, c.live); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
