package failover

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab"
)

// awaitOutput repeats a shell command until it prints a text.
func (w *world) awaitOutput(n *lab.Node, command, want string) {
	w.T.Helper()
	w.Until(command+" prints "+want, func(ctx context.Context) (bool, error) {
		out, _ := n.Exec(ctx, "sh", "-c", command+" 2>&1; true")
		return strings.Contains(out, want), errors.New(out)
	})
}

func (w *world) runShell(n *lab.Node, command string) string {
	w.T.Helper()
	out, err := n.Exec(w.Ctx, "sh", "-ec", command)
	w.Must(err)
	return out
}

func (w *world) awaitVoters() {
	for _, n := range w.Nodes() {
		w.Until(n.Name+" knows all voters", func(ctx context.Context) (bool, error) {
			crmd, st := n.Client("crmd"), api.CRMStatus{}
			defer crmd.Close()
			err := crmd.Call(ctx, "GET", api.PathCRMStatus, nil, &st)
			return len(st.Voters) == len(w.Nodes()), err
		})
	}
}

// onTwoAndThree runs a procedure of docs/recovery.md on n1, in a cluster in which every node votes.
func onTwoAndThree(t *testing.T, procedure func(w *world, n1 *lab.Node, others []*lab.Node)) {
	for _, size := range []int{2, 3} {
		t.Run(strconv.Itoa(size), func(t *testing.T) {
			w := start(t, size, 1)
			w.awaitVoters()
			procedure(w, w.Nodes()[0], w.Nodes()[1:])
			w.Once()
		})
	}
}

func TestRecovery_SurvivorRepairsItsFenceDevice(t *testing.T) {
	onTwoAndThree(t, func(w *world, n1 *lab.Node, others []*lab.Node) {
		w.runShell(n1, "crm_resource -r power -p pcmk_host_list -v n1")
		w.Idle()
		for _, n := range others {
			w.lose(n)
		}
		w.awaitOutput(n1, "hcs quorum status", ": 1 of ")
		if len(others) > 1 {
			w.runShell(n1, "hcs quorum expected-votes 1 --yes")
		}
		const ban = `cibadmin -C -o constraints -X '<rsc_location id="peer" rsc="j1" node="n2" score="-INFINITY"/>'`
		w.awaitOutput(n1, "hcs status", "until the missing nodes are fenced")
		w.awaitOutput(n1, ban+" --timeout 2", "hcs stonith update")

		w.runShell(n1, ban+` --timeout 120 & hcs stonith update power pcmk_host_list="n1 n2 n3"; wait $!`)
		w.awaitOutput(n1, "hcs config history", "hcs stonith update power")
		w.awaitOutput(n1, "crm_resource -W -r j1", "running on: n1")
	})
}

func TestRecovery_OnlyOneNodeSurvivesAPowerCut(t *testing.T) {
	onTwoAndThree(t, func(w *world, n1 *lab.Node, others []*lab.Node) {
		w.lose(n1)
		w.awaitOutput(others[0], "hcs node attribute n2 note=missed && echo written", "written")
		w.awaitOutput(others[0], "hcs config history", "note=missed")
		w.Idle()
		var names []string
		for _, n := range others {
			w.lose(n)
			names = append(names, n.Name)
		}
		w.Must(n1.PowerOn(w.Ctx))
		w.awaitOutput(n1, "cibadmin -Q", "j1")
		w.awaitOutput(n1, "hcs quorum status", "no quorum")

		out := w.runShell(n1, "hcs node give-up --yes "+strings.Join(names, " "))
		if !strings.Contains(out, "are lost") {
			w.T.Errorf("give-up does not say what may be lost: %s", out)
		}
		w.runShell(n1, "hcs node attribute n1 note=kept; hcs cluster token")
		w.awaitOutput(n1, "crm_resource -W -r j1", "running on: n1")

		w.Must(others[0].PowerOn(w.Ctx)) // after all
		w.awaitOutput(others[0], "cibadmin -Q -o nodes", "kept")
		w.awaitOutput(others[0], "hcs alarms", "LOST")
		w.awaitOutput(n1, "hcs config history", "Discarded")
	})
}
