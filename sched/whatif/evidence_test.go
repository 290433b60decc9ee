package whatif_test

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/graph"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

func TestPlan_FencesANodeWhoseCRMFailsDuringItsShutdown(t *testing.T) {
	in := cluster(t, `The stop of db has no result.

-- nodes --
n1
n2 joining
-- options --
stonith-enabled=true
-- resources --
<dummy id="db"/>
<fence id="power"/>
-- attributes --
n2 shutdown=1
-- history --
n2 db stop 193 op-status=-1 call-id=-1
`)
	status, known := in.Doc.Child("status"), lrm.PlanInput{Unconfirmed: []string{"n2"}}
	in.Doc = in.Doc.WithChild(status, status.WithChild(nil, known.XML()))
	if waiting := whatif.Plan(in, sched.Options{}).WaitingForFence("n2"); !slices.Contains(waiting, "db") {
		t.Errorf("only %v wait for the fence of n2", waiting)
	}
}

func TestPlan_StopsAfterAnInconclusiveProbeWhateverOnFailSays(t *testing.T) {
	for _, onFail := range []string{"ignore", "block", "fence"} {
		g := whatif.Plan(cluster(t, `An earlier stop was interrupted.

-- nodes --
n1
n2 standby=on
-- options --
stonith-enabled=true
-- resources --
<dummy id="db"/>
<fence id="power"/>
-- op_defaults --
<meta_attributes id="d"><nvpair id="f" name="on-fail" value="`+onFail+`"/></meta_attributes>
-- history --
n2 db monitor 1 crm-debug-origin=`+lrm.OriginInconclusive+"\n"), sched.Options{}).Transition.Graph(0)
		stops := func(s *graph.Synapse) bool { return s.Action.Key == "db_stop_0" && s.Action.Kind == graph.Resource }
		if !slices.ContainsFunc(g.Synapses, stops) || len(g.FindFenced()) > 0 {
			t.Errorf("on-fail=%s: db is not stopped, or a node is fenced: %v", onFail, g.FindFenced())
		}
	}
}

func TestPlan_RestartsAFailedGuestWhoseConnectionIsAlreadyStopping(t *testing.T) {
	const failure = "n1 g1 asyncmon 1"
	for history, restarts := range map[string]bool{
		failure: true,
		"":      false,
		failure + " " + lrm.AttrStoppedSince + "=true":                       false,
		failure + "\nn1 g1 migrate_to 0 migrate_source=n1 migrate_target=n2": false,
	} {
		in := cluster(t, `The stop of the connection is in flight.

-- nodes --
n1
n2
g1 remote
-- resources --
<dummy id="vm" meta="remote-node=g1 resource-stickiness=1"/>
-- history --
n1 vm start
n1 g1 start
`+history+"\n")
		stop := lrm.InFlight{Place: lrm.Place{Node: "n1", Resource: "g1"}, Task: "stop",
			Key: lrm.Key{Transition: 99, UUID: "u"}}
		status, known := in.Doc.Child("status"), lrm.PlanInput{InFlight: []lrm.InFlight{stop}}
		in.Doc = in.Doc.WithChild(status, status.WithChild(nil, known.XML()))
		g := whatif.Plan(in, sched.Options{}).Transition.Graph(0)
		got := slices.ContainsFunc(g.Synapses, func(s *graph.Synapse) bool { return s.Action.Key == "vm_stop_0" })
		if got != restarts {
			t.Errorf("after %q, the container is restarted: %t", history, got)
		}
	}
}
