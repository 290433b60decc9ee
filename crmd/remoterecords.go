package crmd

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/internal/remoterecord"
	"github.com/holdfast-ha/holdfast/internal/statefile"
)

// remoteRecords keeps across a boot which remote nodes are in use. The loop owns it.
type remoteRecords struct {
	control *control
	files   *statefile.Writer
	log     *slog.Logger

	revision uint64 // of the attributes when they were last compared
	saved    []remoterecord.Record
}

// load gives the controller the saved records, before anything runs.
func (r *remoteRecords) load(now time.Time) {
	var err error
	if r.saved, err = remoterecord.Read(r.files.Path(remoterecord.FileName)); err != nil {
		r.log.Warn("cannot read the records of remote nodes; using those of the other nodes", "err", err)
	}
	var entries []attrs.Entry
	for _, x := range r.saved {
		entries = append(entries, attrs.Entry{Name: attrs.Connected, Node: x.Node, Value: x.InUseAt, Private: true,
			Deleted: x.InUseAt == "", Version: attrs.Version{Counter: x.Counter, Writer: x.Writer}})
	}
	r.control.machine.Step(now, controller.AttrReceived{Entries: entries})
}

// save queues the file if a record has changed.
func (r *remoteRecords) save() {
	if r.revision == r.control.machine.OwnRevision() {
		return
	}
	r.revision = r.control.machine.OwnRevision()
	var records []remoterecord.Record
	for _, e := range r.control.machine.OwnAttrs() {
		if e.IsDurable() {
			records = append(records, remoterecord.Record{Node: e.Node, InUseAt: e.Value,
				Counter: e.Version.Counter, Writer: e.Version.Writer})
		}
	}
	if !slices.Equal(records, r.saved) {
		r.saved = records
		r.files.Save(remoterecord.FileName, remoterecord.Encode(records))
	}
}

// recordTimeout bounds the wait for the disk.
const recordTimeout = time.Second

// await returns when every record that the loop has been given is on disk, or the disk has failed: a node in use that
// could not join would be fenced. Any goroutine may call it.
func (r *remoteRecords) await(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	if r.control.calls.Do(ctx, func(time.Time) { r.save() }) == nil {
		r.files.Await(ctx, remoterecord.FileName)
	}
}

// checkDisk writes the file again, and reports whether that has worked in time. Any goroutine may call it.
func (r *remoteRecords) checkDisk(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	rewrite := func(time.Time) { r.files.Save(remoterecord.FileName, remoterecord.Encode(r.saved)) }
	return r.control.calls.Do(ctx, rewrite) == nil && r.files.Await(ctx, remoterecord.FileName)
}
