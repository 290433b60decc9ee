package controller

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/schema"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// cibCommand carries out a client's write to the CIB. A write takes effect as a whole, so that no plan is made from a part
// of it.
func (m *Machine) cibCommand(now time.Time, in CIBCommand) {
	fail := func(err error) { m.emit(Answer{Ticket: in.Ticket, Err: err}) }
	if !m.role.leads {
		fail(ErrNotDC)
		return
	}
	var c docCache
	live := m.assemble(&c, m.head)
	in.Command.KeepStatus = true
	res, err := cib.Apply(live, in.Command)
	if err != nil {
		m.tell(Answer{Ticket: in.Ticket, Err: err})
		return
	}
	persists := res.Configuration || persistent(live) != persistent(res.Doc)
	if persists && m.role.acting {
		err := error(&cib.Error{Code: api.CodeNoQuorum, Msg: m.ReadOnly()})
		if now.Before(m.fencing.recovery) { // the log is being started anew
			err = Temporary{err}
		}
		fail(err)
		return
	}
	if !persists && in.With == nil {
		if res.Status {
			m.takeStatus(res.Doc.Child("status"), in.Command.Op == cib.OpReplace)
		}
		if answer := (Answer{Ticket: in.Ticket, Value: res}); res.Status {
			m.emit(answer)
		} else {
			m.tell(answer)
		}
		return
	}
	if len(m.pending) >= maxProposals {
		fail(errBusy)
		return
	}
	doc := res.Doc
	if have := cib.VersionOf(m.head); !res.Configuration && cib.VersionOf(doc).SameConfiguration(have) {
		doc = cib.WithVersion(doc, cib.Version{AdminEpoch: have.AdminEpoch, Epoch: have.Epoch + 1}) // num_updates is not stored
	}
	if in.Command.Op == cib.OpReplace && in.Command.Base == nil { // a client that names a base knows the cluster, and may add nodes
		if doc = m.withoutStrangers(doc); in.Command.XPath == "" {
			doc = m.withAgreements(doc)
		}
	}
	if whole := m.completed(doc, m.knownNodes(in.Command.Op == cib.OpDelete)); len(schema.Check(doc, whole)) == 0 {
		doc = whole // otherwise tendConfiguration reports why
	}
	m.propose(doc, in)
	if res.Status {
		patch := cib.Diff(alone(live), alone(res.Doc), cib.DiffOptions{AttributeOrder: true, NoVersions: true})
		m.effects = append(m.effects, effect{cib.VersionOf(m.head), patch.XML()})
	}
}

// persistent are the attributes of the document that are stored with the configuration, such as its version and its schema.
// The others describe this node only.
func persistent(doc *cibxml.Element) string { return stored(doc).WithChildren(nil).Compact() }

// stored returns the part of a document that is stored.
func stored(doc *cibxml.Element) *cibxml.Element {
	head := doc.WithoutAttr("have-quorum").WithoutAttr("dc-uuid").WithAttr("num_updates", "0")
	head.Children = []*cibxml.Element{doc.Child("configuration")}
	return head
}

// alone returns a document that contains only the status section of another one.
func alone(doc *cibxml.Element) *cibxml.Element {
	return cibxml.New("cib").Append(cib.WithStatus(doc, orEmpty(doc.Child("status"))).Child("status"))
}

// takeStatus carries out a client's write to the status section. A client cannot change the state of a member: when the
// write removes or replaces it, the present state is put back. A client may delete parts of the history, so that they are
// found out again.
func (m *Machine) takeStatus(s *cibxml.Element, replaced bool) {
	s = orEmpty(s)
	for _, node := range m.knownNodes(true) {
		live, given := status.Find(m.status, node), status.Find(s, node)
		if live != nil && live != given && (replaced || given == nil) {
			s = s.WithChild(given, live)
		}
	}
	if s.Equal(m.status) {
		return
	}
	m.status = s
	m.recall()
	m.want("Status changed by a command")
	m.trigger(api.CauseAsked, "", "a command changed the status section, for example a ticket")
}

func orEmpty(s *cibxml.Element) *cibxml.Element {
	if s == nil {
		return status.Empty()
	}
	return s
}

// effect is the part of a client's write that changes the status, when the same write also changes the configuration. It
// waits until that version of the configuration is in force.
type effect struct {
	version cib.Version
	patch   *cibxml.Element
}

// takeEffect carries out the effects that waited for this version of the configuration.
func (m *Machine) takeEffect(doc *cibxml.Element) {
	for len(m.effects) > 0 && m.effects[0].version.Compare(cib.VersionOf(doc)) <= 0 {
		e := m.effects[0]
		m.effects = m.effects[1:]
		next, err := cib.ApplyPatch(cibxml.New("cib").Append(m.status), e.patch, false)
		if err != nil { // the part of the status that it changes is different by now
			m.warn("configuration", m.cfg.Node, "a command could not change the status section: "+err.Error())
			continue
		}
		m.takeStatus(next.Child("status"), false)
	}
}
