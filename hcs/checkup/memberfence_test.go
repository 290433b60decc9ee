package checkup_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/hcs/checkup"
)

func TestFind_ReportsAFailingFenceOfAMember(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	for name, c := range map[string]struct {
		change     func(*api.FenceEvent)
		isReported bool
	}{
		"just failed":     {func(*api.FenceEvent) {}, true},
		"not retried":     {func(e *api.FenceEvent) { e.Result.Done -= time.Hour.Milliseconds() }, false},
		"since rebooted":  {func(e *api.FenceEvent) { e.Incarnation-- }, false},
		"cancelled":       {func(e *api.FenceEvent) { e.Result.Status = int(lrm.Cancelled) }, false},
		"asked for by DC": {func(e *api.FenceEvent) { e.Client = api.FenceControllerClient + "1" }, false},
	} {
		failed := api.FenceEvent{Target: "n2", Incarnation: 7, Action: "reboot", Client: "dlm_stonith", Origin: "n1",
			State: api.FenceFailed, Result: api.FenceResult{Done: now.UnixMilli() - 1000, Reason: "no answer"}}
		retry := failed
		retry.State = api.FenceExecuting
		c.change(&failed)
		view := api.View{Members: []api.Member{{Name: "n1", Incarnation: 7}, {Name: "n2", Incarnation: 7}}}
		problems := checkup.Find(checkup.Facts{Corosync: &api.CorosyncStatus{View: view},
			FenceHistory: []api.FenceEvent{retry, failed}, FenceHistoryAt: now})
		isReported := slices.ContainsFunc(problems, func(p checkup.Problem) bool {
			return p.Severity == checkup.Bad && strings.Contains(p.Text, "node n2, which has failed: no answer")
		})
		if isReported != c.isReported {
			t.Errorf("%s: %+v", name, problems)
		}
	}
}
