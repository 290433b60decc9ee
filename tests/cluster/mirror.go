package cluster

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

const (
	followPause = 100 * time.Millisecond
	// The DC says something every mirrorEvery at least; a follower that hears nothing for mirrorPatience connects anew.
	mirrorEvery    = time.Second
	mirrorPatience = 4 * time.Second
	// unacknowledged is when the DC's kernel gives up a connection.
	unacknowledged = 15 * time.Second
)

// mirror is the connection by which a follower gets the status section of a DC.
type mirror struct {
	dc, follower *crm
	over         bool // at either end
	heard        time.Time
	lost         time.Duration // for how long the follower's machine has acknowledged nothing

	status *cibxml.Element // sent last
	num    int
	log    controller.Progress
	busy   bool // something is on its way
}

// follow keeps this node connected with the DC that it obeys.
func (d *crm) follow() {
	d.after(followPause, d.follow)
	dc, m, now := d.worker.DC(), d.follows, d.n.c.now()
	if m != nil && (!d.believes(m.dc) || m.over || now.Sub(m.heard) > mirrorPatience) {
		d.follows = nil
		m.close(d, "its connection ended")
		m = nil
	}
	if m != nil || d.connects == dc || dc == "" || dc == d.n.name {
		return
	}
	connecting := &mirror{follower: d, num: -1}
	d.connects = dc
	callCRM(d, dc, func(o *crm, reply func(bool, error)) {
		if connecting.dc = o; o.machine.Leads() {
			o.followers = append(o.followers, connecting)
			o.mirror()
		}
		reply(o.machine.Leads(), nil)
	}, func(leads bool, err error) {
		wanted := d.connects == dc
		if wanted {
			d.connects = ""
		}
		if err != nil || !leads || !wanted || d.follows != nil {
			connecting.over = true
			return
		}
		d.follows, connecting.heard = connecting, d.n.c.now()
	})
}

// expect tells the controller of a member that has been enlisted and does not follow.
func (d *crm) expect(node, session string) {
	d.after(mirrorPatience, func() {
		if !slices.ContainsFunc(d.followers, func(m *mirror) bool { return m.follower.n.name == node && !m.over }) {
			d.step(controller.CRMGone{Node: node, Session: session, Reason: "it is not subscribed to status updates"})
		}
	})
}

// close ends the connection at one end. The DC notices when the follower's end is closed.
func (m *mirror) close(by *crm, why string) {
	if m.over {
		return
	}
	m.over = true
	if by == m.follower {
		c := by.n.c
		c.carry(by.n, m.dc.n, c.now().Add(time.Minute), func() { m.dc.do(func() { m.gone(why) }) })
	}
}

// gone tells the DC of the end of the connection, which is the first sign that a crmd has ended.
func (m *mirror) gone(why string) {
	m.dc.followers = slices.DeleteFunc(m.dc.followers, func(x *mirror) bool { return x == m })
	m.dc.step(controller.CRMGone{Node: m.follower.n.name, Session: m.follower.session, Reason: why})
}

// hangUp ends the connections of a crmd that has ended while its machine runs.
func (d *crm) hangUp() {
	if d.follows != nil {
		d.follows.close(d, "its connection ended")
	}
	for _, m := range d.followers {
		m.over = true
	}
}

// mirror sends the followers what is new in the status.
func (d *crm) mirror() {
	if !d.machine.Leads() {
		for _, m := range d.followers {
			m.over = true
		}
		d.followers = nil
		return
	}
	doc := d.machine.Document()
	if doc == nil {
		return
	}
	status, num, log := doc.Child("status"), cib.VersionOf(doc).NumUpdates, d.machine.Committed()
	for _, m := range d.followers {
		if !m.busy && !m.over && (m.status != status || m.num != num || m.log != log) {
			m.send(status, num, log)
		}
	}
}

func (m *mirror) send(status *cibxml.Element, num int, log controller.Progress) {
	m.busy, m.status, m.num, m.log = true, status, num, log
	c, dc, f, acting := m.dc.n.c, m.dc, m.follower, m.dc.machine.Acting()
	tickets := dc.machine.TicketRevision()
	c.carry(dc.n, f.n, c.now().Add(time.Minute), func() {
		f.do(func() {
			m.heard = c.now()
			if !f.believes(dc) {
				m.close(f, "its connection ended")
			} else if !m.over {
				f.step(controller.Mirrored{DC: dc.n.name, Status: status, NumUpdates: num, Acting: acting, Committed: log,
					Tickets: tickets})
			}
		})
		c.carry(f.n, dc.n, c.now().Add(time.Minute), func() {
			dc.do(func() {
				m.busy = false
				dc.mirror()
			})
		})
	})
}

// pulse tells the followers that the DC is there. A machine that runs closes the connection of a crmd that does not.
func (d *crm) pulse() {
	d.after(mirrorEvery, d.pulse)
	for _, m := range d.followers {
		c, f := d.n.c, m.follower
		if m.lost += mirrorEvery; c.connects(d.n, f.n) {
			m.lost = 0
		} else if m.lost == unacknowledged {
			m.over = true
			d.post(func() { m.gone("its connection has timed out") })
		}
		if f.over && f.n.power && !f.n.paused {
			c.carry(d.n, f.n, c.now().Add(mirrorEvery), func() {
				c.carry(f.n, d.n, c.now().Add(mirrorEvery), func() { d.do(func() { m.gone("its connection ended") }) })
			})
			continue
		}
		if !m.busy { // nothing overtakes what is on its way
			c.carry(d.n, f.n, c.now().Add(mirrorEvery), func() { f.do(func() { m.heard = c.now() }) })
		}
	}
}
