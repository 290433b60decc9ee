package controller

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// Changes of the configuration go to the log one at a time. The log knows the base of a patch only by its version. If a patch were sent before its base
// is committed, another configuration could get that version first, and the patch would be applied to what it was not judged by.

// maxProposals is how many changes may wait for the log.
const maxProposals = 1024

// Temporary is a refusal that ends in a moment. Nothing was done, so the command may be repeated.
type Temporary struct{ Err error }

func (t Temporary) Error() string { return t.Err.Error() }

func (t Temporary) Unwrap() error { return t.Err }

var (
	errBaseLost = Temporary{errors.New("the change was not made, because an earlier one failed; try again")}
	errOffice   = Temporary{errors.New(
		"the change was not made, because raft lost or regained its majority; try again")}
	errBusy = fmt.Errorf("the change was not made: %d other changes are already queued for the raft log",
		maxProposals)
)

// proposal is a change of the configuration whose result raft has not reported yet.
type proposal struct {
	Propose
	ticket int      // 0 for a change that the cluster makes itself
	told   []Answer // to writes that were judged by the configuration with this change
}

// propose asks raft to commit a configuration, after those that wait already. The client whose command it follows from gets its answer when that is done.
func (m *Machine) propose(doc *cibxml.Element, of CIBCommand) {
	m.proposals++
	p := proposal{Propose: Propose{ID: m.proposals, Old: m.head, New: stored(doc), With: of.With, Request: of.Request}, ticket: of.Ticket}
	m.pending, m.head = append(m.pending, p), p.New
	if len(m.pending) == 1 {
		m.emit(p.Propose)
	}
}

// tell gives the answer to a write that changes nothing, or is refused. If that follows from a change which is not committed yet, the answer waits for
// it: the change may still be lost.
func (m *Machine) tell(a Answer) {
	switch last := len(m.pending) - 1; {
	case last < 0:
		m.emit(a)
	case m.pending[last].New != m.head: // it was judged without a change that may be in force already
		m.emit(Answer{Ticket: a.Ticket, Err: errOffice})
	default:
		m.pending[last].told = append(m.pending[last].told, a)
	}
}

// committed takes the result of a proposal, and hands the next one to the log.
func (m *Machine) committed(now time.Time, in Committed) {
	if len(m.pending) == 0 || m.pending[0].ID != in.ID {
		return
	}
	p := m.pending[0]
	m.conclude(p, in.Err)
	if in.Err != nil {
		m.withdrawProposals(errBaseLost)
		m.effects = nil
		if p.ticket == 0 {
			m.rewrite = now.Add(m.cfg.Times.Retry)
			m.warn("configuration", m.cfg.Node,
				"cannot write the CIB entries that the cluster maintains: "+in.Err.Error())
		}
	}
	if m.pending = slices.Delete(m.pending, 0, 1); len(m.pending) > 0 {
		m.emit(m.pending[0].Propose)
	}
}

// withdrawProposals goes back to the committed configuration. Only the proposal that the log has already may still be made.
func (m *Machine) withdrawProposals(why error) {
	m.head, m.written = m.config, ""
	if len(m.pending) == 0 {
		return
	}
	for _, p := range m.pending[1:] {
		m.conclude(p, why)
	}
	m.pending = slices.Delete(m.pending, 1, len(m.pending))
	sent := cib.VersionOf(m.pending[0].New)
	m.effects = slices.DeleteFunc(m.effects, func(e effect) bool { return e.version.Compare(sent) > 0 })
}

// conclude answers all who wait for a proposal.
func (m *Machine) conclude(p proposal, err error) {
	for _, a := range p.told {
		if err != nil {
			a = Answer{Ticket: a.Ticket, Err: err}
		}
		m.emit(a)
	}
	if p.ticket != 0 {
		m.emit(Answer{Ticket: p.ticket, Value: cib.VersionOf(p.New).String(), Err: err})
	}
}
