package apply

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/metadata"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/clusterfile/crm"
	"github.com/holdfast-ha/holdfast/clusterfile/merge"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/clusterfile/watch"
	"github.com/holdfast-ha/holdfast/hcs/agents"
	"github.com/holdfast-ha/holdfast/hcs/removal"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/redact"
)

// Plan is what applying a file would do; plan and apply print it with --json.
type Plan struct {
	// Changes of the configuration, File of the cluster file's other sections.
	Changes []outline.Change        `json:"changes"`
	File    []outline.SettingChange `json:"file"`
	// Kept is what the file does not say and that stays all the same.
	Kept []string `json:"kept"`
	// Advice are remarks on the file.
	Advice []string `json:"advice"`
	// Effects are what the cluster would do, as its scheduler foresees; Foreseen is false when it could not be asked.
	Effects  []session.Effect `json:"effects"`
	Foreseen bool             `json:"foreseen"`
	// Findings are those that hcs doctor would have in addition. Unchecked says what could not be checked for that.
	Findings  []api.Finding `json:"findings,omitempty"`
	Unchecked []string      `json:"unchecked,omitempty"`
	// Restarts are changes of the cluster file that do not come into effect by themselves.
	Restarts []clusterfile.Restart `json:"restarts,omitempty"`
	// Applied tells that it has been done.
	Applied bool `json:"applied,omitempty"`
	// Unconfirmed tells until when that waits for its confirmation.
	Unconfirmed *api.Unconfirmed `json:"unconfirmed,omitempty"`

	doc     *cibxml.Element // the CIB that the plan was made for
	conf    *cibxml.Element // its configuration afterwards
	version string
	agreed  api.ClusterFile
	want    *wanted
	retry   string // what to do when the plan is outdated, "" for the advice of apply
}

// Empty reports whether there is nothing to do.
func (p *Plan) Empty() bool { return len(p.Changes) == 0 && len(p.File) == 0 }

// makePlan compares a file with what is in effect.
func makePlan(ctx context.Context, s *session.Session, want *wanted) (*Plan, error) {
	doc, err := s.Document(ctx)
	if err != nil {
		return nil, err
	}
	file, err := agreed(ctx, s)
	if err != nil {
		return nil, err
	}
	if err := missingNodes(doc, want); err != nil {
		return nil, err
	}
	in := merge.Inputs{Live: doc.Child("configuration"), File: want.config.Configuration}
	if old := before(file.Text); old != nil {
		in.Base = old.Configuration
	}
	merged := merge.Merge(in)
	if err := s.CheckSafety(in.Live, merged.Configuration); err != nil {
		return nil, session.Fail(api.CodeUnsafe, "%s: %v", want.path, err)
	}
	p := &Plan{Changes: []outline.Change{}, File: []outline.SettingChange{}, Kept: append([]string{}, merged.Kept...), Advice: []string{},
		Effects: []session.Effect{}, doc: doc, conf: merged.Configuration, version: cib.VersionOf(doc).String(), agreed: file, want: want}
	p.Changes = append(p.Changes, hidden(ctx, s, merged.Configuration, want.config, outline.Diff(in.Live, merged.Configuration))...)
	if s.CIBFile == "" {
		p.File = append(p.File, outline.FileDiff(file.Text, want.text)...)
	}
	for _, a := range want.config.Advice {
		p.Advice = append(p.Advice, fmt.Sprintf("%s:%d: %s: %s", want.path, a.Line, a.Key, a.Message))
	}
	for _, i := range want.file.Ignored {
		p.Advice = append(p.Advice, fmt.Sprintf("%s:%d: %s has no effect: %s", want.path, i.Line, i.Key, i.Why))
	}
	options := effective.New(merged.Configuration, s.Now()).Options()
	for _, o := range watch.FindOverrides(want.file, options.Configured) {
		p.Advice = append(p.Advice, o.String())
	}
	if names := neverInFile(in.Base, p.Changes); len(names) > 0 {
		p.Advice = append(p.Advice, fmt.Sprintf("removed because %s does not have them: %s. They were created by "+
			"other commands; hcs config export writes a file that includes them",
			want.path, strings.Join(names, ", ")))
	}
	p.Advice = append(p.Advice, removal.Risks(s, doc, merged.Configuration)...)
	p.Advice = append(p.Advice, s.ListFencingLosses(doc, cib.WithConfiguration(doc, merged.Configuration))...)
	p.foresee(s)
	return p, nil
}

