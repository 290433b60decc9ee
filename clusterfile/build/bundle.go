package build

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// Bundle is a set of identical containers. The resource that runs in them is appended to its element.
type Bundle struct {
	ID, Description string
	// Runtime is podman or docker.
	Runtime                  string
	Container, Network, Meta []Pair
	// Ports and Mounts have the options of each mapping. A mapping without the option id gets a free id.
	Ports, Mounts [][]Pair
}

// Element makes the element of the bundle.
func (b Bundle) Element(ids *IDs) *cibxml.Element {
	for _, mappings := range [][][]Pair{b.Ports, b.Mounts} {
		for _, options := range mappings {
			ids.used[Get(options, "id")] = true
		}
	}
	e := cibxml.New("bundle", "id", b.ID)
	if b.Description != "" {
		e.Set("description", b.Description)
	}
	e.Append(WithAttrs(cibxml.New(b.Runtime), b.Container))
	if len(b.Network)+len(b.Ports) > 0 {
		network := WithAttrs(cibxml.New("network"), b.Network)
		for _, options := range b.Ports {
			network.Append(PortMapping(ids, b.ID, options))
		}
		e.Append(network)
	}
	if len(b.Mounts) > 0 {
		storage := cibxml.New("storage")
		for _, options := range b.Mounts {
			storage.Append(StorageMapping(ids, b.ID, options))
		}
		e.Append(storage)
	}
	appendSet(e, "meta_attributes", b.ID+"-meta_attributes", b.Meta)
	return e
}

// PortMapping makes a port mapping of a bundle.
func PortMapping(ids *IDs, bundle string, options []Pair) *cibxml.Element {
	ports := cmp.Or(Get(options, "port"), Get(options, "range"))
	return newMapping(ids, "port-mapping", bundle+"-port-map-"+ports, options)
}

// StorageMapping makes a storage mapping of a bundle.
func StorageMapping(ids *IDs, bundle string, options []Pair) *cibxml.Element {
	return newMapping(ids, "storage-mapping", bundle+"-storage-map", options)
}

func newMapping(ids *IDs, tag, defaultID string, options []Pair) *cibxml.Element {
	id := Get(options, "id")
	if id == "" {
		id = ids.New(defaultID)
	}
	ids.used[id] = true
	return WithAttrs(cibxml.New(tag), options).WithAttr("id", id)
}

// WithAttrs returns an element with these attributes. An empty value removes the attribute.
func WithAttrs(e *cibxml.Element, attrs []Pair) *cibxml.Element {
	for _, p := range attrs {
		if p.Value == "" {
			e = e.WithoutAttr(p.Name)
		} else {
			e = e.WithAttr(p.Name, p.Value)
		}
	}
	return e
}
