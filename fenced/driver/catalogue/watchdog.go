package catalogue

import (
	"github.com/holdfast-ha/holdfast/fenced/driver/param"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
)

// Watchdog is the agent of a device that says which nodes are fenced by their own watchdogs. The fencer itself waits
// for those; the agent exists so that the device can be configured, started and monitored.
func Watchdog() *param.Agent {
	return &param.Agent{
		Name: "fence_watchdog", Short: "Nodes that reset themselves by their watchdogs",
		Long: "Lists the nodes (pcmk_host_list) that count as fenced once they have been lost for " +
			"stonith-watchdog-timeout, because their watchdog has reset them. They must run sbd.",
		Actions: []param.Action{{Name: device.On}, {Name: device.Off}, {Name: device.Reboot}, {Name: device.Monitor}, {Name: "metadata"}, {Name: "validate-all"}},
		Params: append(param.Fencing(), param.Plug(false, "Ignored; accepted for compatibility"),
			param.Spec{Name: "nodename", Kind: param.String, Text: "Ignored; accepted for compatibility"}),
	}
}
