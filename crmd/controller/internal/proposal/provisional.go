package proposal

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/document"
	"github.com/holdfast-ha/holdfast/crmd/internal/fencerepair"
)

// Blocked is a refusal that ends without help, when a fence succeeds or raft elects a leader. Nothing was done.
type Blocked struct{ Err error }

func (b Blocked) Error() string { return b.Err.Error() }

// Provisional says that a repair is in effect on this DC without being committed.
type Provisional struct{ fencerepair.Repair }

// Reconfigured says that another configuration is in effect.
type Reconfigured struct{ Old *cibxml.Element }

func (Provisional) Effect()  {}
func (Reconfigured) Effect() {}

// writeWithoutRaft answers a change of the configuration on an acting DC. A repair keeps the version of the committed
// configuration, because raft may give the next version to another change.
func (m *Machine) writeWithoutRaft(now time.Time, w Write, res cib.Result) {
	c := m.parts.Cluster
	refusal := error(&cib.Error{Code: api.CodeNoQuorum, Msg: m.parts.Role.ExplainReadOnly()})
	switch repair := fencerepair.New(w.Request, c.Config, res.Doc); {
	case m.parts.Voters.IsRebootstrapping(now):
		refusal = Temporary{refusal}
	case repair != nil && c.View.Quorum.Quorate && w.With == nil && !res.Status &&
		res.Doc.Get("validate-with") == c.Config.Get("validate-with"):
		m.head = document.Stored(cib.WithVersion(res.Doc, cib.VersionOf(c.Config)))
		m.repairs = append(m.repairs, Proposal{New: res.Doc, Request: w.Request})
		m.setConfig(m.head)
		m.out.Add(Provisional{*repair}, Answer{Ticket: w.Ticket, Result: &cib.Result{Doc: m.head}})
		return
	case m.parts.Role.ExpectsMajority():
		refusal = Blocked{refusal}
	}
	m.out.Add(Answer{Ticket: w.Ticket, Err: refusal})
}

// commitRepairs follows a change of mode. The repairs stay in effect meanwhile, or a plan would undo them.
func (m *Machine) commitRepairs() {
	if m.parts.Role.IsActing() || len(m.repairs) == 0 {
		m.dropRepairs()
		return
	}
	for _, r := range m.repairs {
		next := cib.VersionOf(m.head)
		next.Epoch++
		m.propose(cib.WithVersion(r.New, next), Write{Request: r.Request})
	}
	m.repairs = nil
}

// dropRepairs returns to the committed configuration. crmd then submits the repairs again, to whichever node is the DC.
func (m *Machine) dropRepairs() {
	m.repairs = nil
	if m.parts.Cluster.Config != m.committed {
		m.setConfig(m.committed)
	}
}
