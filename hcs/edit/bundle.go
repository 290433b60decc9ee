package edit

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
)

// Bundle returns the bundle of that id.
func Bundle(conf *cibxml.Element, id string) (*cibxml.Element, error) {
	e, err := Resource(conf, id)
	if err == nil && e.Name != "bundle" {
		return nil, fail(api.CodeNoSuchObject, "%s is a %s, not a bundle", id, e.Name)
	}
	return e, err
}

// CreateBundle adds a bundle without a resource.
func CreateBundle(conf *cibxml.Element, b build.Bundle) (*cibxml.Element, error) {
	if err := FreeID(conf, b.ID); err != nil {
		return nil, err
	}
	if err := checkMappingIDs(conf, b); err != nil {
		return nil, err
	}
	e := b.Element(build.NewIDs(conf))
	return Append(conf, "resources", e), checkBundle(e)
}

// ResetBundle replaces the options of a bundle. Its runtime, its description and its resource stay.
func ResetBundle(conf *cibxml.Element, b build.Bundle) (*cibxml.Element, error) {
	old, err := Bundle(conf, b.ID)
	if err != nil {
		return nil, err
	}
	kept := old.WithChildren(slices.Collect(old.Tags("primitive", "instance_attributes")))
	conf = Replace(conf, old, kept)
	if err := checkMappingIDs(conf, b); err != nil {
		return nil, err
	}
	b.Runtime, b.Description = option.BundleContainer(old).Name, old.Get("description")
	e := b.Element(build.NewIDs(conf)).Append(kept.Children...)
	return Replace(conf, kept, e), checkBundle(e)
}

// BundleUpdate is a change of a bundle. An option with an empty value is removed.
type BundleUpdate struct {
	// Bundle has the options to set and the mappings to add.
	build.Bundle
	// RemovePorts and RemoveMounts are the ids of the mappings to remove.
	RemovePorts, RemoveMounts []string
}

// UpdateBundle changes the options of a bundle that the update names.
func UpdateBundle(conf *cibxml.Element, u BundleUpdate) (*cibxml.Element, error) {
	old, err := Bundle(conf, u.ID)
	if err != nil {
		return nil, err
	}
	network, err := removeMappings(old, "network", "port-map", u.RemovePorts)
	if err != nil {
		return nil, err
	}
	storage, err := removeMappings(old, "storage", "storage-map", u.RemoveMounts)
	if err != nil {
		return nil, err
	}
	rest := Replace(conf, old, withSection(withSection(old, network), storage))
	if err := checkMappingIDs(rest, u.Bundle); err != nil {
		return nil, err
	}
	added := u.Element(build.NewIDs(rest))
	network = build.WithAttrs(network, u.Network)
	for m := range added.Child("network").Tags() {
		network = network.WithChild(nil, m)
	}
	for m := range added.Child("storage").Tags() {
		storage = storage.WithChild(nil, m)
	}
	container := option.BundleContainer(old)
	e := withSection(withSection(old.WithChild(container, build.WithAttrs(container, u.Container)), network), storage)
	e = SetPairs(e, "meta_attributes", u.ID+"-meta_attributes", u.Meta)
	return Replace(conf, old, e), checkBundle(e)
}

// removeMappings returns the section of a bundle without some mappings. The section is made if there is none.
func removeMappings(bundle *cibxml.Element, name, keyword string, ids []string) (*cibxml.Element, error) {
	section := bundle.Child(name)
	if section == nil {
		section = cibxml.New(name)
	}
	var known []string
	for m := range section.Tags() {
		known = append(known, m.ID())
		if slices.Contains(ids, m.ID()) {
			section = section.WithChild(m, nil)
		}
	}
	for _, id := range ids {
		if !slices.Contains(known, id) {
			return nil, Missing(keyword, id, known)
		}
	}
	return section, nil
}

// withSection replaces the section network or storage of a bundle, and leaves out an empty one.
func withSection(bundle, section *cibxml.Element) *cibxml.Element {
	old := bundle.Child(section.Name)
	switch {
	case section == old:
		return bundle
	case len(section.Attrs)+len(section.Children) > 0:
		return bundle.WithChild(old, section)
	case old != nil:
		return bundle.WithChild(old, nil)
	}
	return bundle
}

func checkMappingIDs(conf *cibxml.Element, b build.Bundle) error {
	seen := []string{b.ID}
	for _, options := range slices.Concat(b.Ports, b.Mounts) {
		id := build.Get(options, "id")
		if id == "" {
			continue
		}
		if slices.Contains(seen, id) {
			return fail(api.CodeExists, "the id %q is given twice", id)
		}
		if err := FreeID(conf, id); err != nil {
			return err
		}
		seen = append(seen, id)
	}
	return nil
}

// keywords are the words of the command line for the elements of a bundle.
var keywords = map[string]string{"podman": "container", "docker": "container", "rkt": "container",
	"network": "network", "port-mapping": "port-map", "storage-mapping": "storage-map"}

func checkBundle(e *cibxml.Element) error {
	var lines []string
	for _, p := range option.CheckBundle(e) {
		subject := strings.TrimSpace(keywords[p.Element.Name] + " " + p.Option)
		lines = append(lines, "invalid bundle "+e.ID()+": "+subject+" "+p.Message)
	}
	if len(lines) > 0 {
		return fail(api.CodeUsage, "%s", strings.Join(lines, "\n"))
	}
	return nil
}

// PlaceInBundle makes a new primitive the resource of a bundle.
func PlaceInBundle(conf *cibxml.Element, id string, primitive *cibxml.Element) (*cibxml.Element, error) {
	old, err := Bundle(conf, id)
	if err != nil {
		return nil, err
	}
	if p := old.Child("primitive"); p != nil {
		return nil, fail(api.CodeExists, "cannot put %s into the bundle %s: it already has the resource %s",
			primitive.ID(), id, p.ID())
	}
	next := Replace(conf, old, old.WithChild(nil, primitive))
	for _, n := range RemovedNodes(next, conf) { // the nodes that the replicas become
		if err := CheckNewNodeName(conf, n.Name); err != nil {
			return nil, err
		}
	}
	return next, nil
}
