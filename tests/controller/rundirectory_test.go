package controller_test

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crmd/worker"
)

// runDirectory has a worker's records. They outlast a restart of crmd, but not a boot.
type runDirectory struct{ started, arrivals map[string]worker.Started }

// store applies the outputs that change a record, and returns all outputs.
func (d *runDirectory) store(outputs []worker.Output) []worker.Output {
	for _, o := range outputs {
		switch o := o.(type) {
		case worker.Remember:
			d.started[o.Started.Resource] = o.Started
		case worker.Forget:
			delete(d.started, o.Rsc)
		case worker.RememberArrival:
			d.arrivals[o.Started.Resource] = o.Started
		case worker.ForgetArrival:
			delete(d.arrivals, o.Rsc)
		}
	}
	return outputs
}

func (s *simulation) bootWorker(node string) {
	s.records[node] = &runDirectory{map[string]worker.Started{}, map[string]worker.Started{}}
	s.restartWorker(node)
}

func (s *simulation) restartWorker(node string) {
	w, records := worker.New(node, newUUID(), 2), s.records[node]
	w.Recall(slices.Collect(maps.Values(records.started)))
	w.RecallArrivals(slices.Collect(maps.Values(records.arrivals)))
	s.workers[node] = w
}