// neverInFile are the things and options that would be removed and that were not in the file that was applied last. Somebody may
// have changed an older file than he thinks.
func neverInFile(base *cibxml.Element, changes []outline.Change) (names []string) {
	known := map[string]bool{}
	if base != nil {
		for _, o := range outline.Read(base) {
			known[o.Name()] = true
			for _, x := range o.Settings {
				known[o.Name()+" "+x.Key] = true
			}
		}
	}
	for _, c := range changes {
		if c.Op == outline.Removed && !known[c.Name()] {
			names = append(names, c.Name())
		}
		for _, x := range c.Settings {
			if c.Op == outline.Changed && c.ID == "" && x.New == "" && !known[c.Name()+" "+x.Key] {
				names = append(names, x.Key)
			}
		}
	}
	return names
}

// missingNodes refuses a file that has lost a node: taking one out needs more than a file.
func missingNodes(doc *cibxml.Element, want *wanted) error {
	var lost []string
	for n := range doc.Child("configuration").Child("nodes").Tags("node") {
		name := n.Get("uname")
		if n.Get("type") != "remote" && want.file.Node(name) == nil && !slices.Contains(crm.RemoteNodes(want.config.Configuration), name) {
			lost = append(lost, name)
		}
	}
	if len(lost) == 0 {
		return nil
	}
	return session.Fail(api.CodeConfig,
		"%s has no [[node]] for %s. To remove a node, run: hcs node remove %s\nNothing was changed.",
		want.path, strings.Join(lost, ", "), lost[0])
}

// foresee asks the scheduler what follows from the plan. What it would do without the plan is left out.
func (p *Plan) foresee(s *session.Session) {
	if len(p.Changes) == 0 {
		return
	}
	after := s.Foresee(p.doc.WithChild(p.doc.Child("configuration"), p.conf))
	if after == nil {
		return
	}
	p.Foreseen = true
	already := map[session.Effect]bool{}
	if now := s.Foresee(p.doc); now != nil {
		for _, e := range now.Effects {
			already[e] = true
		}
	}
	for _, e := range after.Effects {
		if !already[e] {
			p.Effects = append(p.Effects, e)
		}
	}
}

// hidden replaces the values of secret parameters.
func hidden(ctx context.Context, s *session.Session, conf *cibxml.Element, c *crm.Config, changes []outline.Change) []outline.Change {
	catalogue := agents.New(ctx, s.Getenv)
	refs := agentRefs(conf)
	fromFile := map[[2]string]bool{}
	for _, x := range c.Secrets {
		fromFile[[2]string{x.Resource, x.Param}] = true
	}
	for i := range changes {
		ch := &changes[i]
		if ch.Kind != "resource" && ch.Kind != outline.FenceDevice {
			continue
		}
		var a *metadata.Agent // nil when the agent is not installed
		if ref, ok := refs[ch.ID]; ok {
			a, _ = catalogue.Describe(ref)
		}
		isSecret := func(param string) bool {
			return agent.IsSecret(a, param) || fromFile[[2]string{ch.ID, param}]
		}
		for j := range ch.Settings {
			name, isParam := strings.CutPrefix(ch.Settings[j].Key, "params.")
			if !isParam || !isSecret(name) {
				continue
			}
			for _, v := range []*string{&ch.Settings[j].Old, &ch.Settings[j].New} {
				if *v != "" {
					*v = redact.Placeholder
				}
			}
		}
	}
	return changes
}

// agentRefs returns the agent of each primitive by the primitive's id.
func agentRefs(conf *cibxml.Element) map[string]agent.Ref {
	refs := map[string]agent.Ref{}
	for _, r := range effective.NewUndated(conf).Primitives() {
		refs[r.ID] = agent.Ref(r.Agent)
	}
	return refs
}
