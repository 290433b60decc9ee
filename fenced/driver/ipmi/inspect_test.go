package ipmi

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/tests/bmc"
)

func TestSimulator_IsIdentifiedAndTellsThePrivilege(t *testing.T) {
	t.Parallel()
	addr, power := simulator(t)
	d := newDriver(t)
	call := func(action string, v device.Verification, more ...device.Param) device.Result {
		params := []device.Param{{Name: "ip", Value: "127.0.0.1"}, {Name: "ipport", Value: strconv.Itoa(addr.Port)},
			{Name: "username", Value: bmc.User}, {Name: "password", Value: bmc.Password}}
		return d.Run(t.Context(), device.Call{Agent: "fence_ipmilan", Action: action, Target: "n1",
			Timeout: time.Minute,
			Params:  append(params, more...), Verification: v})
	}
	const uuid = "674523a1-ab89-efcd-a123-456789abcdef" // the guid of its lan.conf, as dmidecode prints it
	inspect := device.Verification{Inspect: true}
	if o := call(device.Status, inspect).Observation; o == nil || o.Machine.UUID != uuid || o.Problem != "" {
		t.Errorf("the administrator observes %+v", o)
	}

	viewer := []device.Param{{Name: "username", Value: "viewer"}, {Name: "password", Value: "viewer"},
		{Name: "privlvl", Value: "user"}}
	if o := call(device.Status, inspect, viewer...).Observation; o == nil ||
		!strings.Contains(o.Problem, "cannot switch") {
		t.Errorf("the viewer observes %+v", o)
	}
	want(t, call(device.Off, device.Verification{}, viewer...), lrm.Error, 1, "may not do this")

	other := device.Verification{Machine: api.MachineID{UUID: strings.Replace(uuid, "cdef", "cdee", 1)}}
	want(t, call(device.Off, other), lrm.Error, 1, "it controls the machine with UUID "+uuid)
	if !isOn(t, power) {
		t.Fatal("a machine that is not the target was switched off")
	}
	want(t, call(device.Off, device.Verification{Machine: api.MachineID{UUID: uuid}}), lrm.Done, 0)
}
