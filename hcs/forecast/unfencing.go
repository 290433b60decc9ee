package forecast

import (
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched"
)

// Access are the transient attributes of a node that say with which fence devices a node was given its access to shared disks. The scheduler
// has it unfenced again, and what runs on it restarted, when they say something else than the configuration.
type Access struct{ All, Secure string }

// Names of the attributes.
const (
	AttrAll    = "#digests-all"
	AttrSecure = "#digests-secure"
)

// Given is what they say now, by the name of the node. A node that has no access has none.
func Given(doc *cibxml.Element) map[string]Access {
	out := map[string]Access{}
	for n := range doc.Child("status").Tags("node_state") {
		attrs := cib.Values(n.Child("transient_attributes"), "instance_attributes")
		if attrs[AttrAll] != "" {
			out[n.Get("uname")] = Access{All: attrs[AttrAll], Secure: attrs[AttrSecure]}
		}
	}
	return out
}

// Unfencing is what they would say with a configuration, by node.
func Unfencing(doc *cibxml.Element, now time.Time) map[string]Access {
	res := plan(doc, now, sched.Options{})
	book := res.Transition.B
	out := map[string]Access{}
	for _, n := range res.Model.Nodes {
		var a Access
		for _, dev := range book.UnfencingDevices() {
			agent := dev.Meta.Get("type")
			d, _ := book.Conf.CompareFencing(dev, agent, n)
			a.All += dev.ID + ":" + agent + ":" + d.All + ","
			a.Secure += dev.ID + ":" + agent + ":" + d.Secure + ","
		}
		out[n.Name] = a
	}
	return out
}
