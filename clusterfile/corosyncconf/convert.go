package corosyncconf

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/clusterfile"
)

// Fate says what happens to an option.
type Fate string

const (
	// Used: the cluster file has it under the same name.
	Used Fate = "used"
	// Mapped: it was converted to something else.
	Mapped Fate = "mapped"
	// NoMeaning: it has no meaning here.
	NoMeaning Fate = "no meaning"
	// Added: the option is not in corosync.conf. It was added to the cluster file because the defaults differ.
	Added Fate = "added"
	// Missing: the cluster file needs it, and no file has it. It has to be filled in.
	Missing Fate = "missing"
	// Left: it has a meaning, but nothing here has the same. Somebody has to look at it.
	Left Fate = "left out"
	// Unknown: Corosync does not know it either, and ignores it.
	Unknown Fate = "unknown"
)

// Option says what happened to one line.
type Option struct {
	Line  int    `json:"line"` // the line of the section if the option was added, or 0 when there is no such section
	Key   string `json:"key"`  // with the section
	Value string `json:"value"`
	Fate  Fate   `json:"fate"`
	Why   string `json:"why,omitempty"` // what it was converted to, or why it has no meaning
}

// Source is the file that is converted.
type Source struct {
	Name string // of the file, for problems
	Text string
	// Lookup finds the addresses of a host by its name, because a cluster file contains only addresses. Those that it does not find
	// are left blank (export.LeaveBlank).
	Lookup func(host string) ([]netip.Addr, error)
	// Names are the names of all nodes by id, as the CIB has them: for nodes without a name in corosync.conf, and for clusters
	// whose nodes are not in corosync.conf.
	Names map[string]string
	// Cluster is the cluster's name in the CIB, for a corosync.conf without one.
	Cluster string
}

// Result is a converted file.
type Result struct {
	// Text contains the cluster file's sections about the membership.
	Text string
	// Options says what happened to each option, by line.
	Options []Option
}

// Convert reads corosync.conf. The error has the type clusterfile.Problems, with a line for each problem. If Corosync's own
// parser would stop at an error, it contains only that one.
func Convert(src Source) (*Result, error) {
	root, err := parse(src.Name, src.Text, membership.MatchString(src.Text))
	if err != nil {
		return nil, clusterfile.Problems{err.(clusterfile.Problem)} // parse has no other errors
	}
	c := &converter{src: src, root: root}
	uncomment(root)
	for _, k := range root.Keys {
		if k.Name == "compatibility" {
			c.fate(root, k, NoMeaning, "Corosync nodes cannot join a Holdfast cluster")
			continue
		}
		c.fate(root, k, Unknown, "options must be inside a section")
	}
	nodes := c.nodes()
	c.quorum(nodes)
	totem := c.totem()
	cluster := c.cluster()
	c.readLogging()
	c.readSystem()
	c.rest()
	slices.SortStableFunc(c.options, func(a, b Option) int { return a.Line - b.Line })
	text := cluster + totem + c.loggingText + c.systemText + nodeText(nodes) + c.quorumText
	if len(c.problems) == 0 {
		c.reread(text)
	}
	if len(c.problems) > 0 {
		slices.SortStableFunc(c.problems, func(a, b clusterfile.Problem) int { return a.Line - b.Line })
		return nil, c.problems
	}
	return &Result{Text: text, Options: c.options}, nil
}

// uncomment takes remarks off the ends of lines. For Corosync they belong to the value; Corosync 1 read addresses and numbers only up
// to the first blank, so files have them.
func uncomment(s *Section) {
	for _, k := range s.Keys {
		if at := strings.IndexByte(k.Value, '#'); at > 0 && strings.IndexByte(blanks, k.Value[at-1]) >= 0 && !strings.HasPrefix(k.Name, "exec_") {
			k.Value = trim(k.Value[:at])
		}
	}
	for _, sub := range s.Sections {
		uncomment(sub)
	}
}

// reread parses the text that has been written. If the cluster file does not accept something, this is reported for the
// option from which it came, as far as the name shows that.
func (c *converter) reread(text string) {
	_, err := clusterfile.Parse("", []byte(text))
	var list clusterfile.Problems
	if !errors.As(err, &list) {
		return
	}
	for _, p := range list {
		key := p.Key
		if at := strings.LastIndexByte(key, '.'); at >= 0 {
			key = key[at+1:]
		}
		found := clusterfile.Problem{File: c.src.Name, Key: p.Key, Message: p.Message}
		for _, o := range c.options {
			if o.Key == p.Key || strings.HasSuffix(o.Key, "."+key) && found.Line == 0 {
				found.Line, found.Key = o.Line, o.Key
			}
		}
		c.problems = append(c.problems, found)
	}
}

