package cluster

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

// isHarmless reports whether a seed's history has only faults that must not get a node fenced. Such a cluster has two
// links.
func isHarmless(seed uint64) bool { return seed%5 == 4 }

// harmlessKinds are the faults of those histories.
var harmlessKinds = []faultKind{
	{"one link of two is down", func(c *Cluster, e event) { c.cutLink(e.with%2, 3*e.last) }},
	{"the MTU shrinks", func(c *Cluster, e event) {
		c.net.Faults.MTU = 576 + 8*e.with
		c.net.At(3*e.last, func() { c.net.Faults.MTU = 0 })
	}},
	{"a disk is full", func(c *Cluster, e event) { c.nodes[e.node].fill(4 * e.last) }},
	{"an agent prints hostile bytes", func(c *Cluster, e event) {
		id := c.site.resources[e.rsc].id
		c.agents.upset(mood{rsc: id, task: "monitor", how: garbles})
	}},
	{"rolling restart without pauses", func(c *Cluster, _ event) {
		if !c.harmless.rolling {
			c.rollWithoutPause(0)
		}
	}},
	{"a ticket changes and the DC's crmd restarts", func(c *Cluster, e event) {
		c.flipTicket("site", func(dc *node) { c.restartCRMs(e.last/4, dc) })
		c.flipTicketOnNextDC("other")
	}},
	{"a ticket changes and every crmd restarts", func(c *Cluster, e event) {
		c.flipTicket("site", func(*node) { c.restartCRMs(e.last/4, c.present()...) })
		c.flipTicketOnNextDC("other")
	}},
	{"several clients write at once", func(c *Cluster, e event) { c.writeConcurrently(2 + e.with%4) }},
}

// hostileReason has an ANSI colour code, control characters, invalid UTF-8, a non-character and XML markup.
const hostileReason = "\x1b[31mfailed\x1b[0m \x00\x07 \xff\xfe \uffff <a b=\"&\">\r\n"

// harmlessState is what the harmless faults remember.
type harmlessState struct {
	active   bool
	linkDown bool
	rolling  bool
	clients  []*admin
	tickets  map[string]*ticketWrites
}

// ticketWrites is what the administrator has written to a ticket.
type ticketWrites struct {
	// granted lists the values that the ticket may have: the last acknowledged one, and later unanswered ones.
	granted []string
	flips   int
}

// cutLink takes one link down, unless the other one is down or has only just come back.
func (c *Cluster) cutLink(link int, duration time.Duration) {
	if c.harmless.linkDown {
		return
	}
	c.harmless.linkDown = true
	c.net.SetLinkDown(link, true)
	c.net.At(duration, func() { c.net.SetLinkDown(link, false) })
	c.net.At(duration+2*token, func() { c.harmless.linkDown = false })
}

// rollWithoutPause restarts the nodes in turn. The next one is stopped as soon as the previous one is a member.
func (c *Cluster) rollWithoutPause(index int) {
	if c.harmless.rolling = index < c.size && !c.calm; !c.harmless.rolling {
		return
	}
	n := c.nodes[index]
	var awaitMember func()
	awaitMember = func() {
		if c.calm || n.crm != nil && n.crm.view != nil && len(n.crm.view.Members) == c.size {
			c.rollWithoutPause(index + 1)
		} else {
			c.net.At(10*time.Millisecond, awaitMember)
		}
	}
	c.lasts(time.Minute)
	n.restart(0, awaitMember)
}

// restartCRMs kills crmds, unless a node is being restarted: that could take the last running crmd away.
func (c *Cluster) restartCRMs(pause time.Duration, nodes ...*node) {
	for _, n := range nodes {
		if !c.harmless.rolling {
			n.killCRM(pause)
		}
	}
}

// flipTicket grants or revokes a ticket, and calls acknowledged right after the DC's answer.
func (c *Cluster) flipTicket(id string, acknowledged func(dc *node)) {
	dc, h := c.leader(), c.harmless.tickets[id]
	if dc == nil {
		return
	}
	h.flips++
	flip, value := h.flips, fmt.Sprint(h.flips%2 == 1)
	h.granted = append(h.granted, value)
	command := modify("status", `<status><tickets><ticket_state id="%s" granted="%s"/></tickets></status>`, id, value)()
	command.Client, command.User, command.Now = "crm_ticket", "root", dc.clock().Unix()
	request := func(number int) controller.Input { return controller.CIBCommand{Ticket: number, Command: command} }
	dc.ask(request, func(answer controller.Answer) {
		if answer.Err == nil && flip == h.flips {
			c.note("administrator: granted=%s of ticket %s is acknowledged by %s", value, id, dc.n.name)
			h.granted = []string{value}
			c.net.At(time.Microsecond, func() { acknowledged(dc.n) })
		}
	})
}

// flipTicketOnNextDC flips a ticket in the first millisecond of the next DC, which may lack the members' tickets.
func (c *Cluster) flipTicketOnNextDC(id string) {
	last := c.leader()
	var awaitDC func()
	awaitDC = func() {
		switch dc := c.leader(); {
		case c.calm:
		case dc != nil && dc != last:
			c.flipTicket(id, func(*node) {})
		default:
			c.net.At(time.Millisecond, awaitDC)
		}
	}
	awaitDC()
}

// writeConcurrently has several clients write at the same moment, each to a property of its own.
func (c *Cluster) writeConcurrently(clients int) {
	h := &c.harmless
	for len(h.clients) < clients {
		client := newAdmin(c)
		h.clients = append(h.clients, &client)
	}
	for i, client := range h.clients[:clients] {
		client.marks++
		client.setProperty(fmt.Sprintf("client%d-%d", i, client.marks), client.marks)
	}
}

// checkHarmless checks, once the cluster has settled, that no acknowledged write or ticket is lost, and that the
// CIB can be read back.
func (c *Cluster) checkHarmless() {
	for _, client := range c.harmless.clients {
		client.lost()
	}
	doc := c.leader().machine.Document()
	if _, err := cibxml.Parse(doc.Compact()); err != nil {
		c.fail("the CIB %s cannot be read back: %v", cib.VersionOf(doc), err)
	}
	for _, id := range slices.Sorted(maps.Keys(c.harmless.tickets)) {
		granted := doc.Child("status").Child("tickets").Find("ticket_state", id).Get("granted")
		if want := c.harmless.tickets[id].granted; !slices.Contains(want, granted) {
			c.fail("ticket %s was acknowledged as granted=%q and is %q", id, want, granted)
		}
	}
}
