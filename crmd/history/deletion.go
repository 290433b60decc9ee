package history

import "github.com/holdfast-ha/holdfast/cib/lrm"

// A deletion and the node's earlier reports may cross. The DC then plans with records that no longer exist, and sends
// a monitor or a reload where a probe was due. So the record that shows a resource active outlives the deletion as a
// tombstone, until the next operation has a result. Without it, the history would lack the role and the digest of the
// start, and no later change of the parameters would restart the resource.

// Delete forgets a resource.
func (h *History) Delete(rsc string) {
	if e := h.resources[rsc]; h.Active(rsc) && hasSucceeded(*e.newest) {
		tombstone := &entry{Resource: e.Resource, newest: e.newest}
		if e.newest == e.last {
			tombstone.last = e.newest
		} else {
			tombstone.migrations = append(tombstone.migrations, e.newest)
		}
		h.tombstones[rsc] = tombstone
	}
	delete(h.resources, rsc)
}

func hasSucceeded(op lrm.Op) bool { return op.Status == lrm.Done && (!op.Failed() || foundRunning(op)) }

// openEntry returns the entry for an operation. Anything but a probe builds on the deleted record, and restores it.
func (h *History) openEntry(r Result) *entry {
	e := h.resources[r.Resource.ID]
	if e == nil {
		isProbe := r.Op.Task == "monitor" && r.Op.IntervalMs == 0
		if e = h.tombstones[r.Resource.ID]; e == nil || isProbe {
			e = &entry{}
		}
		h.resources[r.Resource.ID] = e
	}
	e.Resource = r.Resource
	return e
}
