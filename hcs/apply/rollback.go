package apply

import (
	"context"
	"reflect"
	"slices"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/schema"
	"github.com/holdfast-ha/holdfast/cib/upgrade"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/crm"
	"github.com/holdfast-ha/holdfast/clusterfile/merge"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/removal"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// saved is an earlier configuration: a revision, or the content of a backup.
type saved struct {
	name     string
	doc      *cibxml.Element
	file     string   // the cluster file, "" if there is none
	private  []string // see api.Configuration
	redacted bool
}

func (c *saved) configuration() *cibxml.Element {
	if conf := c.doc.Child("configuration"); conf != nil {
		return conf
	}
	return cibxml.New("configuration")
}

// restoreOptions are the options that rollback and restore share.
type restoreOptions struct{ dryRun, force, noWait bool }

func (o *restoreOptions) flags(s *session.Session, f *pflag.FlagSet) {
	f.BoolVar(&o.dryRun, "dry-run", false, "show the plan and change nothing")
	f.BoolVar(&o.force, "force", false, "continue even if the check of the fence devices fails")
	f.BoolVar(&o.noWait, "no-wait", false, "do not wait until the cluster has carried out the change")
	verb.Wait(s, f)
}

const restoreHelp = `The command shows the plan and asks before it changes anything. Resources that it removes are
stopped first. These stay as they are: the nodes with their links and votes, [cluster], [quorum], and the state that
agents keep in the CIB, such as which replica is current.`

func rollbackCommand(s *session.Session) *cobra.Command {
	var o restoreOptions
	var before bool
	return verb.New(verb.Verb{
		Use: "rollback [REVISION]", Short: "Return to an earlier configuration", Max: 1,
		Long: `With REVISION, the configuration becomes what it was right after that revision. Without it, the
last command is undone. A rollback is a new revision, so it can be rolled back too.

` + restoreHelp,
		Examples: `  # undo the last command
  hcs config rollback
  # undo revision 42 and everything after it
  hcs config rollback --before 42`,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&before, "before", false, "return to the configuration right before REVISION")
			o.flags(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			if len(args) == 0 {
				first, err := lastCommand(ctx, s)
				if err != nil {
					return err
				}
				s.Say("Undo %s\n$ %s\n", revisionTitle(s, first), first.Command)
				args, before = []string{strconv.FormatUint(first.ID, 10)}, true
			}
			target, err := readRevision(ctx, s, args[0], before)
			if err != nil {
				return err
			}
			return restore(ctx, s, target, o)
		},
	})
}

// lastCommand returns the first revision of the last command that a person ran. One command can make several: deleting
// a resource disables it first.
func lastCommand(ctx context.Context, s *session.Session) (first api.Revision, err error) {
	h, err := readHistory(ctx, s, 0)
	if err != nil {
		return first, err
	}
	incomplete := h.Behind
	for _, r := range h.Revisions {
		switch {
		case r.Discarded:
		case first.ID == 0 && r.Automatic():
			incomplete = incomplete || r.Gap
		case first.ID == 0, r.PID != 0 && r.Author == first.Author:
			first = r
		}
		if first.ID != 0 && first.ID != r.ID && !r.Automatic() && !r.Discarded {
			break
		}
	}
	switch {
	case incomplete:
		err = session.Fail(api.CodeError, "cannot identify the last command: recent changes are missing from this "+
			"node's history. Specify a revision from hcs config history")
	case first.ID == 0:
		err = session.Fail(api.CodeNoSuchObject, "nothing to roll back: the history has no command")
	}
	return first, err
}

