package tasks

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/apply"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/show"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/internal/redact"
)

const editedFile = "cluster.toml"

// job is an action with a private directory for its files.
type job struct {
	protocol.Action
	args []string
	dir  string
}

func (j *job) describeCommand() string { return redact.Join(append([]string{"hcs"}, j.args...)) }

// withJob prepares an action, and removes its files afterwards.
func withJob[T any](ctx context.Context, h *helper, a protocol.Action, do func(*job) (T, error)) (out T, err error) {
	j := &job{Action: a}
	if j.args, err = a.BuildArgs(); err != nil {
		return out, err
	}
	if j.dir, err = os.MkdirTemp("", "holdfast-web-"); err != nil {
		return out, err
	}
	defer os.RemoveAll(j.dir)
	if a.Verb == protocol.Apply {
		text, err := h.restoreFile(ctx, a)
		if err == nil {
			err = os.WriteFile(filepath.Join(j.dir, editedFile), []byte(text), 0o600)
		}
		if err != nil {
			return out, err
		}
		j.args = append(j.args, editedFile)
	}
	if out, err = do(j); err != nil {
		err = session.Fail(session.Code(err), "%s", j.trimDir(err.Error()))
	}
	return out, err
}

func (j *job) trimDir(text string) string { return strings.ReplaceAll(text, j.dir+"/", "") }

func (h *helper) plan(ctx context.Context, a protocol.Action) (*protocol.Plan, error) {
	return withJob(ctx, h, a, func(j *job) (*protocol.Plan, error) { return h.planJob(ctx, j) })
}

func (h *helper) planJob(ctx context.Context, j *job) (*protocol.Plan, error) {
	p := &protocol.Plan{Command: j.describeCommand(), Changes: []outline.Change{}, Steps: []string{},
		Warnings: []string{}}
	var err error
	switch j.Verb {
	case protocol.Apply:
		err = h.planFile(ctx, p, "plan", filepath.Join(j.dir, editedFile))
	case protocol.Rollback:
		err = h.planFile(ctx, p, append(slices.Clone(j.args), "--dry-run")...)
	case protocol.Cleanup:
		err = h.planCleanup(ctx, p, j.Resource)
	case protocol.Fence:
		err = h.planFence(ctx, p, j.Node)
	case protocol.Confirm:
		p.Steps = []string{"Keep the unconfirmed change"}
	case protocol.Revert:
		p.Steps = []string{"Roll the unconfirmed change back now"}
	case protocol.Doctor:
		p.Steps = []string{"Run validate-all of the agents on every node", "Test the fence devices, without fencing",
			"Connect to the cluster's ports"}
	default:
		err = h.planOnCopy(ctx, p, j)
	}
	if err != nil {
		return nil, err
	}
	for i, text := range p.Warnings {
		p.Warnings[i] = j.trimDir(text)
	}
	raw, err := json.Marshal(protocol.Plan{Command: p.Command, Changes: p.Changes, Steps: p.Steps})
	p.Digest = hashText(string(h.secrets.redactor.JSON(raw)))
	return p, err
}

// planFile runs a command that prints an apply.Plan.
func (h *helper) planFile(ctx context.Context, p *protocol.Plan, args ...string) error {
	plan, warnings, err := runJSON[apply.Plan](ctx, h, args...)
	if err != nil {
		return err
	}
	p.Changes = append(p.Changes, plan.Changes...)
	if len(plan.File) > 0 {
		p.Changes = append(p.Changes, outline.Change{Op: outline.Changed, Kind: "cluster file", Settings: plan.File})
	}
	for _, e := range plan.Effects {
		p.Steps = append(p.Steps, show.Effect(e))
	}
	p.Warnings = append(p.Warnings, slices.Concat(plan.Advice, warnings)...) // an empty list must not become null
	for _, r := range plan.Restarts {
		p.Warnings = append(p.Warnings, r.Key+" needs a restart: "+r.How)
	}
	if len(plan.Changes) > 0 && !plan.Foreseen {
		p.Warnings = append(p.Warnings, "The cluster's response cannot be predicted.")
	}
	return nil
}

