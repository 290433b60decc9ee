package live

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/tests/lab/journal"
)

func TestCompare_NamesTheKindWithoutNames(t *testing.T) {
	stop := func(value string) after {
		c := call("g7b", "stop", 1, 2)
		c.Env = map[string]string{"OCF_RESKEY_value": value, "OCF_RESKEY_CRM_meta_timeout": "20000"}
		return after{result: result{codes: []int{0}}, calls: []journal.Call{c}, state: state{config: []string{"primitive id=g7b"}, where: map[string]string{"g7b": "Started n" + value}}}
	}
	step, err := ParseStep("any# crm_resource -r g7b --set-parameter value -v 2")
	if err != nil {
		t.Fatal(err)
	}
	if found := compare(step, stop("1"), stop("1"), false); found != nil {
		t.Errorf("the same: %v", found)
	}
	var kinds []string
	for _, d := range compare(step, stop("1"), stop("2"), false) {
		kinds = append(kinds, d.Kind)
	}
	want := []string{"crm_resource --set-parameter value: place: MEMBER: Started NODE / Started NODE", "variables of stop: value"}
	if diff := cmp.Diff(want, kinds); diff != "" {
		t.Error(diff)
	}
}

func TestCompare_AStopOfWhatNeverRanIsDeliberate(t *testing.T) {
	step := on(Any, "cibadmin -C")
	theirs := after{state: state{fenced: map[string]string{"n1 reboot success": "1"}, where: map[string]string{"r1": "Stopped"}}}
	ours := after{state: state{where: map[string]string{"r1": "Started n1 blocked failed"}}, ran: map[string]bool{}}
	found := compare(step, theirs, ours, false)
	if len(found) != 1 || Explained(found[0]) == nil || !found[0].Parted {
		t.Errorf("it never ran: %v", found)
	}
	ours.ran["r1"] = true
	if found = compare(step, theirs, ours, false); len(found) < 2 || Explained(found[0]) != nil {
		t.Errorf("it ran: %v", found)
	}
}

func TestCompare_ADeletedResourceIsStoppedWithAllItHad(t *testing.T) {
	stop := func(env map[string]string) after {
		c := call("r1", "stop", 1, 2)
		c.Env = env
		return after{calls: []journal.Call{c}, state: state{config: []string{"resources"}}}
	}
	full := stop(map[string]string{"OCF_RESKEY_value": "1", "OCF_RESKEY_CRM_meta_timeout": "31000"})
	step := on(Any, "cibadmin -D")
	if found := compare(step, stop(map[string]string{"OCF_RESKEY_CRM_meta_timeout": "20000"}), full, false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("Pacemaker gives less: %v", found)
	}
	surplus := stop(map[string]string{"OCF_RESKEY_value": "1", "OCF_RESKEY_CRM_meta_clone_max": "3"})
	surplus.state.config = []string{"primitive id=r1"}
	if found := compare(step, stop(map[string]string{"OCF_RESKEY_value": "1"}), surplus, false); !slices.ContainsFunc(found, func(d Difference) bool { return d.Kind == deletedKind }) {
		t.Errorf("an instance too many: %v", found)
	}
	if found := compare(step, stop(map[string]string{"OCF_RESKEY_value": "2"}), full, false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("Pacemaker gives something else: %v", found)
	}
	score := map[string]string{"n1 master-r1": "30"}
	theirs, ours := after{state: state{config: []string{"resources"}, attributes: score}}, after{state: state{config: []string{"resources"}}}
	if found := compare(step, theirs, ours, false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("its agent knows only here that it has set a score: %v", found)
	}
	if found := compare(step, ours, theirs, false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("the score is left here: %v", found)
	}
}

func TestCompare_APromotedInstanceIsDemotedAsItRuns(t *testing.T) {
	demote := func(value, clones string) after {
		c := call("m1", "demote", 5, 6)
		c.Env = map[string]string{"OCF_RESKEY_value": value, "OCF_RESKEY_CRM_meta_clone_max": clones}
		start := c
		start.Action = "start"
		return after{calls: []journal.Call{c}, began: map[where]journal.Call{{"m1", "n1"}: start}}
	}
	step := on(Any, "crm_resource -r m1 --set-parameter value -v 2")
	if found := compare(step, demote("2", "3"), demote("1", "3"), false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("Pacemaker gives the new value: %v", found)
	}
	if found := compare(step, demote("1", "2"), demote("1", "3"), false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("Pacemaker gives the new size of the clone: %v", found)
	}
	ours := demote("1", "3")
	ours.began = nil
	if found := compare(step, demote("1", "2"), ours, false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("it has not begun with that: %v", found)
	}
}

