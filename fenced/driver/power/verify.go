package power

import (
	"context"
	"fmt"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/driver/native"
	"github.com/holdfast-ha/holdfast/fenced/internal/identity"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
)

// Inspector is a Switch that can tell which machine it controls.
type Inspector interface {
	// Identify returns the machine's identifiers, as far as the BMC tells them. It delays a fence, so it is quick.
	Identify(ctx context.Context) api.MachineID
	// Inspect also checks that the account may switch the power.
	Inspect(ctx context.Context) api.FenceObservation
}

// Perform is Run with the call's verification: it does not switch off a machine that is not the target, and it answers
// an inspection.
func (p Procedure) Perform(ctx context.Context, call device.Call) device.Result {
	v, open := call.Verification, p.Open
	fences := call.Action == device.Off || call.Action == device.Reboot
	var seen *api.FenceObservation
	p.Open = func(ctx context.Context) (Switch, error) {
		s, err := open(ctx)
		bmc, ok := s.(Inspector)
		switch {
		case err != nil || !ok:
		case v.Inspect:
			o := bmc.Inspect(ctx)
			seen = &o
		case fences && identity.Describe(v.Machine) != "":
			if found := bmc.Identify(ctx); identity.CompareMachines(found, v.Machine) == identity.Different {
				s.Close()
				return nil, &native.Problem{Subject: p.Who, Remedy: "correct the address of the device",
					Cause: fmt.Sprintf("it controls the machine with %s, but %s has %s",
						identity.Describe(found), call.Target, identity.Describe(v.Machine))}
			}
		}
		return s, err
	}
	r := p.Run(ctx, call.Action)
	r.Observation = seen
	return r
}
