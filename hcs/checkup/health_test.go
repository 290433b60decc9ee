package checkup_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/checkup"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/tests/sketch"
)

func TestJudgeHealth_ARestrictedUserSeesAnOutageWithoutGuessedCauses(t *testing.T) {
	s, err := sketch.Read(txtar.Parse([]byte("The fence device is hidden.\n-- nodes --\nn1\n" +
		"-- options --\nstonith-enabled=true\n-- resources --\n" +
		`<primitive id="site" class="ocf" provider="pacemaker" type="Dummy"/>`)))
	if err != nil {
		t.Fatal(err)
	}
	now := time.Unix(sketch.Now, 0).UTC()
	d, err := state.Diagnose(s.CIB, now)
	if err != nil {
		t.Fatal(err)
	}
	facts := checkup.Facts{Cluster: state.Read(s.CIB, now), Diagnosis: d, Partial: true}
	problems := checkup.Find(facts)
	if health := checkup.JudgeHealth(facts, problems); health != checkup.Unavailable ||
		problems[0].Text != "site does not run" || strings.Contains(fmt.Sprint(problems), "fence") {
		t.Errorf("%s: %+v", health, problems)
	}
}

func TestFind_NamesAMissingOwnAddressBeforeTheLostQuorum(t *testing.T) {
	status := &api.CorosyncStatus{Name: "n3", UnboundAddresses: []string{"192.0.2.3"}}
	problems := checkup.Find(checkup.Facts{Corosync: status})
	if problems[0].Text != "no interface of this machine has the cluster address 192.0.2.3 of n3" {
		t.Errorf("%+v", problems)
	}
}
