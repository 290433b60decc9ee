package session

import (
	"context"
	"net/http"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// completed makes a document of the part of the CIB that access control shows to a user. Which nodes there are and which of
// them are members everybody may know; without that, what the user sees would run nowhere.
func (s *Session) completed(ctx context.Context, part *cibxml.Element, version cib.Version) *cibxml.Element {
	doc := cib.Completed(part, version)
	crm := s.CRM()
	defer crm.Close()
	var st api.CRMStatus
	if crm.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &st) != nil {
		return doc
	}
	conf := doc.Child("configuration")
	nodes, states := conf.Child("nodes"), doc.Child("status")
	for _, n := range st.View.Nodes {
		id := n.ID.String()
		if nodes.Find("node", id).Get("uname") == "" {
			nodes = named(nodes, "node", id, "uname", n.Name)
		}
		if states.Find("node_state", id).Get("uname") != "" {
			continue
		}
		if st.View.Has(n.ID) {
			states = named(states, "node_state", id, "uname", n.Name, "in_ccm", "true", "crmd", "online", "join", "member", "expected", "member")
		} else {
			states = named(states, "node_state", id, "uname", n.Name, "in_ccm", "false", "crmd", "offline", "join", "down")
		}
	}
	return cib.WithStatus(cib.WithConfiguration(doc, conf.WithChild(conf.Child("nodes"), nodes)), states)
}

// named gives the child of that tag and id attributes; it is made when it is missing.
func named(parent *cibxml.Element, tag, id string, nameValues ...string) *cibxml.Element {
	old := parent.Find(tag, id)
	next := old
	if next == nil {
		next = cibxml.New(tag, "id", id)
	}
	return parent.WithChild(old, cib.WithAttrs(next, nameValues...))
}

// HidesServices reports whether the document that View returned last may lack resources or their state.
func (s *Session) HidesServices() bool { return s.hidesServices }
