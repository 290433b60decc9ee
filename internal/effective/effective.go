// Package effective answers which value a setting has, after rules, id-ref, templates, inheritance and defaults.
//
// The functions that take a rule.World define the precedence. The scheduler calls them while it builds its model.
// Everything else uses Config, which calls the same functions and needs neither a status section nor a placement.
package effective

import (
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/isotime"
	"github.com/holdfast-ha/holdfast/sched/pairs"
	"github.com/holdfast-ha/holdfast/sched/rule"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// Config is a configuration at one moment. It is immutable, indexed on demand, and safe for concurrent use.
type Config struct {
	conf   *cibxml.Element
	schema string
	now    time.Time
	lib    *rule.Library

	options   func() *Options
	resources func() *resourceIndex
	rules     func() ruleSummary
}

// New returns the view of a CIB or of its configuration element. nil is an empty configuration. Date rules use the
// time zone of now.
func New(doc *cibxml.Element, now time.Time) *Config {
	conf := findConfiguration(doc)
	c := &Config{conf: conf, schema: doc.Get("validate-with"), now: now, lib: rule.NewLibrary(conf)}
	c.options = sync.OnceValue(func() *Options {
		return ReadOptions(c.newWorld(scalar.Health{}), conf.Child("crm_config"), c.schema)
	})
	c.resources = sync.OnceValue(c.indexResources)
	c.rules = sync.OnceValue(c.summarizeRules)
	return c
}

// NewUndated returns a view in which date expressions are false. It is for callers without a clock, and for what no
// rule can change, such as the agent of a resource.
func NewUndated(doc *cibxml.Element) *Config { return New(doc, time.Time{}) }

// IsViewOf reports whether c was made of the very configuration element of doc. c may be nil.
func (c *Config) IsViewOf(doc *cibxml.Element) bool {
	return c != nil && c.conf == findConfiguration(doc) && c.schema == doc.Get("validate-with")
}

// Refresh returns c if it is still the view of doc at that time, and otherwise a new view. c may be nil.
func (c *Config) Refresh(doc *cibxml.Element, now time.Time) *Config {
	if !c.IsViewOf(doc) {
		return New(doc, now)
	}
	// Rules follow the wall clock, which may be set back.
	if r := c.rules(); r.isDated && now.Unix() < c.now.Unix() || r.nextChange != 0 && now.Unix() >= r.nextChange {
		return New(doc, now)
	}
	return c
}

// Options returns the cluster options. The caller must not change them.
func (c *Config) Options() *Options { return c.options() }

// Attributes evaluates the sets of one kind in an element that inherits nothing, such as an alert.
func (c *Config) Attributes(e *cibxml.Element, tag string) pairs.Table {
	ctx := rule.Context{World: c.world()}
	return ctx.Blocks(nil, e, tag, "", rule.Keep)
}

// Section returns a section of the configuration as it is written.
func (c *Config) Section(name string) *cibxml.Element { return c.conf.Child(name) }

func findConfiguration(doc *cibxml.Element) *cibxml.Element {
	if doc != nil && doc.IsTag("configuration") {
		return doc
	}
	return doc.Child("configuration")
}

// world is new for each evaluation, because rules write to it.
func (c *Config) world() *rule.World { return c.newWorld(c.Options().Health) }

func (c *Config) newWorld(health scalar.Health) *rule.World {
	return &rule.World{Now: isotime.FromUnix(c.now.Unix(), c.now.Location()), Undated: c.now.IsZero(), Lib: c.lib,
		Health: health}
}
