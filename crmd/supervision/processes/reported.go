package processes

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// reported lists the processes of the service that a resource's agent has reported: its programs, which are the main
// processes, then their wrappers, then their oldest children. It is empty without a report of a live process.
func (f *Finder) reported(r Resource) []Process {
	if r.ReportDir == "" {
		return nil
	}
	service, ok := proc.ReadService(r.ReportDir, r.ID)
	if !ok {
		return nil
	}
	root, err := proc.Read(service.PID)
	if err != nil || root.Start != service.Start {
		return nil
	}
	all := make([]proc.Process, 0, len(f.known))
	for _, o := range f.known {
		all = append(all, o.Process)
	}
	slices.SortFunc(all, func(a, b proc.Process) int {
		return cmp.Or(cmp.Compare(a.Start, b.Start), cmp.Compare(a.PID, b.PID))
	})
	programs, wrapping := proc.Unwrap(root, all)
	workers := slices.DeleteFunc(all, func(child proc.Process) bool {
		return !slices.ContainsFunc(programs, func(p proc.Process) bool { return p.PID == child.PPID })
	})
	var out []Process
	for i, p := range slices.Concat(programs, wrapping, workers) {
		out = append(out, Process{Resource: r.ID, PID: p.PID, Start: p.Start, Comm: p.Comm, Main: i < len(programs),
			ChecksDisk: service.ChecksDisk})
	}
	return out[:min(len(out), most)]
}
