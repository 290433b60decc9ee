package crm

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
)

// readBundles reads the [[bundle]] sections. A [[resource]] joins one later.
func (r *reader) readBundles(list *cibxml.Element) {
	r.bundles = map[string]*cibxml.Element{}
	for _, s := range r.root.Tables("bundle") {
		e := r.readBundle(s)
		r.bundles[e.ID()] = e
		list.Append(r.from(s, e))
	}
}

func (r *reader) readBundle(s *clusterfile.Section) *cibxml.Element {
	b := build.Bundle{ID: s.Str("id", ""), Description: s.Str("description", ""),
		Runtime: s.Word("runtime", "podman", option.ContainerRuntimes...)}
	r.identify(s, b.ID, kindResource)
	b.Container, b.Network = readOptions(s, option.Container), readOptions(s, option.BundleNetwork)
	b.Meta = r.options(s, "meta", option.Clone)
	ports, mounts := s.Tables("ports"), s.Tables("storage")
	b.Ports, b.Mounts = r.readMappings(ports, option.PortMap), r.readMappings(mounts, option.StorageMap)
	s.Done()
	e := b.Element(r.ids)
	r.ids.Add(e)
	sections := map[*cibxml.Element]*clusterfile.Section{option.BundleContainer(e): s, e.Child("network"): s}
	for i, m := range slices.Collect(e.Child("network").Tags()) {
		sections[m] = ports[i]
	}
	for i, m := range slices.Collect(e.Child("storage").Tags()) {
		sections[m] = mounts[i]
	}
	for _, p := range option.CheckBundle(e) {
		sections[p.Element].Problem(p.Option, "%s", p.Message)
	}
	return e
}

func (r *reader) readMappings(sections []*clusterfile.Section, table option.Table) (mappings [][]build.Pair) {
	for _, s := range sections {
		options := readOptions(s, table)
		if id := build.Get(options, "id"); id != "" {
			r.define(id, kindOther, s, "id")
		}
		s.Done()
		mappings = append(mappings, options)
	}
	return mappings
}

// readOptions reads those keys of a section that a table has.
func readOptions(s *clusterfile.Section, table option.Table) (options []build.Pair) {
	for i := range table {
		if text := readOption(s, table[i].Name, &table[i]); text != "" {
			options = append(options, build.Pair{Name: table[i].Name, Value: text})
		}
	}
	return options
}

// readOption reads one key with the type of an option. An invalid value is reported, and returned all the same, so that
// it is not reported as missing too.
func readOption(s *clusterfile.Section, key string, o *option.Option) string {
	text, ok := s.Scalar(key)
	if !ok {
		return ""
	}
	if err := o.Check(text); err != nil {
		s.Problem(key, "%v", err)
	}
	return text
}

// joinBundle makes a primitive the resource of a bundle.
func (r *reader) joinBundle(s *clusterfile.Section, id string, e *cibxml.Element) {
	bundle := r.bundles[id]
	if bundle == nil {
		if near := option.Nearest(id, slices.Sorted(maps.Keys(r.bundles))); near != "" {
			s.Problem("bundle", "there is no [[bundle]] %q; did you mean %q?", id, near)
		} else {
			s.Problem("bundle", "there is no [[bundle]] %q", id)
		}
		return
	}
	for _, key := range []string{"group", "clone", "guest"} {
		if s.Has(key) {
			s.Problem(key, "cannot be combined with bundle")
		}
	}
	if other := bundle.Child("primitive"); other != nil {
		s.Problem("bundle", "%q already has the resource %q; a bundle runs only one", id, other.ID())
		return
	}
	if !option.IsReachable(bundle) {
		s.Problem("bundle", "the cluster cannot reach the containers of %q; give it control-port or ip-range-start", id)
	}
	if o, ok := r.objects[e.ID()]; ok {
		o.clone = id
		r.objects[e.ID()] = o
	}
	bundle.Append(e)
}
