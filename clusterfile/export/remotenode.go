package export

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/crm"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
)

// indexRemoteNodes returns the remote and guest nodes that the cluster file would accept, by their resources.
func indexRemoteNodes(in Input) map[string]outline.RemoteNode {
	all := outline.ListRemoteNodes(in.Configuration)
	if len(all) == 0 {
		return nil
	}
	index, ids := map[string]outline.RemoteNode{}, build.NewIDs(in.Configuration)
	for i, n := range all {
		if n.Kind == outline.KindBundle || !build.ValidID(n.Name) || n.Kind == outline.KindGuest && ids.Used(n.Name) {
			continue
		}
		if _, why := crm.CheckRemoteNode(n, slices.Concat(all[:i], all[i+1:]), in.Nodes); why == "" {
			index[n.Resource] = n
		}
	}
	return index
}

// attempt runs write, and reports whether everything that it read has a notation. A failure does not count against the
// present object, which has another notation to fall back on.
func (x *exporter) attempt(write func()) bool {
	before, entries := x.ok, len(x.entries)
	x.ok = true
	write()
	succeeded := x.ok
	if x.ok = before; !succeeded {
		x.entries = x.entries[:entries]
	}
	return succeeded
}

// writeRemoteNode writes a connection as [[remote_node]]. It returns false if that cannot express everything.
func (x *exporter) writeRemoteNode(t *table, e *cibxml.Element) bool {
	if x.remotes[e.ID()].Kind != outline.KindRemote {
		return false
	}
	own := &table{x: x}
	succeeded := x.attempt(func() {
		x.only(e, "id", "class", "provider", "type", "description")
		x.children(e, "instance_attributes", "meta_attributes", "operations")
		own.header("[[remote_node]]")
		own.text("name", e.ID())
		own.optional("description", e, "description")
		pairs, rest := x.takeNodeKeys(x.set(e, "instance_attributes", nil), crm.RemoteNodeKeys)
		for _, p := range append(pairs, x.readNodeEntry(e.ID())...) {
			own.line(p.key, p.value)
		}
		own.table("meta", optionPairs(x.set(e, "meta_attributes", nil), option.Resource))
		x.operations(own, e)
		isMonitor := func(op *cibxml.Element) bool { return op.Get("name") == "monitor" }
		x.ok = x.ok && len(rest) == 0 && // the file would add a monitor to a connection without one
			slices.ContainsFunc(slices.Collect(e.Child("operations").Tags("op")), isMonitor)
	})
	if succeeded {
		t.b.WriteString(own.String())
	}
	return succeeded
}

// writeGuest writes the key guest of a resource if it has one, and returns the other meta attributes.
func (x *exporter) writeGuest(t *table, id string, meta []cibxml.Attr) []cibxml.Attr {
	n := x.remotes[id]
	if n.Kind != outline.KindGuest {
		return meta
	}
	var pairs []pair
	var rest []cibxml.Attr
	if !x.attempt(func() {
		pairs, rest = x.takeNodeKeys(meta, crm.GuestKeys)
		pairs = append(pairs, x.readNodeEntry(n.Name)...)
	}) {
		return meta
	}
	t.table("guest", pairs)
	return rest
}

// takeNodeKeys splits options into those that have a key of their own, and the rest.
func (x *exporter) takeNodeKeys(options []cibxml.Attr, keys []crm.NodeKey) (pairs []pair, rest []cibxml.Attr) {
	rest = slices.Clone(options)
	for _, k := range keys {
		at := slices.IndexFunc(rest, func(a cibxml.Attr) bool { return a.Name == k.Option.Name })
		if at < 0 {
			continue
		}
		text, write := rest[at].Value, Value
		if k.Option.Kind == option.Text {
			write = Quote
		}
		x.ok = x.ok && text != "" && k.Option.Check(text) == nil
		pairs, rest = append(pairs, pair{k.Key, write(text)}), slices.Delete(rest, at, at+1)
	}
	return pairs, rest
}

// readNodeEntry returns the permanent attributes of a remote or guest node, and records its entry as written.
func (x *exporter) readNodeEntry(name string) (pairs []pair) {
	for e := range x.in.Configuration.Child("nodes").Tags("node") {
		if !strings.EqualFold(e.Get("uname"), name) && e.ID() != name {
			continue
		}
		x.entries = append(x.entries, e)
		x.ok = x.ok && e.ID() == name && e.Get("uname") == name && e.Get("type") == "remote"
		x.only(e, "id", "uname", "type")
		x.children(e, "instance_attributes", "utilization")
		var free []cibxml.Attr
		for _, a := range x.set(e, "instance_attributes", nil) {
			if option.Node.Find(a.Name) == nil {
				x.ok = x.ok && !strings.HasPrefix(a.Name, "#") // the file checks the values of these
				free = append(free, a)
				continue
			}
			truth, err := truthOf(a.Value)
			x.ok = x.ok && err == nil && a.Name != "terminate"
			pairs = append(pairs, pair{a.Name, truth})
		}
		if len(free) > 0 {
			pairs = append(pairs, pair{"attributes", inline(scalars(free))})
		}
		if capacity := x.numbers(e); len(capacity) > 0 {
			pairs = append(pairs, pair{"utilization", inline(scalars(capacity))})
		}
	}
	return pairs
}
