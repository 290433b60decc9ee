// Package crm converts the sections of a cluster file that describe resources to the configuration of a CIB.
package crm

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/clusterfile/watch"
)

// Source is what Read needs in addition to the file.
type Source struct {
	// Agents are the agents on this machine. With nil, agents are not checked.
	Agents agent.Catalogue
	// Secret reads the file for a parameter that is written as { file = "..." }. With nil, the value is the path.
	Secret func(path string) (string, error)
	// Live is the cluster's <configuration>, or nil. What agents object to is only advice where the cluster has it already.
	Live *cibxml.Element
	// Exported says that the file is a cluster's unedited export. All objections of agents are then only advice.
	Exported bool
}

// Config is the part of the file that the CRM uses.
type Config struct {
	// Configuration is the CIB's section of that name.
	Configuration *cibxml.Element
	// Watch says how the nodes are monitored.
	Watch watch.Settings
	// Secrets are the parameters whose values come from files. These values are not shown.
	Secrets []Secret
	// Advice lists things that are allowed but probably not intended.
	Advice []Advice
}

// Secret names a parameter of a resource and the file that holds its value.
type Secret struct{ Resource, Param, File string }

// Advice is a remark on a line of the file.
type Advice struct {
	Line    int
	Key     string
	Message string
}

// Load reads a cluster file with all its sections. The error is clusterfile.Problems.
func Load(name string, text []byte, src Source) (*clusterfile.File, *Config, error) {
	var c *Config
	f, err := clusterfile.Parse(name, text, func(f *clusterfile.File) { c = Read(f, src) })
	if err != nil {
		return nil, nil, err
	}
	return f, c, nil
}

// Read reads the sections in f.Rest. It reports problems to the file. If there were any, the result has no meaning.
func Read(f *clusterfile.File, src Source) *Config {
	if src.Agents == nil {
		src.Agents = agent.Unknown{}
	}
	r := &reader{file: f, root: f.Rest, src: src, ids: build.NewIDs(nil), objects: map[string]object{}, lines: map[*cibxml.Element]int{}, out: &Config{}}
	r.out.Watch = watch.Read(f)
	nodes := r.nodes()
	properties := r.properties()
	resources := r.resources()
	topology := r.topology()
	tags := r.tags()
	constraints := r.constraints()
	conf := cibxml.New("configuration").Append(properties, nodes, resources, constraints)
	conf.Append(present(topology, tags, r.alerts(), r.acls(), r.defaults("rsc_defaults", "resource_defaults", option.Clone),
		r.defaults("op_defaults", "op_defaults", opDefaults))...)
	r.xml(conf)
	r.inFileOrder(resources)
	r.finishNodes(conf)
	r.inFileOrder(constraints)
	r.resolve(conf)
	r.advise(conf)
	r.timeouts(conf)
	slices.SortStableFunc(r.out.Advice, func(a, b Advice) int { return a.Line - b.Line })
	r.out.Configuration = conf
	return r.out
}

// present leaves out optional sections that are empty.
func present(sections ...*cibxml.Element) []*cibxml.Element {
	return slices.DeleteFunc(sections, func(e *cibxml.Element) bool { return len(e.Children) == 0 })
}

// opDefaults are the attributes of operations for which op_defaults may set a default.
var opDefaults = slices.DeleteFunc(slices.Clone(option.Operation), func(o option.Option) bool {
	return o.Name == "interval" || o.Name == "role" || o.Name == "description" || o.Name == "interval-origin"
})

// OpDefaults returns the options of [op_defaults].
func OpDefaults() option.Table { return opDefaults }

// reader collects the configuration while it walks the file.
type reader struct {
	file      *clusterfile.File
	root      *clusterfile.Section
	src       Source
	ids       *build.IDs
	objects   map[string]object // by id: what other sections may refer to
	refs      []reference
	lines     map[*cibxml.Element]int // of resources and constraints
	groups    []*group
	groupByID map[string]*group
	bundles   map[string]*cibxml.Element
	defined   []definedNode
	devices   []*device
	databases []build.Database
	told      bool // the longest possible time for fencing has been shown
	out       *Config
}

// from remembers the line of an element.
func (r *reader) from(s *clusterfile.Section, e *cibxml.Element) *cibxml.Element {
	r.lines[e] = s.Line("")
	return e
}

// inFileOrder sorts a section by line, because the scheduler places what comes first first, of whatever kind it is.
func (r *reader) inFileOrder(section *cibxml.Element) {
	slices.SortStableFunc(section.Children, func(a, b *cibxml.Element) int { return r.lines[a] - r.lines[b] })
}

// advice notes a remark.
func (r *reader) advice(s *clusterfile.Section, key, message string) {
	r.out.Advice = append(r.out.Advice, Advice{s.Line(key), s.Path(key), message})
}

// options reads a table of options whose names and types are known.
func (r *reader) options(s *clusterfile.Section, key string, table option.Table) []build.Pair {
	if !s.Has(key) {
		return nil
	}
	return r.optionsIn(s.Table(key), table)
}

// optionsIn reads every key of a section as an option, except those in the list.
func (r *reader) optionsIn(sub *clusterfile.Section, table option.Table, except ...string) []build.Pair {
	var list []build.Pair
	for _, name := range sub.Keys() {
		if slices.Contains(except, name) {
			continue
		}
		if name == Custom && sub.IsTable(name) {
			list = append(list, r.custom(sub)...)
			continue
		}
		o := table.Find(name)
		if o == nil {
			unknown(sub, name, "option", table.Suggest(name))
			continue
		}
		text, ok := sub.Scalar(name)
		if !ok {
			continue
		}
		if err := o.Check(text); err != nil {
			sub.Problem(name, "%v", err)
			continue
		}
		list = append(list, build.Pair{Name: name, Value: text})
	}
	return list
}

// Custom is the key, in a table of options, for those that are not checked: they were set with --force.
const Custom = "custom"

func (r *reader) custom(s *clusterfile.Section) []build.Pair {
	list := r.free(s, Custom)
	for _, p := range list {
		if p.Name != Custom && slices.Contains(s.Keys(), p.Name) {
			s.Table(Custom).Problem(p.Name, "is set twice, with and without %s", Custom)
		}
	}
	return list
}

// free reads a table in which any names are allowed.
func (r *reader) free(s *clusterfile.Section, key string) []build.Pair {
	if !s.Has(key) {
		return nil
	}
	sub := s.Table(key)
	var list []build.Pair
	for _, name := range sub.Keys() {
		if text, ok := sub.Scalar(name); ok {
			list = append(list, build.Pair{Name: name, Value: text})
		}
	}
	return list
}

func unknown(s *clusterfile.Section, key, what, near string) {
	if near != "" {
		s.Problem(key, "there is no %s of this name; did you mean %q?", what, near)
		return
	}
	s.Problem(key, "there is no %s of this name", what)
}
