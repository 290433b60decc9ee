package ticket

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/hashorder"
	"github.com/holdfast-ha/holdfast/sched/scalar"
	"github.com/holdfast-ha/holdfast/tools/program"
)

// list lists tickets: those that have a state or are needed by a constraint.
func (c *call) list(doc *cibxml.Element) error {
	var ids []string
	for e := range doc.Child("status").Child("tickets").Tags("ticket_state") {
		ids = append(ids, e.ID())
	}
	for e := range doc.Child("configuration").Child("constraints").Tags("rsc_ticket") {
		ids = append(ids, e.Get("ticket"))
	}
	ids = slices.DeleteFunc(hashorder.Of(ids), func(id string) bool { return id == "" })
	if c.ticket != "" {
		if !slices.Contains(ids, c.ticket) {
			return c.noTicket()
		}
		ids = []string{c.ticket}
	}
	list := tickets()
	for _, id := range ids {
		list.Append(element(id, state(doc, id)))
		if c.command == "raw" {
			c.out.Printf("%s\n", id)
		} else {
			c.out.Printf("%s\n", line(id, state(doc, id), c.command == "details"))
		}
	}
	c.out.Add(list)
	return nil
}

// tickets is the element in which XML has tickets.
func tickets(of ...*cibxml.Element) *cibxml.Element { return cibxml.New("tickets").Append(of...) }

// element describes a ticket in XML: whether it is granted, and every attribute.
func element(id string, state *cibxml.Element) *cibxml.Element {
	status := "revoked"
	if scalar.IsTrue(state.Get("granted")) {
		status = "granted"
	}
	e := cibxml.New("ticket", "id", id, "status", status, "standby", strconv.FormatBool(scalar.IsTrue(state.Get("standby"))))
	if state != nil {
		for _, a := range state.Attrs {
			if a.Name != "id" && a.Name != "standby" {
				e.Set(a.Name, a.Value)
			}
		}
	}
	return e
}

// line describes a ticket.
func line(id string, e *cibxml.Element, details bool) string {
	word, pad := "revoked", "          "
	if scalar.IsTrue(e.Get("granted")) {
		word = "granted"
	}
	text := id + "\t" + word
	if scalar.IsTrue(e.Get("standby")) {
		text += " [standby]"
	} else {
		text += pad
	}
	if !details {
		if sec := seconds(e.Get("last-granted")); sec > 0 {
			text += " last-granted='" + time.Unix(sec, 0).Format(time.ANSIC) + "'"
		}
		return text
	}
	values := map[string]string{}
	var names []string
	if e != nil {
		for _, a := range e.Attrs {
			if a.Name != "id" {
				names = append(names, a.Name)
				values[a.Name] = a.Value
			}
		}
	}
	var list []string
	for _, name := range hashorder.Of(names) {
		value := values[name]
		if sec := seconds(value); sec > 0 && (name == "last-granted" || name == "expires") {
			value = "'" + time.Unix(sec, 0).Format(time.ANSIC) + "'"
		}
		list = append(list, name+"="+value)
	}
	if len(list) > 0 {
		text += " (" + strings.Join(list, ", ") + ")"
	}
	return text
}

func seconds(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// query shows the state of one ticket or of all, after two lines that booth skips.
func (c *call) query(doc *cibxml.Element) error {
	e := withoutLeases(doc.Child("status").Child("tickets"))
	if c.ticket != "" {
		e = state(doc, c.ticket)
	}
	if e == nil {
		return program.Faultf(api.CodeNoSuchObject, "Could not query ticket XML: No such device or address")
	}
	c.out.Printf("State XML:\n\n%s", e.Format(cibxml.Style{Indent: true}))
	list := tickets()
	for s := range doc.Child("status").Child("tickets").Tags("ticket_state") {
		if c.ticket == "" || s.ID() == c.ticket {
			one := *s
			one.Name = "ticket"
			list.Append(&one)
		}
	}
	c.out.Add(list)
	return nil
}

// constraints shows the constraints with the ticket, or with any.
func (c *call) constraints(doc *cibxml.Element) error {
	var found []*cibxml.Element
	for e := range doc.Child("configuration").Child("constraints").Tags("rsc_ticket") {
		if c.ticket == "" || e.Get("ticket") == c.ticket {
			found = append(found, e)
		}
	}
	if len(found) == 0 {
		return program.Faultf(api.CodeNoSuchObject, "Could not show ticket constraints: No such device or address")
	}
	e := found[0]
	if len(found) > 1 {
		e = cibxml.New("xpath-query").Append(found...)
	}
	c.out.Printf("Constraints XML:\n\n%s", e.Format(cibxml.Style{Indent: true}))
	list := tickets()
	for _, x := range found {
		of := list.Find("ticket", x.Get("ticket"))
		if of == nil {
			of = cibxml.New("ticket", "id", x.Get("ticket")).Append(cibxml.New("constraints"))
			list.Append(of)
		}
		of.Child("constraints").Append(x)
	}
	c.out.Add(list)
	return nil
}
