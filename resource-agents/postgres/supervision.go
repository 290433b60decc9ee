package postgres

import (
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// reportPostmaster tells the cluster which process to supervise. The server's environment is cleared, so the cluster
// cannot find it by the agent's variables. A hung disk is left to disk_timeout, which knows when a failover helps.
func (x process) reportPostmaster() {
	var s ocf.Service
	if p, err := proc.Read(x.postmaster()); err == nil {
		s = ocf.Service{PID: p.PID, Start: p.Start, ChecksDisk: true}
	}
	x.call.ReportService(s)
}
