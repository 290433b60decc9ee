package database

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// undoing is how long the command tries to take its constraint back. The node's crmd may be starting again. Tests shorten it.
var undoing = 30 * time.Second

// pin is the constraint that makes a node the primary. It ends by itself, because the command may be killed before it takes it back.
type pin struct {
	clone, node string
	until       time.Time
	replaced    []*cibxml.Element // earlier moves, and bans from the node
}

func (p *pin) id() string { return build.SafeID("cli-prefer-" + p.clone) }

func (p *pin) end() string { return p.until.UTC().Format("2006-01-02 15:04:05Z") }

// on puts the constraint into the configuration.
func (p *pin) on(conf *cibxml.Element) (*cibxml.Element, error) {
	p.replaced = nil
	for c := range conf.Child("constraints").Tags("rsc_location") {
		if c.ID() == p.id() || c.ID() == build.SafeID("cli-ban-"+p.clone+"-on-"+p.node) {
			p.replaced = append(p.replaced, c)
		}
	}
	for _, c := range p.replaced {
		conf = edit.Replace(conf, c, nil)
	}
	return edit.Append(conf, "constraints", p.constraint(cibxml.New("date_expression", "id", p.part("lifetime-end"), "operation", "lt", "end", p.end()))), nil
}

// part is the id of a part of the constraint, as crm_resource names it.
func (p *pin) part(name string) string { return build.SafeID("cli-prefer-" + name + "-" + p.clone) }

// constraint prefers the node under further conditions.
func (p *pin) constraint(conditions ...*cibxml.Element) *cibxml.Element {
	rule := cibxml.New("rule", "id", p.part("rule"), "score", "INFINITY", "role", "Promoted", "boolean-op", "and").Append(
		cibxml.New("expression", "id", p.part("expr"), "attribute", "#uname", "operation", "eq", "value", p.node, "type", "string")).Append(conditions...)
	return cibxml.New("rsc_location", "id", p.id(), "rsc", p.clone).Append(rule)
}

// off takes the constraint out of the configuration, and puts others in its place. What somebody else has set meanwhile stays.
func (p *pin) off(conf *cibxml.Element, others ...*cibxml.Element) *cibxml.Element {
	for c := range conf.Child("constraints").Tags("rsc_location") {
		if c.ID() != p.id() || !strings.Contains(c.Compact(), p.end()) {
			continue
		}
		conf = edit.Replace(conf, c, nil)
		for _, o := range others {
			if edit.FreeID(conf, o.ID()) == nil {
				conf = edit.Append(conf, "constraints", o)
			}
		}
		break
	}
	return conf
}

// release takes the constraint back, also after an interrupt. The error says that it could not.
func (p *pin) release(ctx context.Context, s *session.Session, others ...*cibxml.Element) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoing)
	defer cancel()
	var why error
	if session.Until(ctx, undoing, func() bool {
		_, err := s.Edit(ctx, func(conf *cibxml.Element) (*cibxml.Element, error) { return p.off(conf, others...), nil })
		if why == nil || ctx.Err() == nil {
			why = err
		}
		select {
		case <-s.Hurry:
			cancel()
		default:
		}
		return err == nil
	}) {
		return nil
	}
	return session.Fail(session.Code(why),
		"Cannot remove the constraint %s: %v\nIt expires at %s. To remove it earlier: hcs resource clear %s",
		p.id(), why, p.until.Format(time.DateTime), p.clone)
}

// stays reports whether the server stays the primary without the constraint. Where nothing can be foreseen it does.
func (p *pin) stays(ctx context.Context, s *session.Session, server string) bool {
	doc, err := s.Document(ctx)
	if err != nil {
		return true
	}
	f := s.Foresee(doc.WithChild(doc.Child("configuration"), p.off(doc.Child("configuration"))))
	return f == nil || !slices.ContainsFunc(f.Effects, func(e session.Effect) bool {
		name, _, _ := strings.Cut(e.Resource, ":")
		return name == server && e.Role == "Promoted" && e.To != p.node
	})
}
