package livestatus

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// history is the lrm element of a node: the resources in the order in which they were first reported.
type history struct {
	xml       *cibxml.Element // as loaded or last rendered
	changed   bool
	resources []*Resource
	index     map[string]int // nil until xml has been read
}

func (h *history) load() *history {
	if h.index == nil {
		var resources []*Resource
		for e := range h.xml.Child("lrm_resources").Tags("lrm_resource") {
			resources = append(resources, NewResource(e))
		}
		h.reindex(resources)
	}
	return h
}

func (h *history) reindex(resources []*Resource) {
	h.resources, h.index = resources, make(map[string]int, len(resources))
	for i, r := range slices.Backward(resources) {
		h.index[r.ID()] = i
	}
}

func (h *history) put(r *Resource) {
	h.changed = true
	if at, found := h.index[r.ID()]; found {
		h.resources[at] = r
		return
	}
	h.index[r.ID()], h.resources = len(h.resources), append(h.resources, r)
}

func (h *history) delete(id string) bool {
	at, found := h.index[id]
	if !found {
		return false
	}
	delete(h.index, id)
	h.changed, h.resources = true, slices.Delete(h.resources, at, at+1)
	for i := at; i < len(h.resources); i++ {
		h.index[h.resources[i].ID()] = i
	}
	return true
}

// render returns the lrm element, nil if the node has never had one.
func (h *history) render(node Key) *cibxml.Element {
	if h.changed {
		list := cibxml.New("lrm_resources")
		list.Children = make([]*cibxml.Element, len(h.resources))
		for i, r := range h.resources {
			list.Children[i] = r.xml
		}
		h.xml, h.changed = cibxml.New("lrm", "id", node.ID).Append(list), false
	}
	return h.xml
}
