package agents

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// Remark is what an agent says of a parameter of a resource.
type Remark struct {
	Resource string
	agent.Finding
}

// String is the remark as a line.
func (r Remark) String() string {
	if r.Name == "" {
		return r.Message
	}
	return r.Name + ": " + r.Message
}

// Changed has the agents of this machine check the resources that are new in a configuration, or that have other
// parameters than before. What an agent refused of the old ones too does not count. unsure is what could not be checked here.
func (c *Catalogue) Changed(ctx context.Context, s *session.Session, before, after *cibxml.Element) (refused, unsure []Remark, err error) {
	var now, old []Subject
	inBefore, inAfter := edit.IndexResources(before), edit.IndexResources(after)
	for _, id := range edit.Resources(after) {
		e := inAfter[id]
		subject, ok := subjectOf(e)
		if !ok {
			continue
		}
		was := inBefore[id]
		earlier, had := subjectOf(was)
		if had = had && earlier.Ref == subject.Ref; had && maps.Equal(earlier.Params, subject.Params) {
			continue
		}
		if !had {
			earlier = Subject{}
		}
		now, old = append(now, subject), append(old, earlier)
	}
	if len(now) == 0 {
		return nil, nil, nil
	}
	opinions, err := c.Validate(ctx, s.Getenv, now)
	if err != nil {
		return nil, nil, err
	}
	nodes := addresses(ctx, s)
	for i, o := range opinions {
		findings := append(agent.NodeAddress(now[i].Ref, now[i].Params, nodes), o.Refused...)
		if len(findings) > 0 && old[i].ID != "" {
			earlier, err := c.Validate(ctx, s.Getenv, old[i:i+1])
			if err != nil {
				return nil, nil, err
			}
			known := append(agent.NodeAddress(old[i].Ref, old[i].Params, nodes), earlier[0].Refused...)
			findings = slices.DeleteFunc(findings, func(f agent.Finding) bool { return slices.Contains(known, f) })
		}
		for _, f := range findings {
			refused = append(refused, Remark{now[i].ID, f})
		}
		if o.Unsure != "" {
			unsure = append(unsure, Remark{now[i].ID, agent.Finding{Message: "its agent cannot check the parameters on this machine: " + o.Unsure}})
		}
	}
	return refused, unsure, nil
}

// subjectOf is a primitive with its parameters. Those that depend on a rule or stand elsewhere are not known here.
func subjectOf(e *cibxml.Element) (Subject, bool) {
	if e == nil || !e.IsTag("primitive") || e.Get("class") != "ocf" || e.Get("template") != "" {
		return Subject{}, false
	}
	for set := range e.Tags("instance_attributes") {
		if set.Get("id-ref") != "" || set.Child("rule") != nil {
			return Subject{}, false
		}
	}
	s := Subject{ID: e.ID(), Ref: agent.Ref{Class: "ocf", Provider: e.Get("provider"), Type: e.Get("type")}, Params: map[string]string{}}
	for _, p := range edit.Pairs(e, "instance_attributes") {
		if _, has := s.Params[p.Name]; !has {
			s.Params[p.Name] = p.Value
		}
	}
	return s, true
}

// addresses are the names of the nodes by their addresses, as far as corosyncd tells.
func addresses(ctx context.Context, s *session.Session) map[string]string {
	names := map[string]string{}
	corosync := s.Corosync()
	defer corosync.Close()
	var st api.CorosyncStatus
	if s.CIBFile != "" || corosync.Call(ctx, http.MethodGet, api.PathCorosyncStatus, nil, &st) != nil {
		return names
	}
	for _, n := range st.View.Nodes {
		for _, a := range n.Addrs {
			names[a] = n.Name
		}
	}
	return names
}
