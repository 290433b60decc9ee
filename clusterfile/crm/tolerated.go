package crm

import (
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
)

// liveResource returns the primitive that the cluster already has with this id and agent, nil if it has none.
func (r *reader) liveResource(id string, ref agent.Ref) (found *cibxml.Element) {
	r.src.Live.Child("resources").Walk(func(e *cibxml.Element) bool {
		if e.IsTag("primitive") && e.ID() == id &&
			ref == (agent.Ref{Class: e.Get("class"), Provider: e.Get("provider"), Type: e.Get("type")}) {
			found = e
		}
		return found == nil
	})
	return found
}

// liveParams returns the parameters of a primitive.
func liveParams(e *cibxml.Element) map[string]string {
	params := map[string]string{}
	for set := range e.Tags("instance_attributes") {
		for nv := range set.Tags("nvpair") {
			params[nv.Get("name")] = nv.Get("value")
		}
	}
	return params
}

// hasOperation reports whether a primitive has an operation with this name.
func hasOperation(e *cibxml.Element, name string) bool {
	for op := range e.Child("operations").Tags("op") {
		if op.Get("name") == name {
			return true
		}
	}
	return false
}

// objection reports what an agent's metadata objects to. It is only advice if a cluster has already accepted it.
func (r *reader) objection(s *clusterfile.Section, key, message string, inLive bool) {
	if inLive || r.src.Exported {
		r.advice(s, key, message)
		return
	}
	s.Problem(key, "%s", message)
}

// xmlMember reads a member of a group that is written in XML, because the file has no notation for a part of it.
func (r *reader) xmlMember(s *clusterfile.Section) *cibxml.Element {
	group := s.Str("group", "")
	e, err := cibxml.Parse(s.Str("xml", ""))
	s.Done()
	switch {
	case err != nil:
		s.Problem("xml", "%v", err)
	case group == "" || !e.IsTag("primitive"):
		s.Problem("xml", "applies only to a <primitive> in a group; put other resources in an [[xml]] section")
	default:
		r.claimIDs(s, "xml", e)
		return r.join(s, group, e)
	}
	return nil
}
