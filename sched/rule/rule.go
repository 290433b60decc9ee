// Package rule evaluates the rules of a CIB and the blocks of name-value pairs that they guard.
package rule

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/isotime"
	"github.com/holdfast-ha/holdfast/sched/pairs"
	"github.com/holdfast-ha/holdfast/sched/report"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// Agent is compared with rsc_expression elements.
type Agent struct {
	Class, Provider, Type string
}

// Operation is compared with op_expression elements.
type Operation struct {
	Name       string
	IntervalMs int64
}

// World contains what is the same for every rule of one run.
type World struct {
	Now    isotime.Time
	Lib    *Library
	Health scalar.Health
	Log    *report.Log
	// Recheck is the earliest time at which the result of a date rule changes, in seconds since the epoch. It is 0 when
	// none changes.
	Recheck int64
	// Undated is set if the time is unknown. Date expressions are false then.
	Undated bool
}

// At records that something changes at that time.
func (w *World) At(t int64) {
	if t > w.Now.Unix() && (w.Recheck == 0 || t < w.Recheck) {
		w.Recheck = t
	}
}

// Context contains what one rule is evaluated for. If a field is nil or empty, the expressions that need it are false.
type Context struct {
	*World
	// Node contains the attributes of the node for which the rule is evaluated.
	Node pairs.Table
	// HasNode is set when there is a node, which may have no attributes.
	HasNode bool
	Agent   *Agent
	Op      *Operation
	// Source resolves value-source "param" and "meta". With nil, every value is used as it is.
	Source func(source, name string) (string, bool)
	// Expand replaces %0 to %9 in attribute names by the parts of a matched pattern.
	Expand func(name string) string

	// following has the references to rules that are being evaluated.
	following []string
}

// Passes reports whether a rule element is fulfilled.
func (c *Context) Passes(r *cibxml.Element) bool {
	if ref := r.Get("id-ref"); ref != "" {
		if slices.Contains(c.following, ref) {
			c.Log.ConfigError("Invalid Rule %s: it refers to itself", ref)
			return false
		}
		c.following = append(c.following, ref)
		defer func() { c.following = c.following[:len(c.following)-1] }()
	}
	r = c.Lib.Resolve(r)
	if r == nil {
		return false
	}
	either := strings.EqualFold(r.Get("boolean-op"), "or")
	empty := true
	for e := range r.Tags() {
		empty = false
		if c.expression(e) == either {
			return either
		}
	}
	if empty {
		c.Log.ConfigError("Invalid Rule %s: rules must contain at least one expression", r.ID())
	}
	return !either
}

// Active reports whether a block or constraint applies: it has no rules, or one of them is fulfilled.
func (c *Context) Active(e *cibxml.Element) bool {
	active := true
	for r := range e.Tags("rule") {
		if c.Passes(r) {
			return true
		}
		active = false
	}
	return active
}

func (c *Context) expression(e *cibxml.Element) bool {
	switch e.Name {
	case "rule":
		return c.Passes(e)
	case "expression":
		if e.Get("attribute") == "#role" {
			return false // Pacemaker 2.1 never evaluates a rule for a known role
		}
		return c.HasNode && c.attribute(e)
	case "date_expression":
		return !c.Undated && c.date(e)
	case "rsc_expression":
		return c.Agent != nil && c.Agent.matches(e)
	case "op_expression":
		return c.Op != nil && c.Op.matches(e)
	}
	return false
}

func (a *Agent) matches(e *cibxml.Element) bool {
	if v, ok := e.Lookup("class"); ok && v != a.Class {
		return false
	}
	if v, ok := e.Lookup("provider"); ok && v != a.Provider {
		return false
	}
	v, ok := e.Lookup("type")
	return !ok || v == a.Type
}

func (o *Operation) matches(e *cibxml.Element) bool {
	if v, ok := e.Lookup("interval"); ok {
		if ms, ok := isotime.ParseInterval(v); !ok || ms != o.IntervalMs {
			return false
		}
	}
	v, ok := e.Lookup("name")
	return ok && v == o.Name
}