// converter collects what is found.
type converter struct {
	src      Source
	root     *Section
	problems clusterfile.Problems
	options  []Option
	merged   map[string]*Section // by all
	listed   bool                // the nodes come from totem.interface.member
	order    []int               // the numbers of the links in nodelist, in the order of [[node]] links

	quorumText, loggingText, systemText string
}

func (c *converter) problem(s *Section, k *Key, format string, args ...any) {
	p := clusterfile.Problem{File: c.src.Name, Line: s.Line, Key: s.Path, Message: fmt.Sprintf(format, args...)}
	if k != nil {
		p.Line, p.Key = k.Line, strings.TrimPrefix(s.Path+"."+k.Name, ".")
	}
	c.problems = append(c.problems, p)
}

func (c *converter) fate(s *Section, k *Key, f Fate, why string) {
	value := k.Value
	if s.Path == "totem" && k.Name == "key" {
		value = "(secret)"
	}
	c.options = append(c.options, Option{Line: k.Line, Key: strings.TrimPrefix(s.Path+"."+k.Name, "."), Value: value, Fate: f, Why: why})
}

// added reports an option that corosync.conf does not say.
func (c *converter) added(s *Section, key, value, why string) {
	c.options = append(c.options, Option{Line: s.Line, Key: s.Path + "." + key, Value: value, Fate: Added, Why: why})
}

// all returns the sections of that name, merged into one as Corosync does it. If an option comes twice, the last one
// counts.
func (c *converter) all(name string) *Section {
	if done := c.merged[name]; done != nil {
		return done
	}
	merged := &Section{Name: name, Path: name}
	for _, s := range c.root.Sections {
		if s.Name != name {
			continue
		}
		if merged.Line == 0 {
			merged.Line = s.Line
		}
		merged.Keys = append(merged.Keys, s.Keys...)
		merged.Sections = append(merged.Sections, s.Sections...)
	}
	c.dedupe(merged)
	if c.merged == nil {
		c.merged = map[string]*Section{}
	}
	c.merged[name] = merged
	return merged
}

// dedupe keeps only the last of several keys with the same name, and none without a value: a template had nothing to fill in.
func (c *converter) dedupe(s *Section) {
	last := map[string]*Key{}
	for _, k := range s.Keys {
		if k.Value != "" {
			last[k.Name] = k
		}
	}
	var kept []*Key
	for _, k := range s.Keys {
		if k.Value == "" {
			c.fate(s, k, NoMeaning, "it has no value")
			continue
		}
		if last[k.Name] == k {
			kept = append(kept, k)
			continue
		}
		c.fate(s, k, NoMeaning, fmt.Sprintf("overridden by line %d", last[k.Name].Line))
	}
	s.Keys = kept
}

// find is the key with that name, nil when there is none.
func (s *Section) find(name string) *Key {
	for _, k := range s.Keys {
		if k.Name == name {
			return k
		}
	}
	return nil
}

// known are the top-level sections that other functions handle.
var known = []string{"totem", "nodelist", "quorum", "logging", "system"}

// rest reports the sections that do not exist in a cluster file.
func (c *converter) rest() {
	for _, s := range c.root.Sections {
		if slices.Contains(known, s.Name) {
			continue
		}
		fate, why := Unknown, "Corosync does not know this section"
		switch s.Name {
		case "resources":
			fate, why = NoMeaning, "fenced handles the watchdog, and the throttle monitors the load"
		case "nozzle":
			fate, why = NoMeaning, "Holdfast has no tunnel device (nozzle)"
		case "uidgid":
			fate, why = NoMeaning, "root and the group haclient may administer the cluster; ACLs refine that"
		case "service":
			fate, why = NoMeaning, "crmd always runs on every node; it is not a plugin"
		case "aisexec", "amf":
			fate, why = NoMeaning, "it applies only to Corosync 1"
		}
		c.below(s, fate, why)
	}
}

// below reports the same result for everything in a section.
func (c *converter) below(s *Section, fate Fate, why string) {
	for _, k := range s.Keys {
		c.fate(s, k, fate, why)
	}
	for _, sub := range s.Sections {
		c.below(sub, fate, why)
	}
}
