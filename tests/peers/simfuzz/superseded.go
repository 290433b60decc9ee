package simfuzz

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// withoutSuperseded returns an input without the things that Pacemaker 3, and so Holdfast, decides differently from
// 2.1.5. Everything else stays, so that a difference which has another cause still shows.
func withoutSuperseded(in Input) Input {
	s := superseded{
		members:   listMembers(in.Doc, "group", "clone", "master", "bundle"),
		bundled:   listMembers(in.Doc, "bundle"),
		colocated: map[string]bool{},
		old:       scalar.CompareVersions(in.Doc.Get("crm_feature_set"), "3.0.13") < 0,
	}
	for p := range in.Doc.Child("configuration").Child("resources").Tags("primitive") {
		s.primitives = append(s.primitives, p.ID())
	}
	in = in.with(pruneDanglingConstraints(s.prune(in.Doc.Clone())))
	if i := slices.Index(in.Args, "-a"); i >= 0 && len(s.bundled) > 0 {
		in = in.without(i) // it shows the order of a bundle's idle instances
	}
	for i := 0; i+1 < len(in.Args); {
		if s.isInjection(in.Args[i], in.Args[i+1]) {
			in = in.without(i).without(i)
		} else {
			i++
		}
	}
	return in
}

// superseded finds the parts of one input that withoutSuperseded removes.
type superseded struct {
	primitives []string // at the top level
	members    []string // of groups, clones and bundles
	bundled    []string
	colocated  map[string]bool
	// old is set for a feature set from before fail counts were kept for each operation.
	old bool
}

func listMembers(doc *cibxml.Element, kinds ...string) []string {
	var ids []string
	for parent := range doc.Child("configuration").Child("resources").Tags(kinds...) {
		parent.Walk(func(e *cibxml.Element) bool {
			if e.IsTag("primitive") || e.IsTag("bundle") {
				ids = append(ids, e.ID())
			}
			return true
		})
	}
	return ids
}

func (s *superseded) prune(e *cibxml.Element) *cibxml.Element {
	if e.IsTag("resource_set") && e.Get("action") != "start" {
		e.Unset("action") // the first set's action decides what blocks the second
	}
	for _, name := range []string{"replicas", "promoted-max", "masters"} {
		if n, _ := strconv.Atoi(e.Get(name)); n > 2 {
			e.Set(name, "2") // a bundle is an ordered clone, and with two instances both versions order it alike
		}
	}
	e.Children = slices.DeleteFunc(e.Children, s.matches)
	for _, child := range e.Children {
		s.prune(child)
	}
	return e
}

var operationFailure = regexp.MustCompile(`^(fail-count|last-failure)-.*#`)

func (s *superseded) matches(e *cibxml.Element) bool {
	switch e.Name {
	case "rsc_colocation": // how several colocations combine, and how they apply to the members of a collective
		return !s.keepColocation(e)
	case "rsc_location": // a node that lacks the attribute is not banned
		return hasDescendant(e, func(rule *cibxml.Element) bool { return rule.Get("score-attribute") != "" })
	case "lrm_resource": // active clone instances keep their nodes; partly active groups
		return s.isMember(e.ID())
	case "lrm_rsc_op": // degraded results, and pending operations that have ended since
		return e.Get("rc-code") == "190" || e.Get("rc-code") == "191" || e.Get("op-status") == "-1"
	case "node_state": // a joining node without a name is waited for
		return e.Get("uname") == ""
	case "nvpair":
		name := e.Get("name")
		if id, ok := strings.CutPrefix(name, "master-"); ok { // in a bundle, the score is that of the next host
			return slices.Contains(s.bundled, id)
		}
		return name == "failure-timeout" || // an expired failure does not block
			name == "ordered" || // an instance of an ordered clone waits for all earlier ones
			s.old && operationFailure.MatchString(name) // 2.1.5 ignores these
	}
	return false
}

// keepColocation reports whether a colocation is a mandatory one of two primitives that have no other.
func (s *superseded) keepColocation(e *cibxml.Element) bool {
	pair := []string{e.Get("rsc"), e.Get("with-rsc")}
	if e.Get("score") != "INFINITY" || e.Get("rsc-role") != "" || e.Get("with-rsc-role") != "" {
		return false
	}
	for _, id := range pair {
		if s.colocated[id] || !slices.Contains(s.primitives, id) {
			return false
		}
	}
	s.colocated[pair[0]], s.colocated[pair[1]] = true, true
	return true
}

// isMember reports whether a name of a resource or of an operation belongs to a group, a clone or a bundle.
func (s *superseded) isMember(name string) bool {
	return slices.ContainsFunc(s.members, func(id string) bool {
		rest, ok := strings.CutPrefix(name, id)
		return ok && (rest == "" || strings.ContainsAny(rest[:1], ":_-"))
	})
}

// isInjection reports whether an option of crm_simulate injects history or a fail count that is pruned, or a
// failed start or stop, which counts as INFINITY. An injected demotion has a made-up digest, which only Holdfast
// compares: see "parameters changed during a demotion" in docs/reference/differences.md.
func (s *superseded) isInjection(option, operation string) bool {
	return (option == "-i" || option == "-F") && (s.old || s.isMember(operation) || injectedTask.MatchString(operation))
}

var injectedTask = regexp.MustCompile(`_(start|stop|demote)_0@`)

// pruneDanglingConstraints removes the constraints that refer to a set or a rule of a pruned one.
func pruneDanglingConstraints(doc *cibxml.Element) *cibxml.Element {
	constraints := doc.Child("configuration").Child("constraints")
	dangles := func(e *cibxml.Element) bool {
		id := e.Get("id-ref")
		return id != "" && !hasDescendant(doc, func(target *cibxml.Element) bool { return target.ID() == id })
	}
	for constraints != nil {
		i := slices.IndexFunc(constraints.Children, func(c *cibxml.Element) bool { return hasDescendant(c, dangles) })
		if i < 0 {
			break
		}
		constraints.Children = slices.Delete(constraints.Children, i, i+1)
	}
	return doc
}

func hasDescendant(e *cibxml.Element, match func(*cibxml.Element) bool) bool {
	found := false
	e.Walk(func(d *cibxml.Element) bool {
		found = found || match(d)
		return !found
	})
	return found
}
