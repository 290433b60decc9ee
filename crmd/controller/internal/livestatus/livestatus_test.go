package livestatus_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// Package status edits the XML itself, and so is an independent model.
func TestSection_RendersWhatEditingTheXMLGives(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	s, model := livestatus.New(), status.Empty()
	for step := range 3000 {
		id := api.NodeID(1 + random.IntN(3))
		key, name := status.NodeOf(id, "n"+id.String()), fmt.Sprint("r", random.IntN(6))
		n := s.Ensure(key)
		n.Update(livestatus.Joined("test"))
		model = status.SetState(model, key, status.State{InCCM: "true", CRMD: "online", Join: "member",
			Expected: "member", Origin: "test"})
		history := cibxml.New("lrm_resource", "id", name, "type", fmt.Sprint(step))
		n.SetResource(livestatus.NewResource(history)) // before any attribute, as when a node joins
		model = status.SetResource(model, key, name, history)
		switch other := fmt.Sprint("r", random.IntN(6)); random.IntN(12) {
		case 0:
			n.MarkFenced()
			model = status.Fenced(model, key)
		case 1:
			s.Load(s.XML().Clone())
		case 2, 3:
			n.SetAttribute("", name, other)
			model = status.SetAttr(model, key, "", name, other)
		case 4:
			n.UnsetAttribute(name)
			model = status.UnsetAttr(model, key, name)
		case 5, 6, 7:
			n.DeleteResource(other)
			model = status.SetResource(model, key, other, nil)
		}
		if !s.XML().Equal(model) {
			t.Fatalf("step %d:\n got %s\nwant %s", step, s.XML().Compact(), model.Compact())
		}
	}
}

func TestLoad_KeepsWhatItDoesNotKnowButNoPlanInput(t *testing.T) {
	const node = `<node_state id="1" uname="n1" node_fenced="5"%s><extra/></node_state><tickets/><other/>`
	e, err := cibxml.Parse("<status>" + fmt.Sprintf(node, "") + "<" + lrm.PlanInputTag + "/></status>")
	if err != nil {
		t.Fatal(err)
	}
	s := livestatus.New()
	s.Load(e)
	s.Nodes()[0].Update(livestatus.State{Join: livestatus.Down})
	if got, want := s.XML().Compact(), "<status>"+fmt.Sprintf(node, ` join="down"`)+"</status>"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
