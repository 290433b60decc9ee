package session

import (
	"context"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/edit"
)

// Changed is what commands that change the configuration print with --json.
type Changed struct {
	// Version is the CIB's version afterwards.
	Version string           `json:"version"`
	Changes []outline.Change `json:"changes"`
	// Done tells that the cluster has carried the change out; only with --wait.
	Done bool `json:"done,omitempty"`
}

// Change edits the configuration, tells about it and waits when that is asked for. said is the sentence for a
// person; when nothing changed, that is said instead.
func (s *Session) Change(ctx context.Context, said string, change func(conf *cibxml.Element) (*cibxml.Element, error)) (*Edited, error) {
	e, err := s.Edit(ctx, change)
	if err != nil {
		return nil, err
	}
	return e, s.tell(ctx, said, e)
}

// ChangeTargetRole is Change for a command that starts or stops the named resources or tags. A wait checks them even if
// they had that target-role already, as when a script retries.
func (s *Session) ChangeTargetRole(ctx context.Context, verb string, names []string,
	change func(conf *cibxml.Element) (*cibxml.Element, error),
) (*Edited, error) {
	e, err := s.Edit(ctx, change)
	if err != nil {
		return nil, err
	}
	e.named = edit.Untagged(e.After.Child("configuration"), names)
	return e, s.tell(ctx, verb+" "+strings.Join(names, ", ")+".", e)
}

// Replace puts another configuration in the place of the one in live, and goes on as Change does. It is an error when
// somebody else has changed the configuration since live was read.
func (s *Session) Replace(ctx context.Context, said string, live, conf *cibxml.Element) error {
	_, err := s.ReplaceAt(ctx, said, live, conf)
	return err
}

// ReplaceAt is Replace, and returns the new version of the CIB. That is "" only if nothing was written.
func (s *Session) ReplaceAt(ctx context.Context, said string, live, conf *cibxml.Element) (version string, err error) {
	_, partial, err := s.view(ctx, query{noHistory: true})
	if err != nil {
		return "", err
	}
	e, err := s.editOnce(ctx, live, partial, func(*cibxml.Element) (*cibxml.Element, error) { return conf, nil })
	if Code(err) == api.CodeOld {
		return "", Fail(api.CodeOld, "somebody else changed the configuration in the meantime; nothing was replaced")
	} else if err != nil {
		return "", err
	}
	return e.Version, s.tell(ctx, said, e)
}

// tell says what was done, and waits when that is asked for.
func (s *Session) tell(ctx context.Context, said string, e *Edited) error {
	if e.Before.Equal(e.After) {
		s.Say("Nothing to change.")
	} else {
		s.Say("%s", said)
		if len(e.Also) > 0 {
			s.Say("Also removed: %s.", strings.Join(e.Also, ", "))
		}
		s.Contradictions(e)
		s.Unprotected(e)
		s.strangers(e)
		s.idle(e)
		s.vain(e)
		s.doubles(e)
		s.unrepeated(e)
	}
	if err := s.WaitFor(ctx, e); err != nil {
		return err
	}
	waited := s.Wait > 0 && s.CIBFile == ""
	if s.JSON {
		return s.PrintJSON(Changed{e.Version, append([]outline.Change{}, e.Changes...), waited})
	}
	return nil
}
