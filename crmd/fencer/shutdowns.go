package fencer

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// Shutdowns is what this node knows of the absent ones.
type Shutdowns interface {
	// ListLeftActive returns the nodes that have shut down cleanly and left resources running.
	ListLeftActive() []string
	// ListUnseen returns the nodes that have not been members since this node's corosyncd started.
	ListUnseen() []string
}

// absences are the unseen nodes that were in maintenance, and so may have left resources running after this node had
// stopped. They stay listed when maintenance ends, because that is when they are fenced.
type absences struct{ nodes []string }

// update returns api.FenceConfig.LeftActive.
func (a *absences) update(known Shutdowns, config *effective.Config) []string {
	if known == nil {
		return nil
	}
	a.nodes = slices.DeleteFunc(known.ListUnseen(), func(node string) bool {
		return !slices.Contains(a.nodes, node) && !config.Options().Maintenance &&
			!value.IsTrue(config.NodeAttributes(node).Get("maintenance"))
	})
	return slices.Concat(known.ListLeftActive(), a.nodes)
}
