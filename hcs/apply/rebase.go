package apply

import (
	"context"
	"reflect"
	"slices"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/removal"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// rebase moves a plan to the current configuration, if it then changes nothing that the user has not seen. The DC and
// agents write to the configuration too, also while the plan is checked and the question is open. In every other case
// the plan stays as it is, and its commit is refused.
func (p *Plan) rebase(ctx context.Context, s *session.Session) {
	if doc, err := s.Document(ctx); err != nil || cib.VersionOf(doc).String() == p.version {
		return
	}
	if current, err := makePlan(ctx, s, p.want); err == nil && p.covers(current) {
		p.doc, p.conf, p.version = current.doc, current.conf, current.version
	}
}

// maxCommitAttempts bounds the race with agents that keep writing.
const maxCommitAttempts = 5

// adoptAgentState moves a plan past what agents have stored since it was made, as a database does when it is stopped
// for its removal. It returns false if somebody else has changed the configuration.
func (p *Plan) adoptAgentState(ctx context.Context, s *session.Session) bool {
	doc, err := s.Document(ctx)
	live := doc.Child("configuration")
	if err != nil || !removal.IsUndisturbed(p.doc.Child("configuration"), p.conf, live) {
		return false
	}
	p.conf, p.version = cib.WithAgentState(p.conf, live), cib.VersionOf(doc).String()
	return true
}

// covers reports whether a later plan has only changes that this one has too.
func (p *Plan) covers(later *Plan) bool {
	isNew := func(c outline.Change) bool {
		return !slices.ContainsFunc(p.Changes, func(shown outline.Change) bool { return reflect.DeepEqual(shown, c) })
	}
	return later.agreed.Version == p.agreed.Version && !slices.ContainsFunc(later.Changes, isNew)
}