func TestCompare_WhatWasDeletedStaysKnown(t *testing.T) {
	with := func(place string) after { return after{state: state{where: map[string]string{"m1": place}}} }
	step := Step{What: "restart n2"}
	if found := compare(step, with("Started n1 orphaned"), with("Started n1 orphaned, Started n2 orphaned"), false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("Pacemaker has forgotten it: %v", found)
	}
	if found := compare(step, with("Started n1"), with("Started n1, Started n2"), false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("it is configured: %v", found)
	}
}

func TestCompare_ADemotionAfterAFailedStartIsPacemakersOwn(t *testing.T) {
	start, stop := call("m1", "start", 1, 2), call("m1", "stop", 5, 6)
	start.RC = 1
	ours, theirs := after{calls: []journal.Call{start, stop}}, after{calls: []journal.Call{start, call("m1", "demote", 3, 4), stop}}
	step := on(Any, "crm_resource --restart -r c1")
	if found := compare(step, theirs, ours, false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("only Pacemaker does so: %v", found)
	}
	if found := compare(step, ours, theirs, false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("only Holdfast does so: %v", found)
	}
}

// A history may contain monitors from before the last start of a resource. They say nothing about its present state.
func TestRead_LeavesOutMonitorsThatAreOver(t *testing.T) {
	mon, err1 := cibxml.Parse(`<pacemaker-result><resources><resource id="m1" role="Unpromoted" resource_agent="ocf:lab:recorder"><node name="n1"/></resource></resources></pacemaker-result>`)
	cib, err2 := cibxml.Parse(`<cib><status><node_state id="1" uname="n1"><lrm id="1"><lrm_resources><lrm_resource id="m1" class="ocf" type="recorder">
<lrm_rsc_op id="m1_last_0" operation="start" interval="0" call-id="9" rc-code="0" op-status="0"/>
<lrm_rsc_op id="m1_monitor_4000" operation="monitor" interval="4000" call-id="5" rc-code="8" op-status="0"/>
<lrm_rsc_op id="m1_monitor_3000" operation="monitor" interval="3000" call-id="10" rc-code="0" op-status="0"/></lrm_resource></lrm_resources></lrm></node_state></status></cib>`)
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	want := map[string]string{"n1 m1_last_0": "operation=start interval=0 rc-code=0 op-status=0", "n1 m1_monitor_3000": "operation=monitor interval=3000 rc-code=0 op-status=0"}
	found := read(mon, cib)
	if diff := cmp.Diff(want, found.results); diff != "" {
		t.Error(diff)
	}
	// Another instance that was looked for on the same node, before or after, changes nothing.
	found.note("n1", cibxml.New("lrm_rsc_op", "id", "m1:1_last_0"), "not there")
	if diff := cmp.Diff(want, found.results); diff != "" {
		t.Error(diff)
	}
}

func TestCompare_ARemovedNodeStaysAway(t *testing.T) {
	with := func(nodes map[string]string) after { return after{state: state{nodes: nodes}} }
	all, two := with(map[string]string{"n1": "offline", "n2": "online"}), with(map[string]string{"n2": "online"})
	if found := compare(Step{What: "restart n3"}, all, two, false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("Pacemaker lists it: %v", found)
	}
	if found := compare(Step{What: "restart n3"}, two, all, false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("Holdfast lists it: %v", found)
	}
}

func TestCompare_AReloadedInstanceIsStillPromoted(t *testing.T) {
	at := func(place string) after { return after{state: state{where: map[string]string{"m1": place}}} }
	step := on(Any, "crm_attribute -n maintenance-mode -v true")
	theirs, ours := at("Unpromoted n1 unmanaged, Unpromoted n2 unmanaged"), at("Promoted n2 unmanaged, Unpromoted n1 unmanaged")
	if found := compare(step, theirs, ours, false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("Pacemaker does not know it: %v", found)
	}
	if found := compare(step, ours, theirs, false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("Holdfast does not know it: %v", found)
	}
	reload, promote := call("m1", "reload-agent", 1, 2), call("m1", "promote", 3, 4)
	if found := compare(step, after{calls: []journal.Call{reload, promote}}, after{calls: []journal.Call{reload}}, false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("Pacemaker promotes it again: %v", found)
	}
	told := call("m1", "notify", 3, 4)
	told.Env = map[string]string{meta + "notify_type": "pre", meta + "notify_operation": "promote"}
	if found := compare(step, after{calls: []journal.Call{reload, told}}, after{calls: []journal.Call{reload}}, false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("Pacemaker tells another instance of that: %v", found)
	}
	colour := on(Any, "crm_resource -r m1 --set-parameter colour -v red")
	if found := compare(colour, after{calls: []journal.Call{call("m1", "stop", 1, 2), call("m1", "start", 3, 4)}}, after{calls: []journal.Call{reload}}, false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("Pacemaker restarts it after a probe: %v", found)
	}
}

