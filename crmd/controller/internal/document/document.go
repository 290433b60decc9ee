// Package document assembles the whole CIB from the configuration and the status section, and counts its versions.
package document

import (
	"strconv"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/election"
)

// stamp is everything beside the configuration on which a document depends.
type stamp struct {
	status  uint64 // revision
	dc      string
	quorate bool
}

// Assembler makes documents. Nothing is rendered until somebody asks.
type Assembler struct {
	c    *cluster.State
	role *election.Machine

	updates int    // num_updates
	epoch   string // the admin_epoch.epoch to which it belongs
	counted *stamp // nil until there is a configuration

	cached struct {
		doc, config *cibxml.Element
		stamp       stamp
		updates     int
	}
}

// New returns an assembler.
func New(c *cluster.State, role *election.Machine) *Assembler { return &Assembler{c: c, role: role} }

func (a *Assembler) stamp() stamp {
	return stamp{a.c.Status.Revision(), a.role.DC(), a.c.View.Quorum.Quorate}
}

// Count updates num_updates. On the DC it rises with every change of the status, and starts again with every change of
// the configuration.
func (a *Assembler) Count() {
	if a.c.Config == nil {
		return
	}
	now := a.stamp()
	if a.role.Leads() {
		if epoch := a.c.Config.Get("admin_epoch") + "." + a.c.Config.Get("epoch"); epoch != a.epoch {
			a.epoch, a.updates = epoch, 0
		} else if a.counted != nil && *a.counted != now {
			a.updates++
		}
	}
	a.counted = &now
}

// SetUpdates takes num_updates from the DC.
func (a *Assembler) SetUpdates(n int) { a.updates = n }

// Version returns that of Get's document, without rendering it.
func (a *Assembler) Version() cib.Version {
	version := cib.VersionOf(a.c.Config)
	version.NumUpdates = a.updates
	return version
}

// Get returns the CIB with the committed configuration, nil if there is none. It is the same element until something
// changes.
func (a *Assembler) Get() *cibxml.Element {
	if c := &a.cached; c.config != a.c.Config || c.stamp != a.stamp() || c.updates != a.updates {
		c.doc, c.config, c.stamp, c.updates = a.With(a.c.Config), a.c.Config, a.stamp(), a.updates
	}
	return a.cached.doc
}

// With returns the CIB with another configuration.
func (a *Assembler) With(config *cibxml.Element) *cibxml.Element {
	if config == nil {
		return nil
	}
	doc := config.WithAttr("num_updates", strconv.Itoa(a.updates))
	if a.c.View.Quorum.Quorate {
		doc.Set("have-quorum", "1")
	} else {
		doc.Set("have-quorum", "0")
	}
	if id := a.c.NodeID(a.role.DC()); id != 0 {
		doc.Set("dc-uuid", id.String())
	} else {
		doc.Unset("dc-uuid")
	}
	doc.Children = []*cibxml.Element{config.Child("configuration"), a.c.Status.XML()}
	return doc
}

// Stored returns the part of a CIB that raft stores.
func Stored(doc *cibxml.Element) *cibxml.Element {
	stored := doc.WithoutAttr("have-quorum").WithoutAttr("dc-uuid").WithAttr("num_updates", "0")
	stored.Children = []*cibxml.Element{doc.Child("configuration")}
	return stored
}
