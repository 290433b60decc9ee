package proposal

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/schema"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/configdiff"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/document"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/managed"
)

// write carries out a client's command. It takes effect as a whole, so that no plan is made from a part of it.
func (m *Machine) write(now time.Time, w Write) {
	if !m.parts.Role.Leads() {
		m.out.Add(Answer{Ticket: w.Ticket, Err: ErrNotDC})
		return
	}
	live := m.parts.Documents.With(m.head)
	w.Command.KeepStatus = true
	res, err := cib.Apply(live, w.Command)
	if err == nil && w.Command.Op == cib.OpDelete { // prepare puts back the nodes that any other write omits
		err = m.checkRemovals(res.Doc)
	}
	if err != nil {
		m.answerLater(Answer{Ticket: w.Ticket, Err: err})
		return
	}
	persists := res.Configuration || !hasSameHeader(live, res.Doc)
	// A write that changes nothing counts too: the status that it has found may be outdated, or not replicated yet.
	isStatusOnly := !persists && w.With == nil && (res.Status || w.Command.Section == "status")
	switch {
	case persists && m.parts.Role.IsActing():
		m.writeWithoutRaft(now, w, res)
	case isStatusOnly && !m.parts.Members.IsStatusCurrent():
		m.out.Add(Answer{Ticket: w.Ticket, Err: errNotJoined})
	case isStatusOnly && res.Status:
		m.replaceStatus(res.Doc.Child("status"), w.Command.Op == cib.OpReplace)
		m.out.Add(Answer{Ticket: w.Ticket, Result: &res, IsStatusOnly: true})
	case !persists && w.With == nil:
		m.answerLater(Answer{Ticket: w.Ticket, Result: &res, IsStatusOnly: isStatusOnly})
	case len(m.queue) >= MaxQueued:
		m.out.Add(Answer{Ticket: w.Ticket, Err: ErrBusy})
	default:
		m.propose(m.prepare(res, w.Command), w)
		if res.Status {
			m.deferred = append(m.deferred, statusPatch{cib.VersionOf(m.head), diffStatus(live, res.Doc)})
		}
	}
}

// checkRemovals refuses a configuration that lacks a node which has to be fenced.
func (m *Machine) checkRemovals(doc *cibxml.Element) error {
	for _, n := range m.listAbsentNodes() {
		if cib.Section(doc, "nodes").Find("node", n.ID) != nil {
			continue
		}
		if err := m.parts.Cluster.CheckRemoval(n.Name); err != nil {
			return err
		}
	}
	return nil
}

// hasSameHeader compares the attributes that are stored with the configuration, such as its version and its schema.
func hasSameHeader(a, b *cibxml.Element) bool {
	return document.Stored(a).WithChildren(nil).Equal(document.Stored(b).WithChildren(nil))
}

// prepare returns the configuration that a command's result is committed as.
func (m *Machine) prepare(res cib.Result, cmd cib.Command) *cibxml.Element {
	doc, c := res.Doc, m.parts.Cluster
	if have := cib.VersionOf(m.head); !res.Configuration && cib.VersionOf(doc).SameConfiguration(have) {
		// num_updates is not stored
		doc = cib.WithVersion(doc, cib.Version{AdminEpoch: have.AdminEpoch, Epoch: have.Epoch + 1})
	}
	if cmd.Op == cib.OpReplace && cmd.Base == nil { // a client that names a base knows the cluster, and may add nodes
		var removed []string
		doc, removed = managed.WithoutForeignNodes(doc, m.head, func(name string) bool {
			return c.IsConfigured(name) || c.Member(name) != nil
		})
		for _, name := range removed {
			m.out.Warnf("configuration", name,
				"%s is not a node of this cluster: its entry in the new configuration is ignored", name)
		}
		if cmd.XPath == "" {
			doc = managed.WithAgentState(doc, m.head)
		}
	}
	nodes := m.listMemberNodes()
	if cmd.Op != cib.OpDelete {
		nodes = append(nodes, m.listAbsentNodes()...)
	}
	if whole := managed.Complete(doc, nodes, m.listProperties()); whole != doc && len(schema.Check(doc, whole)) == 0 {
		return whole // otherwise Maintain reports why
	}
	return doc
}

// takeConfig follows a newly committed configuration.
func (m *Machine) takeConfig(doc *cibxml.Element) {
	if m.parts.Cluster.Config != m.committed && doc.Equal(m.committed) {
		return // a re-bootstrap announces it again, and the repairs still apply
	}
	m.committed, m.repairs = doc, nil
	// head is behind after a moment without a majority, in which the proposals counted as lost.
	if len(m.queue) == 0 || cib.VersionOf(doc).Compare(cib.VersionOf(m.head)) > 0 {
		m.head = doc
	}
	m.setConfig(doc)
}

// setConfig puts a configuration into effect.
func (m *Machine) setConfig(doc *cibxml.Element) {
	old := m.parts.Cluster.Config
	m.parts.Cluster.Config = doc
	m.applyDeferred(cib.VersionOf(doc))
	if !m.parts.Role.Leads() || old == nil || old.Child("configuration") == doc.Child("configuration") {
		return
	}
	changes := configdiff.List(old, doc)
	if configdiff.IsAgentState(changes) {
		return
	}
	m.restoreStoppedNodes()
	m.out.Add(Reconfigured{old})
	reason, cause := "Configuration change", api.CauseAsked
	if len(changes) > 0 {
		reason += ": " + configdiff.Summarize(changes, doc)
	}
	if doc.Get("update-client") == "crmd" {
		cause = api.CauseOwnChange
	}
	m.out.Replan(reason)
	m.out.Trigger(cause, "", reason)
}