func TestCompare_AFailedStartIsStoppedWithWhatItHad(t *testing.T) {
	did := func(started, stopped string) after {
		start, stop := call("r1", "start", 1, 2), call("r1", "stop", 3, 4)
		start.RC, start.Env, stop.Env = 1, map[string]string{"OCF_RESKEY_value": started}, map[string]string{"OCF_RESKEY_value": stopped}
		return after{calls: []journal.Call{start, stop}}
	}
	step := on(Any, "crm_resource -r r1 --set-parameter value -v 7")
	if found := compare(step, did("7", "1"), did("7", "7"), false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("as it was started: %v", found)
	}
	if found := compare(step, did("7", "7"), did("7", "1"), false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("as it was before: %v", found)
	}
	theirs, ours := did("1", "7"), did("1", "1")
	theirs.calls[0].Action, ours.calls[0].Action, ours.began = "reload-agent", "reload-agent", map[where]journal.Call{{"r1", "n1"}: ours.calls[0]}
	if found := compare(step, theirs, ours, false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("as it was before a reload that has failed: %v", found)
	}
	came := call("r1", "migrate_from", 1, 2)
	came.Env = map[string]string{"OCF_RESKEY_value": "7"}
	theirs, ours = did("7", "1"), did("7", "7")
	theirs.calls, ours.calls, ours.began = theirs.calls[1:], ours.calls[1:], map[where]journal.Call{{"r1", "n1"}: came}
	if found := compare(step, theirs, ours, false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("as it has come: %v", found)
	}
}

func TestCompare_WhatDependsOnTheMomentIsChance(t *testing.T) {
	at := func(place string) after { return after{state: state{where: map[string]string{"k4": place}}} }
	step := on(Any, "cibadmin -D -o resources -X '<group id=\"g3\"/>'")
	one, other := at("Started n1, Started n3"), at("Started n1, Started n2")
	if found := compare(step, one, other, true); len(found) != 1 || !found[0].Parted || Explained(found[0]) == nil {
		t.Errorf("the group was still there when the clone was placed: %v", found)
	}
	if found := compare(step, one, other, false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("there was one change only: %v", found)
	}
	if found := compare(step, one, at("Started n1"), true); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("one instance is missing: %v", found)
	}
}

func TestCompare_AFailureMayHaveAllToldOnceMore(t *testing.T) {
	did := func(rc int, told ...string) after {
		stop := call("m1", "stop", 1, 2)
		stop.Node, stop.RC = "n2", rc
		a := after{calls: []journal.Call{stop}}
		for i, what := range told {
			c := call("m1", "notify", 2*i+3, 2*i+4)
			kind, operation, _ := strings.Cut(what, "-")
			c.Env = map[string]string{meta + "notify_type": kind, meta + "notify_operation": operation}
			a.calls = append(a.calls, c)
		}
		return a
	}
	step := on(Any, "crm_resource --move -r c1")
	once, twice := []string{"pre-stop", "post-stop"}, []string{"pre-stop", "post-stop", "pre-stop", "post-stop"}
	if found := compare(step, did(5, once...), did(5, twice...), false); len(found) != 0 {
		t.Errorf("the stop has failed: %v", found)
	}
	if found := compare(step, did(5, "pre-stop"), did(5, once...), false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("Pacemaker has not told all: %v", found)
	}
	if found := compare(step, did(5, once...), did(5, "pre-stop"), false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("Holdfast has not told all: %v", found)
	}
	if found := compare(step, did(0, once...), did(0, twice...), false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("nothing has failed: %v", found)
	}
	theirs, ours := did(5, "pre-start"), did(5, "pre-stop", "pre-start")
	theirs.calls[0].Instance, ours.calls[0].Instance = "r1", "r1"
	ours.calls[2].Env[meta+"notify_stop_uname"] = "n2"
	if found := compare(step, theirs, ours, false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("the DC was fenced for something else: %v", found)
	}
	theirs, ours = did(0, "pre-start"), did(0, "pre-stop", "post-stop", "pre-start")
	if theirs.lost = 1; len(compare(step, theirs, ours, false)) != 1 || Explained(compare(step, theirs, ours, false)[0]) == nil {
		t.Errorf("a node was fenced: %v", compare(step, theirs, ours, false))
	}
}

func TestCompare_WhatWouldRunOnIsNotRemoved(t *testing.T) {
	step := on(Apply, "sed 's/r1/r2/'")
	theirs := after{result: answer(0, "")}
	if found := compare(step, theirs, after{result: answer(1, "hcs: the resource is not managed\nNothing was removed.")}, false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("refused: %v", found)
	}
	if found := compare(step, theirs, after{result: answer(1, "hcs: line 3: no such key")}, false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("failed: %v", found)
	}
}

