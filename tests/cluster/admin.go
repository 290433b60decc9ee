package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

// admin changes the configuration, one write after the other, and remembers what was acknowledged.
type admin struct {
	c      *Cluster
	writes []*write // waiting, the first is on its way
	// told is what has been written to each place since the last write that was acknowledged: that one, and those of which nobody
	// knows whether they have taken effect.
	told   map[string][]string
	places []string  // in the order of their first writes
	marks  int       // that were written
	byHand time.Time // when a node was last fenced by the administrator
}

// write gives a place in the configuration a value.
type write struct {
	place, value string
	others       map[string]string // that it changes as well, by place
	command      func() cib.Command
	then         func() // when it is acknowledged, unless it is nil
	give         time.Time
}

const (
	// writeTime is how long the administrator tries to write something.
	writeTime  = time.Minute
	writePause = 300 * time.Millisecond
)

func newAdmin(c *Cluster) admin { return admin{c: c, told: make(map[string][]string)} }

// write puts a write at the end of the queue.
func (a *admin) write(place, value string, command func() cib.Command) {
	a.writeAll(place, value, nil, command)
}

// writeAll is a write that changes other places as well.
func (a *admin) writeAll(place, value string, others map[string]string, command func() cib.Command) *write {
	w := &write{place: place, value: value, others: others, command: command}
	a.writes = append(a.writes, w)
	if len(a.writes) == 1 {
		a.next()
	}
	return w
}

func (a *admin) next() {
	if len(a.writes) == 0 || !a.writes[0].give.IsZero() {
		return // there is nothing, or it is on its way already
	}
	w := a.writes[0]
	a.tell(w.place, w.value)
	for _, place := range slices.Sorted(maps.Keys(w.others)) {
		a.tell(place, w.others[place])
	}
	w.give = a.c.now().Add(writeTime)
	a.try(w)
}

func (a *admin) tell(place, value string) {
	if a.told[place] == nil {
		a.places = append(a.places, place)
		a.told[place] = []string{a.c.configured(place)}
	}
	a.told[place] = append(a.told[place], value)
}

// try writes by way of the node that leads.
func (a *admin) try(w *write) {
	c := a.c
	if c.now().After(w.give) {
		c.note("administrator: gives up %s=%s", w.place, w.value)
		a.done()
		return
	}
	answered := false
	once := func(f func()) {
		if !answered {
			answered = true
			f()
		}
	}
	again := func() { c.net.At(writePause, func() { a.try(w) }) }
	dc := c.leader()
	if dc == nil {
		a.fenceByHand()
		again()
		return
	}
	in := w.command()
	in.Client, in.User, in.Now = "admin", "root", dc.clock().Unix()
	dc.ask(func(ticket int) controller.Input { return controller.CIBCommand{Ticket: ticket, Command: in} }, func(o controller.Answer) {
		once(func() { a.answered(w, dc, o.Err, again) })
	})
	c.net.At(callTimeout, func() { once(again) })
}

// answered takes the answer to a write.
func (a *admin) answered(w *write, dc *crm, err error, again func()) {
	refused := (*cib.Error)(nil)
	switch {
	case err == nil:
		a.c.note("administrator: %s=%s is acknowledged by %s", w.place, w.value, dc.n.name)
		a.told[w.place] = []string{w.value}
		for place, value := range w.others {
			a.told[place] = []string{value}
		}
		if w.then != nil {
			w.then()
		}
		a.done()
	case errors.As(err, &refused) && refused.Code != api.CodeNoQuorum && refused.Code != api.CodeNotConnected:
		a.c.fail("the configuration refuses %s=%s: %v", w.place, w.value, err)
	default:
		again()
	}
}

func (a *admin) done() {
	a.writes = a.writes[1:]
	a.c.net.At(time.Millisecond, a.next)
}

// lost lists acknowledged writes that the configuration does not have.
func (a *admin) lost() {
	for _, place := range a.places {
		now, ok := a.c.configured(place), false
		for _, v := range a.told[place] {
			ok = ok || v == now
		}
		if !ok {
			a.c.fail("%s was acknowledged as %q and is %q", place, a.told[place], now)
		}
	}
}

// leader is the crmd that leads and can write, nil when there is none.
func (c *Cluster) leader() *crm {
	for _, n := range c.nodes {
		if n.crm != nil && !n.paused && n.crm.machine.Leads() && !n.crm.machine.Acting() {
			return n.crm
		}
	}
	return nil
}

// ask gives the controller a request that it answers.
func (d *crm) ask(build func(ticket int) controller.Input, answer func(controller.Answer)) {
	d.post(func() {
		d.ticket++
		d.tickets[d.ticket] = answer
		d.step(build(d.ticket))
	})
}

