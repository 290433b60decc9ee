package controller

import (
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/worker"
)

// JoinAnswer is what a member tells the DC that it joins.
type JoinAnswer struct {
	api.Enlisted
	Attributes []attrs.Entry `json:"attributes,omitempty"`
	Met        []Met         `json:"met,omitempty"`
	Tickets    Tickets       `json:"tickets,omitzero"`
	Down       DownReport    `json:"down,omitzero"`
	// RemoteNodes is set by the versions that know remote nodes.
	RemoteNodes bool `json:"remote_nodes,omitempty"`
}

// AnswerJoin has a node's worker follow another node as its DC. After a success, the machine must be told Enticed.
func AnswerJoin(m *Machine, w *worker.Worker, in api.Enlist) (JoinAnswer, error) {
	if err := m.Admit(in); err != nil {
		return JoinAnswer{}, err
	}
	enlisted, err := w.Enlist(in)
	down := DownReport(join.ReportDown(m.cluster, m.incarnations))
	return JoinAnswer{enlisted, m.AttrsFor(in.DC), m.Met(), m.Tickets(), down, true}, err
}

// Result returns the input for the DC that has asked.
func (a JoinAnswer) Result(node string, err error) EnlistResult {
	return EnlistResult{Node: node, Answer: a.Enlisted, Attributes: a.Attributes, Met: a.Met, Tickets: a.Tickets,
		Down: a.Down, LacksRemoteNodes: !a.RemoteNodes, Err: err}
}

// DeliverOwnReports passes the reports of the DC's own worker to step, until there are no more. On any other node it
// does nothing.
func DeliverOwnReports(m *Machine, w *worker.Worker, session string, step func(NodeReported)) {
	for node := m.cluster.Node; m.Takes(node, session) && w.DC() == node; {
		updates := w.Unsent()
		if n := len(updates.Updates); n > 0 {
			w.Sent(updates.Updates[n-1].Seq)
		} else if !updates.Lost {
			return
		}
		if step(NodeReported{updates}); updates.Lost {
			return
		}
	}
}

// TakeAttrChanges returns the attributes that have to go with the next actions or reports on a channel.
func TakeAttrChanges(m *Machine, c attrs.Channel) []attrs.Entry {
	return m.attributes.Store.TakeChanges(c)
}

// ReadVersion returns the version of Document, without rendering it.
func ReadVersion(m *Machine) cib.Version { return m.documents.Version() }
