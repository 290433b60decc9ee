package livestatus

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// Resource is the operation history of a resource on one node. It is immutable.
type Resource struct {
	id  string
	xml *cibxml.Element
	ops []lrm.Op // nil until they are read
}

// NewResource wraps an lrm_resource element.
func NewResource(e *cibxml.Element) *Resource { return &Resource{id: e.ID(), xml: e} }

// ParseResource reads an lrm_resource element from a node's report. An older version copies control characters from an
// agent's output into it; they are replaced, because without the result the operation would time out.
func ParseResource(text string) (*Resource, error) {
	e, err := cibxml.Parse(text)
	if err != nil {
		e, err = cibxml.Parse(strings.Map(func(r rune) rune {
			if r < ' ' && r != '\n' || r == 0xFFFE || r == 0xFFFF {
				return '?'
			}
			return r
		}, text))
	}
	if err != nil {
		return nil, err
	}
	return NewResource(e), nil
}

// ID is the resource's name in the history. Only instances of globally unique clones have a number there.
func (r *Resource) ID() string { return r.id }

func (r *Resource) element() *cibxml.Element {
	if r == nil {
		return nil
	}
	return r.xml
}

// IsFenceDevice reports whether the resource is of class stonith.
func (r *Resource) IsFenceDevice() bool { return r.element().Get("class") == "stonith" }

// IsLocked reports whether a clean shutdown has locked the resource to its node.
func (r *Resource) IsLocked() bool {
	at := r.element().Get("shutdown-lock")
	return at != "" && at != "0"
}

// Ops returns the operations. The caller must not change them.
func (r *Resource) Ops() []lrm.Op {
	if r == nil {
		return nil
	}
	if r.ops == nil {
		r.ops = make([]lrm.Op, 0, len(r.xml.Children))
		for e := range r.xml.Tags("lrm_rsc_op") {
			r.ops = append(r.ops, lrm.ParseOp(e))
		}
	}
	return r.ops
}

// findOp returns the record named RESOURCE_suffix_0. It parses no other.
func (r *Resource) findOp(suffix string) *lrm.Op {
	if r == nil {
		return nil
	}
	for e := range r.xml.Tags("lrm_rsc_op") {
		if rest, ok := strings.CutPrefix(e.ID(), r.id); ok && rest == suffix {
			op := lrm.ParseOp(e)
			return &op
		}
	}
	return nil
}

// Last returns the last operation that does not recur, nil if there is none.
func (r *Resource) Last() *lrm.Op { return r.findOp("_last_0") }

// LastFailure returns the last failed operation, nil if there is none.
func (r *Resource) LastFailure() *lrm.Op { return r.findOp("_last_failure_0") }

// MigrateTo returns the record of the last live migration from this node, nil if there is none.
func (r *Resource) MigrateTo() *lrm.Op { return r.findOp("_migrate_to_0") }

// MigrateFrom returns the record of the last live migration to this node, nil if there is none.
func (r *Resource) MigrateFrom() *lrm.Op { return r.findOp("_migrate_from_0") }

// HasOp reports whether any operation satisfies a condition.
func (r *Resource) HasOp(matches func(lrm.Op) bool) bool {
	return slices.ContainsFunc(r.Ops(), matches)
}

// IsActive reports whether the resource may be running.
func (r *Resource) IsActive() bool { return r.IsChanging() || r.HasActiveResult() }

// IsChanging reports whether the node has yet to report the result of a start, stop or other change. Its record has
// replaced the one that said whether the resource runs.
func (r *Resource) IsChanging() bool {
	return r.HasOp(func(op lrm.Op) bool { return op.Task != "monitor" && (op.Status == lrm.Pending || op.CallID < 0) })
}

// HasActiveResult reports whether the last reported result may have left the resource running. False does not mean
// that it is stopped: see IsActive.
func (r *Resource) HasActiveResult() bool {
	var last lrm.Op
	for _, op := range r.Ops() {
		if op.IntervalMs == 0 && op.CallID >= last.CallID && op.Task != "notify" {
			last = op
		}
	}
	switch last.Task {
	case "":
		return false
	case "monitor": // as for the scheduler, a failed probe counts as active unless the resource cannot run there
		return !slices.Contains([]lrm.RC{lrm.RCNotRunning, lrm.RCNotInstalled, lrm.RCInvalidParam}, last.RC) &&
			last.Status != lrm.Pending && last.Status != lrm.NotInstalled
	case "stop", "migrate_to":
		// Without its agent nobody can find out. That must not keep the resource in the status forever.
		return last.Failed() && last.Origin != lrm.OriginNeverRan && last.RC != lrm.RCNotInstalled
	}
	return true
}

// WithOp returns the history with a record added, or replaced if one has the same id.
func (r *Resource) WithOp(op lrm.Op) *Resource {
	return NewResource(r.xml.WithChild(r.xml.Find("lrm_rsc_op", op.ID), op.XML()))
}

// AsStarted returns a history that makes the scheduler stop the resource, or fence its node. It would retry no failed
// stop, and take an unfinished one for done.
func (r *Resource) AsStarted() *Resource {
	op := cmp.Or(r.Last(), r.MigrateFrom(), r.MigrateTo())
	if op == nil || op.Task != "stop" && r.HasActiveResult() {
		return r
	}
	op.ID, op.Key, op.Task = r.ID()+"_last_0", lrm.OpKey(r.ID(), "start", 0), "start"
	op.Status, op.RC, op.Transition.TargetRC, op.ExitReason = lrm.Done, lrm.RCOK, lrm.RCOK, ""
	op.CallID = max(op.CallID, 0)
	return r.WithoutOps().WithOp(*op)
}

// WithoutOps returns the history without any record.
func (r *Resource) WithoutOps() *Resource { return NewResource(r.xml.WithChildren(nil)) }

// WithPending returns the history as the node will report it when it has begun an operation.
func (r *Resource) WithPending(op lrm.InFlight) *Resource {
	return NewResource(op.Begin(r.element(), "ordered"))
}

// TrimInstance returns a resource's name without the number of a clone instance.
func TrimInstance(name string) string {
	at := strings.LastIndexByte(name, ':')
	if at < 0 || at == len(name)-1 || strings.Trim(name[at+1:], "0123456789") != "" {
		return name
	}
	return name[:at]
}

// IsInstance reports whether a name from the history is that of an instance of a globally unique clone.
func IsInstance(name string) bool { return TrimInstance(name) != name }

// IsProbe reports whether an operation is a monitor that does not recur.
func IsProbe(op lrm.Op) bool { return op.Task == "monitor" && op.IntervalMs == 0 }

// Activates reports whether a task may leave more running on a node than before.
func Activates(task string) bool {
	return task == "start" || task == "promote" || task == "migrate_to" || task == "migrate_from"
}
