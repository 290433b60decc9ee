package device

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

func TestOrder_ThatHangsMakesWayForCorrectedParameters(t *testing.T) {
	e := ready(t, "ip", "wrong")
	hung, _ := find[Call](e.Step(start, order(0)))
	if !e.Deadline().IsZero() {
		t.Fatalf("an unchanged device has the deadline %v", e.Deadline())
	}
	params := map[string]string{"pcmk_host_list": "n2", "ip": "right"}
	e.Step(start, Configure{Devices: []api.FenceDevice{{ID: "d1", Agent: "fence_x", Params: params}}})
	now := e.Deadline()
	outs := e.Step(now, Wake{})
	kill, _ := find[Kill](outs)
	if done, ok := find[Finished](outs); !ok || done.Result.ok() || kill.Call != hung.ID {
		t.Fatalf("got %+v", outs)
	}
	retry := order(0)
	retry.ID = "o2"
	e.Step(now, retry)
	outs = e.Step(now, Returned{Call: hung.ID, Result: Result{Status: lrm.Error}})
	_, isAnsweredAgain := find[Finished](outs)
	if _, isRetried := find[Call](outs); !isRetried || isAnsweredAgain {
		t.Errorf("got %+v", outs)
	}
}