// configured is the value at a place of the configuration, "" when there is none: the element with that id, and its value, its agent, or its node with the score.
func (c *Cluster) configured(place string) string { return valueAt(c.newest(), place) }

// newest is the latest configuration that a node has.
func (c *Cluster) newest() *cibxml.Element {
	var doc *cibxml.Element
	version := cib.Version{}
	for _, n := range c.nodes { // what the most have is what counts; at the end all have the same
		if own := n.disk.content().Doc; own != nil && (doc == nil || cib.VersionOf(own).Compare(version) > 0) {
			doc, version = own, cib.VersionOf(own)
		}
	}
	return doc.Child("configuration")
}

func valueAt(configuration *cibxml.Element, place string) (value string) {
	configuration.Walk(func(e *cibxml.Element) bool {
		if e.ID() == place {
			value = e.Get("value") + e.Get("node") + e.Get("score") + e.Get("type")
		}
		return true
	})
	return value
}

// modify is a command that merges XML into a section.
func modify(section, format string, args ...any) func() cib.Command {
	return func() cib.Command {
		return cib.Command{Op: cib.OpModify, Section: section, AllowCreate: true, Input: parse(fmt.Sprintf(format, args...))}
	}
}

// setAddress changes the parameter of a resource, which restarts it.
func (a *admin) setAddress(r *resource, address int) {
	if r.removed {
		return
	}
	a.write(r.id+"-a", fmt.Sprint(address), modify("resources", "<resources>%s</resources>",
		r.within(fmt.Sprintf(`<instance_attributes id="%s-p"><nvpair id="%[1]s-a" name="address" value="%d"/></instance_attributes>`, r.id, address))))
}

// setRole stops a resource or lets it run.
func (a *admin) setRole(r *resource, role string) {
	if r.removed {
		return
	}
	a.write(r.id+"-r", role, modify("resources", "<resources>%s</resources>",
		r.within(fmt.Sprintf(`<meta_attributes id="%s-t"><nvpair id="%[1]s-r" name="target-role" value="%s"/></meta_attributes>`, r.id, role))))
}

// move gives a node a score for a resource: -INFINITY keeps the resource away.
func (a *admin) move(r *resource, node, score string) {
	if r.removed {
		return
	}
	a.write("l-"+r.top(), node+score, modify("constraints", `<constraints><rsc_location id="l-%s" rsc="%[1]s" node="%s" score="%s"/></constraints>`, r.top(), node, score))
}

// standby keeps all resources away from a node, or lets them come back.
func (a *admin) standby(n *node, value string) {
	a.write(fmt.Sprintf("standby-%d", n.id), value, modify("nodes",
		`<nodes><node id="%d" uname="%s"><instance_attributes id="nodes-%[1]d"><nvpair id="standby-%[1]d" name="standby" value="%[3]s"/></instance_attributes></node></nodes>`, n.id, n.name, value))
}

// markPlaces is how many marks there are before one is written over, which would hide its loss.
const markPlaces = 16

// mark writes something that changes nothing.
func (a *admin) mark() {
	a.marks++
	a.setProperty(fmt.Sprintf("mark%d", a.marks%markPlaces), a.marks)
}

func (a *admin) setProperty(place string, value int) {
	a.write(place, fmt.Sprint(value), modify("crm_config",
		`<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="%s" name="x-%[1]s" value="%d"/></cluster_property_set></crm_config>`, place, value))
}

// restore ends what keeps resources from running, and has failures forgotten.
func (a *admin) restore() {
	for _, n := range a.c.present() {
		a.standby(n, "off")
	}
	a.maintain(false)
	if len(a.c.site.remotes) > 0 {
		a.restoreRemoteNodes() // they must come back without a cleanup
		return
	}
	for _, r := range a.c.site.resources {
		if r.removed && len(a.told[r.id]) > 1 { // the removal is not acknowledged
			r.removed = false
			a.remove(r)
		}
		a.manage(r, true)
		a.setRole(r, "Started")
		place := "l-" + r.top()
		if a.c.configured(place) != "" || len(a.told[place]) > 0 || slices.ContainsFunc(a.writes, func(w *write) bool { return w.place == place }) {
			a.move(r, a.c.nodes[0].name, "0")
		}
	}
	a.c.net.At(cleanupTime, a.cleanup)
}

// cleanupTime is how long the administrator waits before failures are forgotten. What is not there by then waits for that.
const cleanupTime = 40 * time.Second

func (a *admin) cleanup() {
	dc := a.c.leader()
	if dc == nil {
		a.c.net.At(time.Second, a.cleanup)
		return
	}
	a.c.note("administrator: forget the failures")
	dc.ask(func(ticket int) controller.Input { return controller.Cleanup{Ticket: ticket} }, func(controller.Answer) {})
}
