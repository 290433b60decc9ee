package tasks

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/show"
	"github.com/holdfast-ha/holdfast/hcs/state"
)

const unpredictable = "The cluster's response cannot be predicted."

// planCommand plans what acts on the running cluster by its own rules, and an edit on a copy of the CIB.
func (h *helper) planCommand(ctx context.Context, p *protocol.Plan, j *job) error {
	switch name, operands := protocol.SplitCommand(j.args); name {
	case protocol.ResourceCleanup:
		return h.planCleanup(ctx, p, operands)
	case protocol.StonithFence:
		return h.planFence(ctx, p, j, operands[0])
	case protocol.StonithConfirm:
		return h.planFenceConfirmation(ctx, p, operands[0])
	case protocol.QuorumUnblock, protocol.ExpectedVotes:
		return h.planQuorumOverride(ctx, p, operands)
	case protocol.StonithTest:
		p.Steps = []string{"Ask " + operands[0] + " from " + h.via.Node + " whether it answers and reaches its " +
			"nodes, without fencing"}
	case protocol.HistoryCleanup:
		p.Steps = []string{"Delete the finished entries of the fencing history of " +
			cmp.Or(strings.Join(operands, ""), "all nodes")}
		p.Warnings = []string{"This also ends the quarantine of a node that was fenced too often."}
	default:
		return h.planOnCopy(ctx, p, j)
	}
	return nil
}

func (h *helper) planCleanup(ctx context.Context, p *protocol.Plan, operands []string) error {
	doc, err := h.s.Document(ctx)
	if err != nil {
		return err
	}
	c, node := state.Read(doc, h.s.Now()), ""
	if i := slices.Index(operands, protocol.NodeOption); i >= 0 {
		if operands, node = operands[:i], operands[i+1]; c.Node(node) == nil {
			return session.Fail(api.CodeNoSuchObject, "there is no node %s", node)
		}
	}
	within := c
	for _, id := range operands {
		r := c.Find(id)
		if r == nil {
			return session.Fail(api.CodeNoSuchObject, "there is no resource %s", id)
		}
		within = &state.Cluster{Resources: []state.Resource{*r}}
	}
	for _, f := range c.Failures {
		if name, _, _ := strings.Cut(f.Resource, ":"); within.Find(name) != nil && (node == "" || node == f.Node) {
			p.Steps = append(p.Steps, fmt.Sprintf("Forget the failed %s of %s on %s, and probe it there",
				f.Operation, f.Resource, f.Node))
		}
	}
	if len(p.Steps) > 0 {
		p.Warnings = append(p.Warnings, "A resource may then start on, or move back to, a node where it failed.")
	}
	return nil
}

func (h *helper) planFence(ctx context.Context, p *protocol.Plan, j *job, node string) error {
	if state.Read(h.secrets.doc, h.s.Now()).Node(node) == nil {
		return session.Fail(api.CodeNoSuchObject, "there is no node %s", node)
	}
	j.effects = []session.Effect{{Verb: "Fence", From: node}}
	p.Steps = []string{"Reboot " + node + " by force"}
	p.Warnings = []string{"Everything that runs on " + node + " is killed."}
	r, err := h.readReadiness(ctx)
	i := slices.IndexFunc(r.Scenarios, func(x api.Scenario) bool {
		return x.Kind == api.ScenarioNode && x.Subject == node
	})
	if err != nil || i < 0 { // fencing must stay possible when the cluster is too broken for a forecast
		p.Warnings = append(p.Warnings, unpredictable)
		return nil
	}
	for _, m := range r.Scenarios[i].Moves {
		verb := "Start"
		if m.Role != "" {
			verb = "Promote"
		}
		p.Steps = append(p.Steps, verb+" "+m.Resource+" on "+m.To)
	}
	for _, l := range r.Scenarios[i].Lost {
		p.Warnings = append(p.Warnings, l.Resource+" is lost: "+l.Why)
	}
	for _, route := range r.Scenarios[i].Fences {
		if route.Problem != "" {
			p.Warnings = append(p.Warnings, route.Problem)
		}
	}
	return nil
}

func (h *helper) planFenceConfirmation(ctx context.Context, p *protocol.Plan, node string) error {
	doc, err := h.s.Document(ctx)
	if err != nil {
		return err
	}
	if state.Read(doc, h.s.Now()).Node(node) == nil {
		return session.Fail(api.CodeNoSuchObject, "there is no node %s", node)
	}
	p.Steps = []string{"Count " + node + " as fenced, without switching it off"}
	p.Warnings = []string{"If " + node + " is still running, its resources run twice and may destroy their data."}
	p.Attestation = "I have checked that " + node + " is off."
	forecast := h.s.Foresee(doc)
	if forecast == nil {
		p.Warnings = append(p.Warnings, unpredictable)
		return nil
	}
	for _, e := range forecast.Effects {
		if e.Resource != "" || e.From != node {
			p.Steps = append(p.Steps, show.Effect(e))
		}
	}
	return nil
}

func (h *helper) planQuorumOverride(ctx context.Context, p *protocol.Plan, votes []string) error {
	st, err := get[api.CorosyncStatus](ctx, h.s.Corosync(), api.PathCorosyncStatus)
	if err != nil {
		return err
	}
	var missing []string
	for _, n := range st.View.Nodes {
		if !st.View.Has(n.ID) {
			missing = append(missing, n.Name)
		}
	}
	if len(missing) == 0 {
		return session.Fail(api.CodeUnsafe, "cannot override the quorum: no node is missing")
	}
	nodes := strings.Join(missing, ", ")
	p.Steps = []string{"Stop waiting for " + nodes}
	if len(votes) > 0 {
		p.Steps = []string{fmt.Sprintf("Expect %s votes instead of %d, and continue without %s", votes[0],
			st.View.Quorum.Expected, nodes)}
	}
	p.Warnings = []string{"With quorum, this partition may fence the missing nodes and start their resources. If " +
		"they are still running, the result is a split brain."}
	p.Attestation = "I have checked that these nodes are off: " + nodes + "."
	return nil
}
