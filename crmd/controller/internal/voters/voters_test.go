package voters_test

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/election"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fixture"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/incarnation"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/voters"
)

func TestRebootstrap_WaitsUntilEveryMissingVoterIsDown(t *testing.T) {
	c := fixture.NewLed()
	m := voters.New(c.State, c.Role, c.Incarnations, c.Members)
	lost := []api.Departed{c.LoseLast(), c.LoseLast()}
	c.Role.Step(fixture.Now, election.Wake{})
	for i, d := range lost {
		c.Incarnations.Step(fixture.Now, incarnation.Ended{Node: d.Name, Incarnation: d.Incarnation})
		if out := m.Step(fixture.Now, voters.Wake{}); len(effect.Of[voters.Rebootstrap](out)) != i {
			t.Errorf("with %d of 2 down: %v", i+1, out)
		}
	}
}