func TestCompare_AStartMayBeInVain(t *testing.T) {
	did := func(rc int, more ...string) after {
		monitor := call("g1a", "monitor", 1, 2)
		monitor.Node, monitor.RC = "n2", rc
		monitor.Env = map[string]string{meta + "interval": "3000"}
		a := after{calls: []journal.Call{monitor}}
		for i, action := range more {
			c := call("g1b", action, 2*i+3, 2*i+4)
			c.Node = "n2"
			a.calls = append(a.calls, c)
		}
		return a
	}
	step := on(Any, "sleep 4")
	if found := compare(step, did(7), did(7, "start", "stop"), false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("the service before it has failed: %v", found)
	}
	if found := compare(step, did(7), did(7, "start"), false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("it still runs: %v", found)
	}
	if found := compare(step, did(0), did(0, "start", "stop"), false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("nothing has failed: %v", found)
	}
}

func TestCompare_PacemakerMayKeepAnOldFailure(t *testing.T) {
	counts := func(of ...string) after {
		a := after{state: state{attributes: map[string]string{}}}
		for _, op := range of {
			a.state.attributes["n1 fail-count-r1#"+op] = "1"
		}
		return a
	}
	step := on(Any, "crm_resource -r r1 --set-parameter value -v 2")
	if found := compare(step, counts("monitor_3000", "start_0"), counts("start_0"), false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("the resource could not be started again: %v", found)
	}
	if found := compare(step, counts("monitor_3000"), counts(), false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("it could: %v", found)
	}
	if found := compare(step, counts("start_0"), counts("monitor_3000", "start_0"), false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("Holdfast has kept it: %v", found)
	}
}

func TestCompare_ANodeThatStartsTellsOfNobody(t *testing.T) {
	told := func(desc string) after {
		return after{calls: []journal.Call{{Action: "alert", Env: map[string]string{"CRM_alert_kind": "node", "CRM_alert_node": "n1", "CRM_alert_desc": desc}}}}
	}
	step := Step{What: "restart n2"}
	if found := compare(step, told("member"), after{}, false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("n1 was there before: %v", found)
	}
	for _, sides := range [][2]after{{told("lost"), {}}, {{}, told("member")}} {
		if found := compare(step, sides[0], sides[1], false); len(found) != 1 || Explained(found[0]) != nil {
			t.Errorf("%v", found)
		}
	}
}

func TestCompare_AnAgentThatSetsScoresInterruptsOthers(t *testing.T) {
	did := func(config string, actions ...string) after {
		a := after{state: state{config: []string{config}}}
		for i, action := range actions {
			c := call("m1", action, 2*i, 2*i+1)
			c.Env = map[string]string{meta + "notify_type": "pre", meta + "notify_operation": "start"}
			a.calls = append(a.calls, c)
		}
		return a
	}
	step, scores := on(Any, "cibadmin -M"), "nvpair name=promotion_score"
	if found := compare(step, did(scores, "start", "notify", "promote"), did(scores, "start", "promote"), false); len(found) != 0 {
		t.Errorf("another instance was started later: %v", found)
	}
	if found := compare(step, did(scores, "start", "promote"), did(scores, "start"), false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("it was not promoted: %v", found)
	}
	if found := compare(step, did("", "start", "notify", "promote"), did("", "start", "promote"), false); len(found) != 1 || Explained(found[0]) != nil {
		t.Errorf("nobody sets scores: %v", found)
	}
}

func TestCompare_APromotedInstanceIsDemotedBeforeItMoves(t *testing.T) {
	step := on(Any, "crm_standby -N n1 -v on")
	sent, demoted := call("m1", "migrate_to", 1, 2), call("m1", "demote", 3, 4)
	demoted.RC = 7
	theirs, ours := after{calls: []journal.Call{sent, demoted}}, after{calls: []journal.Call{call("m1", "demote", 1, 2), call("m1", "stop", 3, 4)}}
	if found := compare(step, theirs, ours, false); len(found) != 1 || Explained(found[0]) == nil {
		t.Errorf("only Pacemaker sends it away first: %v", found)
	}
	if found := compare(step, ours, theirs, false); !slices.ContainsFunc(found, func(d Difference) bool { return Explained(d) == nil }) {
		t.Errorf("Holdfast does it too: %v", found)
	}
	ours.calls = ours.calls[1:]
	if found := compare(step, theirs, ours, false); !slices.ContainsFunc(found, func(d Difference) bool { return Explained(d) == nil }) {
		t.Errorf("it was not promoted: %v", found)
	}
}
