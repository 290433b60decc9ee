package tasks

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"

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
	// all are the secret values, and values those that are searched for in free text.
	all, values []string
	// names are the ids, node names and agent types. One that is also a password stays, or no link would work.
	names map[string]bool
}

// loadSecrets fails if the secrets cannot be found out, because nothing can be shown safely then.
func loadSecrets(ctx context.Context, s *session.Session) (*secrets, error) {
	live, err := get[api.Configuration](ctx, s.CRM(), api.PathRevision+"?id="+api.LiveRevision)
	if err != nil {
		return nil, err
	}
	x := &secrets{Secrets: outline.Secrets{Private: live.Private}.WithFile(live.File), names: map[string]bool{}}
	if live.Redacted { // the user may still read the values in the CIB
		x.doc, err = s.Document(ctx)
	} else if x.doc, err = cibxml.Parse(live.XML); err != nil {
		err = fmt.Errorf("cannot read the configuration: %w", err)
	}
	if err != nil {
		return nil, err
	}
	x.doc.Child("configuration").Walk(func(e *cibxml.Element) bool {
		x.names[e.ID()], x.names[e.Get("uname")], x.names[e.Get("type")] = true, true, true
		return true
	})
	x.add(x.Values(x.doc))
	return x, nil
}

func (x *secrets) add(values []string) {
	x.all = slices.Compact(slices.Sorted(slices.Values(slices.Concat(x.all, values))))
	x.values = slices.DeleteFunc(slices.Clone(x.all), func(v string) bool { return x.names[v] })
}

func (x *secrets) hideText(text string) string { return redact.Text(text, x.values) }

// hideJSON hides secrets in the string values of compact JSON. Keys stay.
func (x *secrets) hideJSON(raw []byte) []byte {
	out := make([]byte, 0, len(raw))
	for {
		start := bytes.IndexByte(raw, '"')
		if start < 0 {
			return append(out, raw...)
		}
		end := start + 1
		for ; raw[end] != '"'; end++ {
			if raw[end] == '\\' {
				end++
			}
		}
		literal := raw[start : end+1]
		out, raw = append(out, raw[:start]...), raw[end+1:]
		if isKey := len(raw) > 0 && raw[0] == ':'; !isKey {
			literal = x.hideLiteral(literal)
		}
		out = append(out, literal...)
	}
}

func (x *secrets) hideLiteral(literal []byte) []byte {
	text := string(literal[1 : len(literal)-1])
	if bytes.IndexByte(literal, '\\') >= 0 {
		_ = json.Unmarshal(literal, &text) // json.Marshal has written it
	}
	if x.names[text] {
		return literal
	}
	if hidden := x.hideText(text); hidden != text {
		literal, _ = json.Marshal(hidden) // of a string
	}
	return literal
}

// hideAttributes hides node attributes by their names. Transient ones are not in the configuration.
func (x *secrets) hideAttributes(n *state.Node) {
	for name, value := range n.Attributes {
		if x.Has(name) && value != "" {
			n.Attributes[name] = redact.Placeholder
		}
	}
}
