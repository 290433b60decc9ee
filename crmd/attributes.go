package crmd

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// attributes keeps the transient attributes of this node over a restart of crmd: promotion scores, connectivity, fail counts.
// The other nodes repeat them too, but their crmds may restart at the same time, as an upgrade of all nodes does. It also keeps which
// members may run resources, the tickets, and the election's memory. All of that ends when the node leaves or boots.
type attributes struct {
	node    string
	path    string
	machine *controller.Machine
	log     *slog.Logger

	kept     uint64 // the revision that the file has
	met      []controller.Met
	tickets  int64 // their revision
	election controller.ElectionMemory
}

// attributesVersion is that of the file's format.
const attributesVersion = 1

type attributesFile struct {
	Version  int                       `json:"version"`
	Boot     string                    `json:"boot"`
	Entries  []attrs.Entry             `json:"attributes"`
	Met      []controller.Met          `json:"met,omitempty"`
	Tickets  controller.Tickets        `json:"tickets,omitzero"`
	Election controller.ElectionMemory `json:"election,omitzero"`
}

// recall gives the machine what the file has. It is called before anything runs.
func (a *attributes) recall(now time.Time) {
	text, err := os.ReadFile(a.path)
	var f attributesFile
	if err == nil {
		err = json.Unmarshal(text, &f)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		a.log.Warn("cannot read this node's saved attributes after a crmd restart; fetching them from the other nodes",
			"file", a.path, "err", err)
		return
	}
	if f.Version == attributesVersion && f.Boot == proc.BootID() {
		a.machine.Step(now, controller.Remembered{Met: f.Met})
		a.machine.Step(now, f.Tickets)
		a.machine.Step(now, f.Election)
		a.election = f.Election
		a.machine.Step(now, controller.AttrReceived{Entries: f.Entries})
	} else {
		a.machine.Step(now, controller.AttrReceived{Entries: attrs.NewInitialEntries(now, a.node)})
	}
	a.kept = a.machine.OwnRevision()
}

// keep writes the file if something of it has changed. Only the loop calls it.
func (a *attributes) keep() {
	revision, met, election := a.machine.OwnRevision(), a.machine.Met(), controller.ReadElectionMemory(a.machine)
	newTickets := a.tickets != a.machine.TicketRevision()
	if revision == a.kept && slices.Equal(met, a.met) && !newTickets && election == a.election {
		return
	}
	mayLackWrites := election.Complete.Index == 0 && a.election.Complete.Index != 0
	a.kept, a.met, a.tickets, a.election = revision, met, a.machine.TicketRevision(), election
	text, err := json.Marshal(attributesFile{attributesVersion, proc.BootID(), a.machine.OwnAttrs(), met,
		a.machine.Tickets(), election})
	if err == nil {
		err = atomicfile.Replace(a.path, text, 0o600)
	}
	if err != nil {
		a.log.Warn("cannot save this node's attributes; they are lost if crmd restarts on all nodes at once",
			"err", err)
		if newTickets || mayLackWrites {
			a.drop() // the old file would grant a revoked ticket again, or vouch for an incomplete raft log
		}
	}
}

// drop ends the attributes, because the node has left the cluster.
func (a *attributes) drop() {
	if err := os.Remove(a.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		a.log.Warn("cannot clear this node's transient attributes after leaving the cluster; they reappear when it "+
			"rejoins", "file", a.path, "err", err)
	}
}

// decided is called after each step of the machine. Only the loop calls it.
func (d *Daemon) decided(now time.Time) {
	d.reports.toSelf(now)
	d.records.save()
	d.clusterAttrs.save()
}
