package agents

import (
	"context"
	"io"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/internal/redact"
	tool "github.com/holdfast-ha/holdfast/tools/agent"
	"github.com/holdfast-ha/holdfast/tools/cli"
)

// Subject is a resource whose agent is asked whether it accepts the parameters.
type Subject struct {
	ID     string
	Ref    agent.Ref
	Params map[string]string
}

// Opinion is what an agent says of a subject; see agent.Judge.
type Opinion struct {
	Refused []agent.Finding
	Unsure  string
}

// Validate asks the agents that are installed here and can be asked. Opinions are in the order of the subjects; one of
// which nothing can be said is empty.
func (c *Catalogue) Validate(ctx context.Context, getenv func(string) string, subjects []Subject) ([]Opinion, error) {
	opinions := make([]Opinion, len(subjects))
	var ops []tool.Op
	var at []int
	for i, s := range subjects {
		if a, _ := c.Describe(s.Ref); a == nil || !a.Supports("validate-all") || !agent.Askable(s.Ref) {
			continue
		}
		ops = append(ops, tool.Op{Rsc: s.ID, Class: s.Ref.Class, Provider: s.Ref.Provider, Type: s.Ref.Type, Params: s.Params})
		at = append(at, i)
	}
	if len(ops) == 0 {
		return opinions, nil
	}
	attempts, err := tool.Validate(ctx, &cli.Env{Name: "hcs", Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: io.Discard, Getenv: getenv}, ops)
	if err != nil {
		return nil, err
	}
	for j, t := range attempts {
		o := &opinions[at[j]]
		a, _ := c.Describe(subjects[at[j]].Ref)
		said := redact.AgentOutput(t.Stderr, ops[j].Params, func(name string) bool { return agent.IsSecret(a, name) })
		o.Refused, o.Unsure = agent.Judge(agent.Answer{Code: int(t.RC), Ran: t.Status == lrm.Done, Said: said}, ops[j].Params)
	}
	return opinions, nil
}