// planOnCopy runs the command on a copy of the CIB, and asks the scheduler what it would do with the result.
func (h *helper) planOnCopy(ctx context.Context, p *protocol.Plan, j *job) error {
	before, err := h.s.Document(ctx)
	if err != nil {
		return err
	}
	if h.s.Blind(before) {
		p.Warnings = append(p.Warnings,
			"The cluster's response cannot be predicted: your role hides the fence devices.")
		return nil
	}
	path := filepath.Join(j.dir, "cib.xml")
	if err := os.WriteFile(path, []byte(before.Compact()), 0o600); err != nil {
		return err
	}
	_, warnings, err := runJSON[json.RawMessage](ctx, h, append([]string{"--cib", path}, j.args...)...)
	if err != nil {
		return err
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	after, err := cibxml.Parse(string(text))
	if err != nil {
		return err
	}
	p.Changes = append(p.Changes, h.secrets.Diff(before.Child("configuration"), after.Child("configuration"))...)
	p.Warnings = append(p.Warnings, warnings...)
	pending, next := h.s.Foresee(before), h.s.Foresee(after)
	if pending == nil || next == nil {
		p.Warnings = append(p.Warnings, "The cluster's response cannot be predicted.")
		return nil
	}
	for _, e := range next.Effects {
		if !slices.Contains(pending.Effects, e) {
			p.Steps = append(p.Steps, show.Effect(e))
		}
	}
	return nil
}

func (h *helper) planCleanup(ctx context.Context, p *protocol.Plan, id string) error {
	doc, err := h.s.Document(ctx)
	if err != nil {
		return err
	}
	c := state.Read(doc, h.s.Now())
	r := c.Find(id)
	if r == nil {
		return session.Fail(api.CodeNoSuchObject, "there is no resource %s", id)
	}
	within := &state.Cluster{Resources: []state.Resource{*r}}
	for _, f := range c.Failures {
		if name, _, _ := strings.Cut(f.Resource, ":"); within.Find(name) != nil {
			p.Steps = append(p.Steps, fmt.Sprintf("Forget the failed %s of %s on %s, and probe it there",
				f.Operation, f.Resource, f.Node))
		}
	}
	if len(p.Steps) > 0 {
		p.Warnings = append(p.Warnings, id+" may then start on, or move back to, a node where it failed.")
	}
	return nil
}

func (h *helper) planFence(ctx context.Context, p *protocol.Plan, node string) error {
	if state.Read(h.secrets.doc, h.s.Now()).Node(node) == nil {
		return session.Fail(api.CodeNoSuchObject, "there is no node %s", node)
	}
	p.Steps = []string{"Reboot " + node + " by force"}
	p.Warnings = []string{"Everything that runs on " + node + " is killed."}
	r, err := h.readReadiness(ctx)
	i := slices.IndexFunc(r.Scenarios, func(x api.Scenario) bool {
		return x.Kind == api.ScenarioNode && x.Subject == node
	})
	if err != nil || i < 0 { // fencing must stay possible when the cluster is too broken for a forecast
		p.Warnings = append(p.Warnings, "The cluster's response cannot be predicted.")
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

// run starts hcs as a process of its own, because crmd takes the command for the history from /proc.
func (h *helper) run(ctx context.Context, a protocol.Action) (*protocol.Result, error) {
	return withJob(ctx, h, a, func(j *job) (*protocol.Result, error) {
		if a.Plan != "" {
			if p, err := h.planJob(ctx, j); err != nil {
				return nil, err
			} else if p.Digest != a.Plan {
				return nil, session.Fail(api.CodeOld, "nothing was changed: the plan is no longer the one that "+
					"was confirmed, because the cluster has changed. Check it again")
			}
		}
		args := j.args
		if slices.Contains([]protocol.Verb{protocol.Apply, protocol.Rollback, protocol.Fence}, a.Verb) {
			args = append(slices.Clone(args), "--yes")
		}
		cmd := exec.CommandContext(ctx, h.s.Program, args...)
		cmd.Dir = j.dir
		cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
		output, err := cmd.CombinedOutput()
		text := strings.TrimSpace(string(output))
		if exit, failed := errors.AsType[*exec.ExitError](err); failed {
			if hasFindings := a.Verb == protocol.Doctor && exit.ExitCode() == api.CodeError; !hasFindings {
				return nil, session.Fail(max(exit.ExitCode(), api.CodeError), "%s", cmp.Or(text, err.Error()))
			}
		} else if err != nil {
			return nil, fmt.Errorf("cannot run hcs: %w", err)
		}
		return &protocol.Result{Command: j.describeCommand(), Output: text}, nil
	})
}
