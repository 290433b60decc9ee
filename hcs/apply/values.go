package apply

import (
	"context"
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/hcs/agents"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// checkValues has the agents of this machine check the parameters that a file brings into a configuration. What they
// refuse is an error with its line; what they cannot judge here is a remark, and so is what two resources have in common and must not.
func checkValues(ctx context.Context, s *session.Session, want *wanted, before, after *cibxml.Element) ([]string, error) {
	catalogue := agents.New(ctx, s.Getenv)
	refused, unsure, err := catalogue.Changed(ctx, s, before, after)
	if err != nil {
		return nil, err
	}
	if isSealed(want.text) {
		refused, unsure = nil, append(refused, unsure...)
	}
	var problems clusterfile.Problems
	for _, r := range refused {
		problems = append(problems, want.problem(r))
	}
	if len(problems) > 0 {
		return nil, session.Fail(api.CodeConfig, "%v\nNothing was changed.%s", problems, skipHint)
	}
	var remarks []string
	for _, r := range append(unsure, catalogue.Twins(before, after)...) {
		p := want.problem(r)
		remarks = append(remarks, fmt.Sprintf("%s:%d: %s: %s", p.File, p.Line, r.Resource, p.Message))
	}
	return remarks, nil
}

// problem puts what an agent says at its place in the file.
func (w *wanted) problem(r agents.Remark) clusterfile.Problem {
	p := clusterfile.Problem{File: w.path, Message: r.Message}
	for _, s := range w.file.Rest.Tables("resource") {
		if s.Str("id", "") != r.Resource {
			continue
		}
		name, _, _ := strings.Cut(r.Name, ", ")
		if name != "" && s.Has("params") {
			s = s.Table("params")
		}
		p.Line, p.Key = s.Line(name), s.Path(name)
		return p
	}
	// It came in as XML, where no line is known.
	p.Key = r.Resource
	return p
}
