package tasks

import (
	"context"
	"fmt"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/internal/redact"
)

// secrets knows which settings are secret, and their values, which an agent may repeat in an exit reason.
type secrets struct {
	outline.Secrets
	// doc is the CIB that they were found in. It may lack the status.
	doc *cibxml.Element
	// all are the secret values.
	all      []string
	redactor redact.Redactor
}

// loadSecrets fails if the secrets cannot be found out, because nothing can be shown safely then.
func loadSecrets(ctx context.Context, s *session.Session) (*secrets, error) {
	live, err := get[api.Configuration](ctx, s.CRM(), api.PathRevision+"?id="+api.LiveRevision)
	if err != nil {
		return nil, err
	}
	x := &secrets{Secrets: outline.Secrets{Private: live.Private}.WithFile(live.File)}
	if live.Redacted { // the user may still read the values in the CIB
		x.doc, err = s.Document(ctx)
	} else if x.doc, err = cibxml.Parse(live.XML); err != nil {
		err = fmt.Errorf("cannot read the configuration: %w", err)
	}
	if err != nil {
		return nil, err
	}
	x.redactor.AddPublicNames(outline.ListPublicNames(x.doc.Child("configuration"))...)
	x.add(x.Values(x.doc))
	return x, nil
}

func (x *secrets) add(values []string) {
	x.all = append(x.all, values...)
	x.redactor.AddSecrets(values...)
}

// hideAttributes hides node attributes by their names. Transient ones are not in the configuration.
func (x *secrets) hideAttributes(n *state.Node) {
	for name, value := range n.Attributes {
		if x.Has(name) && value != "" {
			n.Attributes[name] = redact.Placeholder
		}
	}
}
