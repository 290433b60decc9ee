package effective

import (
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/pairs"
	"github.com/holdfast-ha/holdfast/sched/rule"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// FindOperation returns an op element of an operations element, nil if there is none.
func FindOperation(ops *cibxml.Element, key rule.Operation, disabledToo bool) *cibxml.Element {
	for e := range ops.Tags("op") {
		if strings.EqualFold(e.Get("name"), key.Name) && (disabledToo || IsEnabled(e)) &&
			ReadInterval(e) == key.IntervalMs {
			return e
		}
	}
	return nil
}

// ReadInterval returns the interval of an op element in milliseconds.
func ReadInterval(op *cibxml.Element) int64 { return parseInterval(op.Get("interval")).Milliseconds() }

// IsEnabled reports whether an op element is in use.
func IsEnabled(op *cibxml.Element) bool {
	v, ok := op.Lookup("enabled")
	return !ok || scalar.IsTrue(v)
}

// ReadOperationMeta returns the meta attributes of an operation. op is its element in ops, or nil.
func ReadOperationMeta(w *rule.World, agent rule.Agent, key rule.Operation,
	op, ops, defaults *cibxml.Element) pairs.Table {
	ctx := &rule.Context{World: w, Agent: &agent, Op: &key}
	meta := ctx.Blocks(nil, defaults, "meta_attributes", "", rule.Keep)
	if key.IntervalMs == 0 && strings.EqualFold(key.Name, "monitor") { // a probe
		if timeout, ok := findFastestMonitor(ops).Lookup("timeout"); ok {
			meta.Set("timeout", timeout)
		}
	}
	if op != nil {
		meta = ctx.Blocks(meta, op, "meta_attributes", "", rule.Replace)
		for _, a := range op.Attrs {
			meta.Set(a.Name, a.Value)
		}
	}
	meta.Remove("id")
	return meta
}

// findFastestMonitor returns the enabled recurring monitor with the smallest interval, nil when there is none.
func findFastestMonitor(ops *cibxml.Element) *cibxml.Element {
	var best *cibxml.Element
	var least int64
	for e := range ops.Tags("op") {
		if !IsEnabled(e) || !strings.EqualFold(e.Get("name"), "monitor") {
			continue
		}
		if ms := ReadInterval(e); ms > 0 && (best == nil || ms < least) {
			best, least = e, ms
		}
	}
	return best
}

// Monitor is a recurring monitor.
type Monitor struct {
	Interval, Timeout time.Duration
	IsForPromoted     bool
}

// Monitors returns the enabled recurring monitors.
func (r *Resource) Monitors() (list []Monitor) {
	for op := range r.findOperations().Tags("op") {
		if ms := ReadInterval(op); ms > 0 && IsEnabled(op) && strings.EqualFold(op.Get("name"), "monitor") {
			timeout := r.readTimeout(rule.Operation{Name: "monitor", IntervalMs: ms})
			list = append(list, Monitor{Interval: time.Duration(ms) * time.Millisecond, Timeout: timeout,
				IsForPromoted: isForPromotedRole(op)})
		}
	}
	return list
}

// Timeout returns the timeout of a start, stop, promote or demote. A nil resource has the built-in default.
func (r *Resource) Timeout(task string) time.Duration {
	if r == nil {
		return scalar.DefaultTimeout * time.Millisecond
	}
	return r.readTimeout(rule.Operation{Name: task})
}

func (r *Resource) readTimeout(key rule.Operation) time.Duration {
	c, ops := r.config, r.findOperations()
	meta := ReadOperationMeta(c.world(), r.Agent, key, FindOperation(ops, key, true), ops, c.Section("op_defaults"))
	return time.Duration(scalar.CapInterval(scalar.Timeout(meta.Get("timeout")))) * time.Millisecond
}

func (r *Resource) findOperations() *cibxml.Element {
	return r.config.lib.Resolve(r.xml.Child("operations"))
}
