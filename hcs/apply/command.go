package apply

import (
	"cmp"
	"context"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/hcs/removal"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/show"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// path is the file that a command works on: its operand, or the node's own.
func path(s *session.Session, args []string) string {
	if len(args) > 0 {
		return args[0]
	}
	return s.Dirs.ClusterFile()
}

// AgentFlag adds --no-agents.
func AgentFlag(f *pflag.FlagSet, skip *bool) {
	f.BoolVar(skip, "no-agents", false, "skip the validation of agents and their parameters, for example if an "+
		"agent is not installed on this node")
}

// PlanCommand is "plan".
func PlanCommand(s *session.Session) *cobra.Command {
	skip := false
	return verb.New(verb.Verb{
		Use: "plan [FILE]", Short: "Show what a cluster file would change if it were applied", Min: 0, Max: 1,
		Long:  `Without FILE this node's own cluster file is used. The whole file is checked, and every problem is reported with its line. Nothing is changed.`,
		Flags: func(f *pflag.FlagSet) { AgentFlag(f, &skip) },
		Run: func(ctx context.Context, args []string) error {
			p, err := planOf(ctx, s, path(s, args), skip)
			if err != nil {
				return err
			}
			if err := p.compareRunning(ctx, s); err != nil {
				return err
			}
			p.previewFindings(ctx, s, !skip)
			if s.JSON {
				return s.PrintJSON(p)
			}
			p.print(s)
			return nil
		},
	})
}

func planOf(ctx context.Context, s *session.Session, path string, skip bool) (*Plan, error) {
	want, err := load(ctx, s, path, skip)
	if err != nil {
		return nil, err
	}
	p, err := makePlan(ctx, s, want)
	if err != nil || skip {
		return p, err
	}
	remarks, err := checkValues(ctx, s, want, p.doc.Child("configuration"), p.conf)
	if p.Advice = append(p.Advice, remarks...); err != nil {
		return p, err
	}
	harm, warnings := s.VerifyDevices(ctx, p.doc.Child("configuration"), p.conf)
	if len(harm) > 0 {
		return p, session.Fail(api.CodeUnsafe, "%s: %s\nNothing was changed (--no-agents skips this check).", path, harm[0])
	}
	p.Advice = append(p.Advice, warnings...)
	return p, nil
}

// Diff is "diff".
func Diff(s *session.Session) *cobra.Command {
	skip := false
	return verb.New(verb.Verb{
		Use: "diff [FILE]", Short: "Show how the cluster differs from a cluster file", Min: 0, Max: 1,
		Long: `This shows what was changed with pcs, crmsh, cibadmin or hcs since the file was applied. Lines with + are only in the file, lines with - are only in
the cluster. The exit status is 1 when there is a difference. hcs config export writes a file that describes the running cluster.`,
		Flags: func(f *pflag.FlagSet) { AgentFlag(f, &skip) },
		Run: func(ctx context.Context, args []string) error {
			p, err := planOf(ctx, s, path(s, args), skip)
			if err != nil {
				return err
			}
			if s.JSON {
				if err := s.PrintJSON(p); err != nil {
					return err
				}
			} else {
				for _, x := range p.File {
					setting(s, painter(s), "change", x)
				}
				Changes(s, p.Changes)
				p.printKept(s)
			}
			if !p.Empty() {
				return session.Fail(api.CodeError, "the cluster differs from %s", path(s, args))
			}
			s.Say("The cluster matches %s.", path(s, args))
			return nil
		},
	})
}

// leastConfirm is the shortest time in which a person can confirm a change.
const leastConfirm = 10 * time.Second

// applyLimit is how long apply waits for the cluster unless --wait says otherwise.
const applyLimit = 2 * time.Minute

// Apply is "apply".
func Apply(s *session.Session) *cobra.Command {
	var skip, noWait, confirm, revert bool
	var within time.Duration
	return verb.New(verb.Verb{
		Use: "apply [FILE]", Short: "Apply a cluster file to the whole cluster", Min: 0, Max: 1,
		Long: `The command shows the plan and asks before it changes anything, unless --yes is given. The plan is
applied atomically. Resources that are no longer in the file are stopped first, with their own timeouts and on-fail;
if one does not stop, nothing is changed. The plan says which settings need a restart. Settings that cannot be
applied are refused. Without FILE this node's own cluster file is used.

With --confirm-within 5m the cluster rolls the change back after 5 minutes, unless hcs apply --confirm is run on any
node first. Use it for changes that could cut your own connection. Until the confirmation nothing else can be
applied. Other configuration changes made in the meantime are kept.`,
		Flags: func(f *pflag.FlagSet) {
			AgentFlag(f, &skip)
			verb.Wait(s, f)
			f.BoolVar(&noWait, "no-wait", false, "do not wait until the cluster has carried out the change")
			verb.Span(f, &within, "confirm-within",
				"roll the change back unless it is confirmed within this time, such as 5m")
			f.BoolVar(&confirm, "confirm", false, "confirm the last change, so that it is not rolled back")
			f.BoolVar(&revert, "revert", false, "roll back the unconfirmed change now")
		},
		Run: func(ctx context.Context, args []string) error {
			if confirm || revert {
				if confirm && revert || len(args) > 0 || within != 0 || s.CIBFile != "" {
					return session.Fail(api.CodeUsage,
						"--confirm and --revert act on the last change, and take no other arguments")
				}
				return decide(ctx, s, confirm)
			}
			if within < 0 || within > 0 && (within < leastConfirm || s.CIBFile != "") {
				return session.Fail(api.CodeUsage, "invalid --confirm-within %s: it must be at least %s, and works "+
					"only on a live cluster, not on a CIB file", within, leastConfirm)
			}
			p, err := planOf(ctx, s, path(s, args), skip)
			if err != nil {
				return err
			}
			if err := p.compareRunning(ctx, s); err != nil {
				return err
			}
			p.previewFindings(ctx, s, !skip)
			if !s.JSON {
				p.print(s)
			}
			if p.Empty() && p.agreed.Text == p.want.text {
				if s.JSON {
					return s.PrintJSON(p)
				}
				return nil
			}
			if !p.Empty() {
				if err := s.Confirm("Apply this?"); err != nil {
					return err
				}
			}
			if s.Wait == 0 && !noWait {
				s.Wait = applyLimit
			}
			p.rebase(ctx, s)
			return p.carryOut(ctx, s, within)
		},
	})
}

// ApplyText brings the text of a cluster file into effect without asking, for a cluster that has just been made.
func ApplyText(ctx context.Context, s *session.Session, path, text string, noAgents bool) error {
	want, err := parse(ctx, s, path, text, noAgents)
	if err != nil {
		return err
	}
	p, err := makePlan(ctx, s, want)
	if err != nil || len(p.Changes) == 0 {
		return err
	}
	_, err = p.write(ctx, s)
	return err
}

// request is the write that replaces the configuration, provided that it is still the one that the plan was made for.
func (p *Plan) request(s *session.Session) api.CIBRequest {
	req := api.CIBRequest{Op: string(cib.OpReplace), Section: "configuration", Input: p.conf.Compact(), Client: session.Client}
	if s.CIBFile == "" {
		req.Base = p.version
	}
	return req
}

// write changes the configuration alone.
func (p *Plan) write(ctx context.Context, s *session.Session) (version string, err error) {
	reply, err := s.CIB(ctx, p.request(s))
	return reply.Version, p.outdated(err)
}

// outdated says what to do when the plan was made for something that is not current any more.
func (p *Plan) outdated(err error) error {
	if session.Code(err) == api.CodeOld {
		return session.Fail(api.CodeOld, "the configuration was changed concurrently, so nothing was applied. %s",
			cmp.Or(p.retry, "Check the plan again: hcs plan "+p.want.path))
	}
	return err
}

// commit changes the configuration and the cluster file in one step.
func (p *Plan) commit(ctx context.Context, s *session.Session, within time.Duration) (version string, err error) {
	req := api.ApplyRequest{File: api.ClusterFile{Text: p.want.text, Base: p.agreed.Version}, ConfirmWithin: within.Milliseconds()}
	if len(p.Changes) > 0 {
		write := p.request(s)
		req.CIB = &write
		if within > 0 { // what is removed has been stopped for it
			req.Before = p.doc.Child("configuration").Compact()
		}
	}
	crm := s.CRM()
	defer crm.Close()
	var reply api.ApplyReply
	err = crm.Call(ctx, http.MethodPost, api.PathApply, req, &reply)
	// When this node's crmd relays the answer of an older DC, only its text arrives.
	if ipc.IsUnknownRoute(err) || err != nil && strings.HasSuffix(err.Error(), ": 404 Not Found") {
		if within > 0 {
			return "", session.Fail(api.CodeError, "nothing was changed: the cluster's DC runs an older version of "+
				"Holdfast, which cannot roll a change back automatically; upgrade every node first, or apply "+
				"without --confirm-within")
		}
		return p.commitApart(ctx, s, crm, req.File)
	}
	p.Unconfirmed = reply.Unconfirmed
	return reply.Version, p.outdated(err)
}

// commitApart is commit while the DC runs a version that cannot do it in one step: the file first, which may be refused.
func (p *Plan) commitApart(ctx context.Context, s *session.Session, crm *ipc.Client, file api.ClusterFile) (version string, err error) {
	if err := crm.Call(ctx, http.MethodPut, api.PathFile, file, nil); err != nil || len(p.Changes) == 0 {
		return p.version, p.outdated(err)
	}
	return p.write(ctx, s)
}

func (p *Plan) carryOut(ctx context.Context, s *session.Session, within time.Duration) error {
	change := func() (string, error) { return p.commit(ctx, s, within) }
	if s.CIBFile != "" {
		change = func() (string, error) { return p.write(ctx, s) }
	}
	version, err := removal.Write(ctx, s, p.doc, p.conf, func(base string) (string, error) {
		p.version = base
		for attempt := 1; ; attempt++ {
			version, err := change()
			if session.Code(err) != api.CodeOld || attempt == maxCommitAttempts || !p.adoptAgentState(ctx, s) {
				return version, err
			}
		}
	})
	if err != nil {
		return err
	}
	if p.Unconfirmed != nil {
		s.Say("\n%s", show.Unconfirmed(p.Unconfirmed, s.Now()))
	}
	after := p.doc.WithChild(p.doc.Child("configuration"), p.conf)
	if err := s.WaitFor(ctx, &session.Edited{Before: p.doc, After: after, Version: version}); err != nil {
		return err
	}
	p.Applied = true
	if s.JSON {
		return s.PrintJSON(p)
	}
	s.Say("\nApplied.")
	return nil
}

// readText reads a file; a missing one is empty.
func readText(path string) (string, error) {
	raw, err := os.ReadFile(path)
	if os.IsNotExist(err) {
		return "", nil
	}
	return string(raw), err
}
