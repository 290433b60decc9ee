// Package ticket keeps the status section's tickets, and revokes those whose lease has expired. Unlike the operation
// history, no node can report tickets again from its own state. So every node keeps its copy across a restart of crmd,
// and the DC takes the newest of those that join it.
package ticket

import (
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
)

// Copy is the tickets element that a revision stands for. The zero value knows of no tickets.
type Copy struct {
	// Revision orders the copies. See Revise and Amend.
	Revision int64
	element  *cibxml.Element
}

// XML returns the element, "" if it was deleted.
func (c *Copy) XML() string {
	if c.element == nil {
		return ""
	}
	return c.element.Compact()
}

// Revise gives the tickets on the DC a new revision if a client has changed them: the Unix ms on the DC's clock, but
// always above the one before.
func (c *Copy) Revise(now time.Time, s *livestatus.Section) {
	if e := s.Tickets(); !e.Equal(c.element) {
		*c = Copy{max(c.Revision+1, now.UnixMilli()), e}
	}
}

// Amend is Revise for a change that must not outrank the writes of another partition: the expiry of a lease, or a write
// without quorum. The revision grows by one only.
func (c *Copy) Amend(s *livestatus.Section) {
	if e := s.Tickets(); !e.Equal(c.element) {
		*c = Copy{c.Revision + 1, e}
	}
}

// Mirror takes the tickets that the DC has sent. An older DC has no revisions.
func (c *Copy) Mirror(revision int64, s *livestatus.Section) {
	if *c = (Copy{revision, s.Tickets()}); c.element != nil {
		c.Revision = max(revision, 1)
	}
}

// Adopt puts another copy into the status section if it is newer.
func (c *Copy) Adopt(revision int64, xml string, s *livestatus.Section) (err error) {
	if revision <= c.Revision {
		return nil
	}
	var e *cibxml.Element
	if xml != "" {
		if e, err = cibxml.Parse(xml); err != nil {
			return err
		}
	}
	s.SetTickets(e)
	*c = Copy{revision, e}
	return nil
}
