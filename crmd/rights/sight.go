// Package rights says what a caller may read and change of the CIB. It serves answers that are not the CIB but speak of what is in
// it, such as incidents and node attributes.
package rights

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/acl"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// ErrNoConfiguration refuses a request while there is no CIB to judge it by.
var ErrNoConfiguration = ipc.Errorf(api.CodeNotConnected, "this node has no configuration yet: it is joining the cluster")

// Sight is what a caller may read of the CIB.
type Sight struct {
	// all tells that nothing is hidden from the caller, most that the caller may read the CIB in general.
	all, most bool
	modes     map[*cibxml.Element]acl.Mode
	// names are those of resources and nodes, with whether the caller may read them; resources those of resources.
	names, resources map[string]bool
}

// Of finds out what a caller may read of a CIB. It is an error when that is nothing.
func Of(doc *cibxml.Element, who ipc.Caller) (*Sight, error) {
	if who.Self || acl.Exempt(who.User) || doc != nil && !acl.Enabled(doc) {
		return &Sight{all: true, most: true}, nil
	}
	if doc == nil {
		return nil, ErrNoConfiguration
	}
	s := &Sight{all: true, modes: acl.For(doc, who.User, who.Groups).Modes(doc), names: map[string]bool{}, resources: map[string]bool{}}
	s.most = s.modes[doc] != acl.Denied
	none := true
	for _, m := range s.modes {
		s.all, none = s.all && m != acl.Denied, none && m == acl.Denied
	}
	if none {
		return nil, cib.Denied("user %s may not read any part of the CIB", who.User)
	}
	for n := range cib.Section(doc, "nodes").Tags("node") {
		s.names[n.Get("uname")] = s.modes[n] != acl.Denied
	}
	cib.Section(doc, "resources").Walk(func(e *cibxml.Element) bool {
		if e.IsTag("resources") {
			return true
		}
		s.names[e.ID()] = s.modes[e] != acl.Denied
		s.resources[e.ID()] = s.modes[e] != acl.Denied
		return slices.Contains([]string{"group", "clone", "master", "bundle"}, e.Name)
	})
	return s, nil
}

// All reports whether nothing is hidden from the caller.
func (s *Sight) All() bool { return s.all }

// Sees reports whether the caller may be told of a resource or node, in these words.
func (s *Sight) Sees(subject string, words ...string) bool {
	if s.all {
		return true
	}
	name, _, _ := strings.Cut(subject, ":") // an instance is its clone
	if seen, known := s.names[name]; known && !seen || !known && !s.most {
		return false
	}
	return !slices.ContainsFunc(words, s.tells)
}

// tells reports whether a text names a resource that the caller may not read.
func (s *Sight) tells(text string) bool {
	return slices.ContainsFunc(strings.FieldsFunc(text, func(r rune) bool {
		return !(r == '-' || r == '_' || r == '.' || r >= '0' && r <= '9' || r >= 'A' && r <= 'Z' || r >= 'a' && r <= 'z' || r > 127)
	}), func(word string) bool {
		seen, known := s.resources[strings.Trim(word, ".")]
		return known && !seen
	})
}

// Node reports whether the caller may be told of a node in connection with something else. A caller who may read only
// single things has to be told where they are.
func (s *Sight) Node(name string) bool {
	seen, known := s.names[name]
	return s.all || !s.most || seen || !known
}

// Incidents are what the caller may be told of these: nothing that concerns a resource which the caller may not read.
func (s *Sight) Incidents(list []api.Incident) []api.Incident {
	if s.all {
		return list
	}
	out := []api.Incident{}
	for _, in := range list {
		if !s.Sees(in.Subject, in.Headline, in.Trigger, in.Result) || !s.Node(in.Node) ||
			slices.ContainsFunc(in.Resources, func(r string) bool { return !s.Sees(r) }) {
			continue
		}
		in.Evidence = Keep(in.Evidence, func(e api.IncidentEvidence) bool { return s.Node(e.Node) && !s.tells(e.Text) })
		in.Actions = Keep(in.Actions, func(a api.IncidentAction) bool { return s.Sees(a.Subject) })
		in.Decision = slices.Clone(in.Decision)
		for i, d := range in.Decision {
			in.Decision[i].Notes = Keep(d.Notes, s.Note)
		}
		out = append(out, in)
	}
	return out
}

// Note reports whether the caller may be told a reason of the scheduler.
func (s *Sight) Note(n api.Note) bool { return s.Sees(n.Subject, n.Why) }

// Event reports whether the caller may be told a step of the timeline.
func (s *Sight) Event(e api.TimelineEvent) bool { return s.Node(e.Node) && s.Sees(e.Subject, e.Text) }

// Alarms are what the caller may be told of these: none of a process of a resource which the caller may not read.
func (s *Sight) Alarms(list []api.Alarm) []api.Alarm {
	return Keep(list, func(a api.Alarm) bool {
		return !s.tells(a.Subject) && !s.tells(a.Summary) && !slices.ContainsFunc(a.Evidence, func(e api.Evidence) bool { return s.tells(e.Value) })
	})
}

// Operation reports whether the caller may be told of an operation, by its key such as web_monitor_10000.
func (s *Sight) Operation(key string) bool {
	rsc, _, _, err := lrm.ParseOpKey(key)
	return s.all || err != nil || s.Sees(rsc)
}

// File is what the caller may read of the text of a cluster file: with all of the CIB the whole of it, else the sections that do
// not become part of the CIB. The others have what the CIB hides, such as passwords.
func (s *Sight) File(text string) string {
	if s.all {
		return text
	}
	var b strings.Builder
	for _, block := range clusterfile.Blocks(text) {
		if block.Key == "node" || slices.Contains(clusterfile.Own, block.Key) && !s.tells(strings.TrimPrefix(block.Path, "supervise.")) {
			b.WriteString(block.Text)
		}
	}
	return b.String()
}

// Keep copies what passes.
func Keep[T any](list []T, ok func(T) bool) []T {
	out := make([]T, 0, len(list))
	for _, v := range list {
		if ok(v) {
			out = append(out, v)
		}
	}
	return out
}

// Attribute reports whether the caller may be told the value of a node attribute.
func (s *Sight) Attribute(doc *cibxml.Element, v api.AttrValue) bool {
	if s.all {
		return true
	}
	for n := range doc.Child("status").Tags("node_state") {
		if n.Get("uname") != v.Node {
			continue
		}
		for set := range n.Child("transient_attributes").Tags("instance_attributes") {
			for nv := range set.Tags("nvpair") {
				if nv.Get("name") == v.Name {
					return s.modes[nv] != acl.Denied
				}
			}
		}
	}
	return s.most // it is not in the CIB
}
