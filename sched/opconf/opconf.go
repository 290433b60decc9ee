// Package opconf reads the configuration of operations: meta attributes, parameters and on-fail. It computes the digests
// that show whether the configuration has changed since an operation ran.
package opconf

import (
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/sched/isotime"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/pairs"
	"github.com/holdfast-ha/holdfast/sched/rule"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// Resolver answers questions about operations and keeps the answers. It belongs to one run. The times at which rules change
// are recorded in World.
type Resolver struct {
	World *rule.World
	// Sanitized: the input is not from a running cluster, so that parameters may have been removed from it.
	Sanitized bool

	m    *model.Model
	ops  [][]*Conf     // by Resource.Index
	rscs []*parameters // by Resource.Index

	digests map[digestKey]Digests
}

// New makes the resolver of a run. Resources may be added to the model while it is in use.
func New(m *model.Model, world *rule.World) *Resolver {
	return &Resolver{World: world, m: m}
}

// Conf is the configuration of one operation of one resource.
type Conf struct {
	Name       string
	IntervalMs int64
	// XML is the op element, nil when the operation is not configured.
	XML *cibxml.Element
	// Meta are the operation's meta attributes, with times in milliseconds.
	Meta  pairs.Table
	Needs model.Needs
	// onFail is the configured response, "" when the default applies.
	onFail string
}

// Op returns the configuration of an operation on a node. Without one rules about nodes are false.
func (v *Resolver) Op(r *model.Resource, name string, intervalMs int64, n *model.Node) *Conf {
	if n != nil && ownTimeout(r, name, intervalMs) && v.hasRules(r) {
		return v.build(r, name, intervalMs, Find(r, name, intervalMs, true), n)
	}
	for len(v.ops) <= r.Index {
		v.ops = append(v.ops, make([][]*Conf, max(len(v.m.All), r.Index+1)-len(v.ops))...)
	}
	for _, c := range v.ops[r.Index] {
		if c.Name == name && c.IntervalMs == intervalMs {
			return c
		}
	}
	c := v.build(r, name, intervalMs, Find(r, name, intervalMs, true), nil)
	v.ops[r.Index] = append(v.ops[r.Index], c)
	return c
}

// Find returns the op element of an operation, nil when there is none.
func Find(r *model.Resource, name string, intervalMs int64, disabledToo bool) *cibxml.Element {
	if e := find(r, name, intervalMs, disabledToo); e != nil {
		return e
	}
	// the operations migrate and notify do not exist, but their entries configure the operations that belong to them
	switch key := r.ID + "_" + name; {
	case strings.Contains(key, "migrate_to") || strings.Contains(key, "migrate_from"):
		return find(r, "migrate", 0, disabledToo)
	case strings.Contains(key, "_notify"):
		return find(r, "notify", 0, disabledToo)
	}
	return nil
}

func find(r *model.Resource, name string, intervalMs int64, disabledToo bool) *cibxml.Element {
	return effective.FindOperation(r.Ops, rule.Operation{Name: name, IntervalMs: intervalMs}, disabledToo)
}

// ownTimeout reports whether a parameter of the resource sets the timeout of an operation, such as pcmk_monitor_timeout of
// fence devices.
func ownTimeout(r *model.Resource, name string, intervalMs int64) bool {
	return r.FenceDevice && (IsProbe(name, intervalMs) || strings.EqualFold(name, "start"))
}

// Interval is an op element's interval in milliseconds.
func Interval(op *cibxml.Element) int64 { return effective.ReadInterval(op) }

// Enabled reports whether an op element is in use.
func Enabled(op *cibxml.Element) bool { return effective.IsEnabled(op) }

// IsProbe reports whether an operation only looks whether the resource is active.
func IsProbe(name string, intervalMs int64) bool {
	return intervalMs == 0 && strings.EqualFold(name, "monitor")
}

func (v *Resolver) build(r *model.Resource, name string, intervalMs int64, op *cibxml.Element, n *model.Node) *Conf {
	c := &Conf{Name: name, IntervalMs: intervalMs, XML: op}
	key := rule.Operation{Name: name, IntervalMs: intervalMs}
	c.Meta = effective.ReadOperationMeta(v.World, r.Agent, key, op, r.Ops, v.m.OpDefaults)
	if intervalMs > 0 {
		c.Meta.Set("interval", strconv.FormatInt(intervalMs, 10))
	} else {
		c.Meta.Remove("interval")
	}
	if ownTimeout(r, name, intervalMs) {
		if t, ok := v.Params(r, n).Lookup("pcmk_monitor_timeout"); ok {
			c.Meta.Set("timeout", t)
		}
	}
	c.Meta.Set("timeout", strconv.FormatInt(scalar.Timeout(c.Meta.Get("timeout")), 10))
	c.Needs = needs(r, name)
	c.onFail = v.configuredResponse(r, c)
	if strings.EqualFold(c.onFail, "block") {
		c.Meta.Set("on-fail", "block")
	}
	v.startDelay(c)
	return c
}

func needs(r *model.Resource, name string) model.Needs {
	switch {
	case !strings.EqualFold(name, "start") && !strings.EqualFold(name, "promote"):
		return model.NeedsNothing
	case r.NeedsFencing:
		return model.NeedsFencing
	case r.NeedsQuorum:
		return model.NeedsQuorum
	}
	return model.NeedsNothing
}

// startDelay normalises start-delay. With an origin, it computes the delay so that the operation runs at multiples of its
// interval from there.
func (v *Resolver) startDelay(c *Conf) {
	if s, ok := c.Meta.Lookup("start-delay"); ok {
		ms, _ := scalar.ParseMillis(s)
		c.Meta.Set("start-delay", strconv.FormatInt(max(ms, 0), 10))
		return
	}
	s, ok := c.Meta.Lookup("interval-origin")
	if !ok || c.IntervalMs == 0 {
		return
	}
	origin, ok := isotime.Parse(s, v.World.Now)
	if !ok {
		v.World.Log.ConfigError("Ignoring 'interval-origin' for operation '%s' because '%s' is not valid", c.XML.ID(), s)
		return
	}
	every := c.IntervalMs / 1000
	if every == 0 {
		return
	}
	passed := (v.World.Now.Unix() - origin.Unix()) % every
	delay := -passed
	if passed > 0 {
		delay += every
	}
	c.Meta.Set("start-delay", strconv.FormatInt(delay*1000, 10))
}

// Extra evaluates the instance attributes of an operation for a node.
func (v *Resolver) Extra(c *Conf, n *model.Node) pairs.Table {
	if c.XML == nil || c.XML.Child("instance_attributes") == nil {
		return nil
	}
	ctx := &rule.Context{World: v.World, Node: n.Attrs, HasNode: true}
	return ctx.Blocks(nil, c.XML, "instance_attributes", "", rule.Keep)
}
