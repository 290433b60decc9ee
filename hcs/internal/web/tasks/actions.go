package tasks

import (
	"bytes"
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
	"github.com/holdfast-ha/holdfast/internal/redact"
)

const editedFile, clusterFileKind = "cluster.toml", "cluster file"

// job is an action with a private directory for its files.
type job struct {
	protocol.Action
	args []string
	// shown are the args without secrets.
	shown []string
	dir   string
	// effects are what the plan has found.
	effects []session.Effect
}

func (j *job) describeCommand() string { return redact.Join(append([]string{"hcs"}, j.shown...)) }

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
	j.shown = redact.Args(j.args, h.secrets.Has)
	for _, arg := range j.args {
		if name, value, isSetting := strings.Cut(arg, "="); isSetting && h.secrets.Has(name) {
			h.secrets.add([]string{value})
		}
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
		err = h.planFile(ctx, p, j, "plan", filepath.Join(j.dir, editedFile))
	case protocol.Rollback:
		err = h.planFile(ctx, p, j, append(slices.Clone(j.args), "--dry-run")...)
	case protocol.Confirm:
		p.Steps = []string{"Keep the unconfirmed change"}
	case protocol.Revert:
		p.Steps = []string{"Roll the unconfirmed change back now"}
	case protocol.Doctor:
		p.Steps = []string{"Run validate-all of the agents on every node", "Test the fence devices, without fencing",
			"Connect to the cluster's ports"}
	default:
		err = h.planCommand(ctx, p, j)
	}
	if err != nil {
		return nil, err
	}
	for i, text := range p.Warnings {
		p.Warnings[i] = j.trimDir(text)
	}
	p.Interruption = describeInterruption(h.via, h.findAddressHolders(), j.effects, p.Changes)
	raw, err := json.Marshal(protocol.Plan{Command: p.Command, Changes: p.Changes, Steps: p.Steps})
	p.Digest = hashText(string(h.secrets.redactor.JSON(raw)))
	return p, err
}

// planFile runs a command that prints an apply.Plan.
func (h *helper) planFile(ctx context.Context, p *protocol.Plan, j *job, args ...string) error {
	plan, warnings, err := runJSON[apply.Plan](ctx, h, args...)
	if err != nil {
		return err
	}
	p.Changes = append(p.Changes, plan.Changes...)
	if len(plan.File) > 0 {
		p.Changes = append(p.Changes, outline.Change{Op: outline.Changed, Kind: clusterFileKind, Settings: plan.File})
	}
	j.effects = plan.Effects
	for _, e := range plan.Effects {
		p.Steps = append(p.Steps, show.Effect(e))
	}
	p.Warnings = append(p.Warnings, slices.Concat(plan.Advice, warnings)...) // an empty list must not become null
	for _, f := range plan.Findings {
		p.Warnings = append(p.Warnings, "hcs doctor would find: "+f.Summary)
	}
	for _, text := range plan.Unchecked {
		p.Warnings = append(p.Warnings, "Not checked: "+text)
	}
	for _, r := range plan.Restarts {
		p.Warnings = append(p.Warnings, r.Key+" needs a restart: "+r.How)
	}
	if len(plan.Changes) > 0 && !plan.Foreseen {
		p.Warnings = append(p.Warnings, unpredictable)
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
		p.Warnings = append(p.Warnings, unpredictable)
		return nil
	}
	for _, e := range next.Effects {
		if slices.Contains(pending.Effects, e) {
			p.Pending = append(p.Pending, show.Effect(e))
		} else {
			p.Steps, j.effects = append(p.Steps, show.Effect(e)), append(j.effects, e)
		}
	}
	return nil
}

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
		output, code, err := h.execute(ctx, j)
		text := strings.TrimSpace(string(output))
		switch hasFindings := a.Verb == protocol.Doctor && code == api.CodeError; {
		case err != nil:
			return nil, fmt.Errorf("cannot run hcs: %w", err)
		case code != api.CodeOK && !hasFindings:
			return nil, session.Fail(max(code, api.CodeError), "%s",
				cmp.Or(text, fmt.Sprintf("hcs exited with status %d", code)))
		}
		return &protocol.Result{Command: j.describeCommand(), Output: text}, nil
	})
}

// execute starts hcs as a process of its own, because crmd takes the command for the history from /proc. A command
// with a secret runs in this process instead, because every user of the node can read /proc.
func (h *helper) execute(ctx context.Context, j *job) (output []byte, code int, err error) {
	args := j.args
	if slices.Contains([]protocol.Verb{protocol.Apply, protocol.Rollback, protocol.Fence, protocol.Command}, j.Verb) {
		args = append(slices.Clone(args), "--yes")
	}
	if !slices.Equal(j.shown, j.args) {
		var both bytes.Buffer
		code = h.runHere(ctx, &both, &both, args)
		return both.Bytes(), code, nil
	}
	cmd := exec.CommandContext(ctx, h.s.Program, args...)
	cmd.Dir = j.dir
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	output, err = cmd.CombinedOutput()
	if exit, failed := errors.AsType[*exec.ExitError](err); failed {
		return output, exit.ExitCode(), nil
	}
	return output, api.CodeOK, err
}
