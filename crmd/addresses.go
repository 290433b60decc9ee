package crmd

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/executor"
)

// addressAgents are the agents of floating addresses, as provider:type. Their stop touches no disk, so it cannot hang
// on a node that has lost its storage.
var addressAgents = []string{"holdfast:vip", "heartbeat:IPaddr2", "heartbeat:IPaddr", "heartbeat:IPv6addr"}

// addressStopTimeout bounds how long a fenced node stays for its addresses.
const addressStopTimeout = 5 * time.Second

// dropAddresses stops the floating addresses of a node that was fenced from its disks and still runs. Otherwise clients
// would stay with it, and no other node could take the addresses. Nothing else is executed from now on. It returns a
// function that waits for the stops. Only the loop calls it.
func (o *operations) dropAddresses() (wait func(context.Context)) {
	o.fenced = true
	var stopping []string
	for _, r := range o.worker.Running() {
		if r.Class != "ocf" || !slices.Contains(addressAgents, r.Provider+":"+r.Type) {
			continue
		}
		_, err := o.exec.Submit(executor.Op{Rsc: r.ID, Class: r.Class, Provider: r.Provider, Type: r.Type, Task: "stop",
			TimeoutMs: addressStopTimeout.Milliseconds(), Params: o.worker.Parameters(r.ID)})
		if err != nil {
			o.log.Error("cannot remove a floating address from this fenced node", "resource", r.ID, "err", err)
			continue
		}
		o.log.Warn("removing a floating address from this fenced node", "resource", r.ID)
		stopping = append(stopping, r.ID)
	}
	busy := func(p executor.Pending) bool { return p.Op.Task == "stop" && slices.Contains(stopping, p.Op.Rsc) }
	return func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, addressStopTimeout)
		defer cancel()
		for ctx.Err() == nil && slices.ContainsFunc(o.exec.Pending(), busy) {
			select {
			case <-time.After(10 * time.Millisecond):
			case <-ctx.Done():
			}
		}
	}
}