// restore shows the plan that leads to an earlier configuration, asks, and carries it out.
func restore(ctx context.Context, s *session.Session, target *saved, o restoreOptions) error {
	p, err := planRestore(ctx, s, target)
	if err != nil {
		return err
	}
	harm, warnings := s.VerifyDevices(ctx, p.doc.Child("configuration"), p.conf)
	if len(harm) > 0 && !o.force {
		return session.Fail(api.CodeUnsafe, "cannot restore %s: %s\nNothing was changed (--force skips this check).",
			target.name, harm[0])
	}
	p.Advice = slices.Concat(p.Advice, harm, warnings)
	p.previewFindings(ctx, s, true)
	if p.Empty() {
		for _, a := range p.Advice {
			s.Warn("%s", a)
		}
		s.Say("Nothing to change: the cluster matches %s.", target.name)
	} else if !s.JSON {
		p.print(s)
	}
	if p.Empty() || o.dryRun {
		if s.JSON {
			return s.PrintJSON(p)
		}
		return nil
	}
	if err := s.Confirm("Apply this?"); err != nil {
		return err
	}
	// Agents may have written their state while the question was open.
	current, err := planRestore(ctx, s, target)
	if err != nil {
		return err
	}
	if !reflect.DeepEqual(current.Changes, p.Changes) || !slices.Equal(current.File, p.File) {
		return p.outdated(session.Fail(api.CodeOld, "the plan has changed"))
	}
	if s.Wait == 0 && !o.noWait {
		s.Wait = applyLimit
	}
	current.Findings, current.Unchecked = p.Findings, p.Unchecked
	return current.carryOut(ctx, s, 0)
}

func planRestore(ctx context.Context, s *session.Session, target *saved) (*Plan, error) {
	doc, partial, err := s.View(ctx)
	if err != nil {
		return nil, err
	}
	if partial || target.redacted {
		return nil, session.Fail(api.CodePermission,
			"Permission denied: only a user who may write the whole configuration can restore %s", target.name)
	}
	earlier, err := inSchemaOf(doc, target)
	if err != nil {
		return nil, err
	}
	file, err := agreed(ctx, s)
	if err != nil {
		return nil, err
	}
	live := doc.Child("configuration")
	conf, notes := merge.Restore(live, earlier)
	if err := s.CheckSafety(live, conf); err != nil {
		return nil, session.Fail(api.CodeUnsafe, "cannot restore %s: %v", target.name, err)
	}
	if problems := schema.Check(doc, doc.WithChild(live, conf)); len(problems) > 0 {
		return nil, session.Fail(api.CodeConfig, "cannot restore %s: %s\nNothing was changed.", target.name,
			problems[0])
	}
	p := &Plan{File: []outline.SettingChange{}, Kept: []string{}, Effects: []session.Effect{}, doc: doc, conf: conf,
		version: cib.VersionOf(doc).String(), agreed: file, want: &wanted{path: target.name},
		retry: "Run the command again"}
	secrets := outline.Secrets{Private: target.private}.WithFile(target.file).WithFile(file.Text)
	p.Changes = append([]outline.Change{}, hidden(ctx, s, conf, &crm.Config{}, secrets.Diff(live, conf))...)
	p.Advice = append(append([]string{}, notes...), removal.Risks(s, doc, conf)...)
	p.Advice = append(p.Advice, s.ListFencingLosses(doc, cib.WithConfiguration(doc, conf))...)
	if s.CIBFile == "" {
		p.want.text, p.Kept = merge.RestoreFile(file.Text, target.file)
		if p.want.file, err = clusterfile.Parse(target.name, []byte(p.want.text)); err != nil {
			return nil, session.Fail(api.CodeConfig, "%v\nNothing was changed.", err)
		}
		p.File = append(p.File, outline.FileDiff(file.Text, p.want.text)...)
	}
	p.foresee(s)
	return p, p.compareRunning(ctx, s)
}

// inSchemaOf returns a saved <configuration> in the schema of the live CIB.
func inSchemaOf(live *cibxml.Element, target *saved) (*cibxml.Element, error) {
	conf, want := target.doc.Child("configuration"), live.Get("validate-with")
	if conf == nil {
		return nil, session.Fail(api.CodeNoSuchObject, "cannot restore %s: it has no <configuration>", target.name)
	}
	if target.doc.Get("validate-with") == want || !schema.AtLeast(want, schema.Newest) {
		return conf, nil
	}
	doc, err := upgrade.To(cib.WithStatus(target.doc, cibxml.New("status")), want)
	if err != nil {
		return nil, session.Fail(api.CodeConfig, "cannot restore %s: %v", target.name, err)
	}
	return doc.Child("configuration"), nil
}
