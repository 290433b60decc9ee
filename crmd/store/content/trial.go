package content

import (
	"errors"
	"fmt"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// Trial is a change that is undone unless somebody confirms it in time.
type Trial struct {
	// ID is the position in the log at which the trial began.
	ID uint64
	// Until is when the change is undone, in Unix ms. By says who made the change.
	Until int64
	By    string
	// Before is the element <configuration> without the change, and After with it. File is the cluster file without the
	// change.
	Before, After *cibxml.Element
	File          string
}

var (
	// ErrTrial is the result of changing the cluster file while another change waits for its confirmation.
	ErrTrial = errors.New("a change of the cluster file awaits confirmation: hcs apply --confirm keeps it, hcs " +
		"apply --revert rolls it back")
	// ErrNoTrial is the result of ending a trial that is already over.
	ErrNoTrial = errors.New("no change awaits confirmation")
)

// Batch makes several changes in one step: all of them or none.
type Batch struct{ Changes []Change }

func (b Batch) apply(next *Content, patch PatchFunc) error {
	for _, c := range b.Changes {
		if err := c.apply(next, patch); err != nil {
			return err // Apply throws next away
		}
	}
	return nil
}

// BeginTrial, in a Batch, makes the other changes of the batch wait for a confirmation.
type BeginTrial struct{ Trial }

func (b BeginTrial) apply(next *Content, _ PatchFunc) error {
	if next.Trial != nil {
		return ErrTrial
	}
	t := b.Trial
	t.ID = next.Index
	next.Trial = &t
	return nil
}

// EndTrial confirms a change. In a Batch with the changes that undo it, it ends the trial without confirming it.
type EndTrial struct{ ID uint64 }

func (e EndTrial) apply(next *Content, _ PatchFunc) error {
	if next.Trial == nil || next.Trial.ID != e.ID {
		return ErrNoTrial
	}
	next.Trial = nil
	return nil
}

func (Batch) kind() kind      { return kindBatch }
func (BeginTrial) kind() kind { return kindBeginTrial }
func (EndTrial) kind() kind   { return kindEndTrial }

func (b Batch) encode(w *writer) {
	w.number(uint64(len(b.Changes)))
	for _, c := range b.Changes {
		w.text(string(Encode(c)))
	}
}

// batch reads a Batch. A Batch cannot contain another one, so that no entry can make the reader run out of stack.
func (r *reader) batch() (Change, error) {
	var b Batch
	for n := r.number(); n > 0 && !r.short; n-- {
		raw := r.text()
		if len(raw) > 1 && kind(raw[1]) == kindBatch {
			return nil, fmt.Errorf("log entry of kind %d contains another one of that kind: %w", kindBatch, errShort)
		}
		c, err := Decode([]byte(raw))
		if err != nil {
			return nil, err
		}
		b.Changes = append(b.Changes, c)
	}
	return b, nil
}

func (b BeginTrial) encode(w *writer) { w.trial(&b.Trial) }

func (e EndTrial) encode(w *writer) { w.number(e.ID) }

func (w *writer) trial(t *Trial) {
	w.number(t.ID)
	w.number(uint64(t.Until))
	w.text(t.By)
	w.document(t.Before)
	w.document(t.After)
	w.text(t.File)
}

func (r *reader) trial() (t Trial, err error) {
	t.ID, t.Until, t.By = r.number(), int64(r.number()), r.text()
	if t.Before, err = r.document(); err != nil {
		return t, fmt.Errorf("the configuration before an unconfirmed change: %w", err)
	}
	if t.After, err = r.document(); err != nil {
		return t, fmt.Errorf("the configuration of an unconfirmed change: %w", err)
	}
	t.File = r.text()
	return t, nil
}

// equal reports whether two trials are the same; nil is none.
func (t *Trial) equal(o *Trial) bool {
	if t == nil || o == nil {
		return t == o
	}
	return t.ID == o.ID && t.Until == o.Until && t.By == o.By && t.File == o.File && t.Before.Equal(o.Before) && t.After.Equal(o.After)
}
