package history

// TrimToLastChange deletes all but the record of the start, reload or change of role that has just succeeded. It does
// nothing and returns false if the newest operation is another one.
func (h *History) TrimToLastChange(rsc string) bool {
	e := h.resources[rsc]
	if !h.Active(rsc) || e.newest != e.last || e.last.Task == "monitor" || e.last.Failed() {
		return false
	}
	e.lastFailure, e.migrations, e.recurring = nil, nil, nil
	return true
}
