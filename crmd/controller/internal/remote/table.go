package remote

import (
	"maps"
	"slices"
	"time"
)

// table holds the nodes and answers questions about them. It produces no outputs.
type table struct {
	Parts
	nodes  map[string]*node
	guests map[string]string // by container
}

// Has reports whether a node is a remote or guest node.
func (t *table) Has(name string) bool { return t.nodes[name] != nil }

// HasGuests reports whether any remote node runs in a container.
func (t *table) HasGuests() bool { return len(t.guests) > 0 }

// FindNodeOf returns the node whose connection or container a resource is, "" for any other resource.
func (t *table) FindNodeOf(resource string) string {
	if t.Has(resource) {
		return resource
	}
	return t.guests[resource]
}

// ConfigOf returns a remote node as the last plan has read it, the zero value for any other node.
func (t *table) ConfigOf(name string) Config {
	if n := t.nodes[name]; n != nil {
		return n.Config
	}
	return Config{}
}

// ExplainFailure says why a remote node has failed, "" if it has not.
func (t *table) ExplainFailure(name string) string {
	if n := t.nodes[name]; n != nil {
		return n.failure.reason
	}
	return ""
}

// IsNew reports whether a remote node has not joined since it was stopped or fenced. Of its unsent results, only
// those count that the DC still waits for.
func (t *table) IsNew(name string) bool { return t.nodes[name] != nil && t.nodes[name].isNew }

// Problems says why nodes that should be connected are not.
func (t *table) Problems() (problems map[string]string) {
	for name, n := range t.nodes {
		text := n.probes.summary
		if n.isShadowed {
			text = "it cannot be drained while another resource has the id of its connection"
		}
		if text != "" && (!n.Disabled || t.isInUse(n)) {
			if problems == nil {
				problems = make(map[string]string)
			}
			problems[name] = text
		}
	}
	return problems
}

func (t *table) ensure(name string) *node {
	if t.nodes[name] == nil {
		t.nodes[name] = &node{Config: Config{Name: name}}
	}
	return t.nodes[name]
}

// list returns the nodes that satisfy a condition, sorted by name.
func (t *table) list(matches func(*node) bool) (list []*node) {
	found := make(map[string]*node)
	for name, n := range t.nodes {
		if matches(n) {
			found[name] = n
		}
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		list = append(list, found[name])
	}
	return list
}

func (t *table) token() time.Duration {
	return time.Duration(t.Cluster.View.Token) * time.Millisecond
}
