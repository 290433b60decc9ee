package postgres

import (
	"context"
	"errors"
	"os"
	"regexp"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// A stopped server cannot acknowledge commits if somebody starts it by hand: another one may be the primary by then.
// That ends when the database is taken out of the cluster.

// isLeaving reports whether the resource is no longer in the configuration, or is stopped by hcs database delete. The
// mark of that command alone may be left over from an interrupted one.
func (x lifecycle) isLeaving(ctx context.Context, c configuration) bool {
	out, err := x.stack.query(ctx, "/cib/configuration/resources")
	if err != nil {
		return false
	}
	section, err := cibxml.Parse(out)
	if err != nil || !section.IsTag("resources") {
		return false
	}
	found, disabled := false, false
	section.Walk(func(e *cibxml.Element) bool {
		if e.IsTag("primitive") && e.ID() == x.rsc {
			found = true
			for set := range e.Tags("meta_attributes") {
				for nv := range set.Tags("nvpair") {
					disabled = disabled || nv.Get("name") == "target-role" && nv.Get("value") == "Stopped"
				}
			}
		}
		return true
	})
	return !found || c.released && disabled
}

// ownLines matches the agent's lines in postgresql.auto.conf.
var ownLines = regexp.MustCompile(`(?m)^((primary_conninfo|primary_slot_name|synchronous_standby_names) =.*|` +
	readOnlySetting + ` = '(` + onOverUnset + `|` + onOverOff + `)')\n?`)

// releaseIfRemoved makes the stopped last primary of a database that leaves the cluster a standalone server. The other
// servers stay standbys without a source.
func (x lifecycle) releaseIfRemoved(ctx context.Context) error {
	c, err := x.peers().configured(ctx)
	if err != nil || !x.isLeaving(ctx, c) {
		return nil
	}
	slots := x.dir().glob("pg_replslot/holdfast_*")
	files := append(slots, x.file("pg_replslot/"+archiveSlot),
		x.dir().claimFile(), x.archive().horizonFile(), x.slots().slotsFile(),
		x.config().startedFile(), x.watermarks().watermarkFile(), x.dir().stampNoteFile())
	errs := []error{x.dir().rewrite("postgresql.auto.conf", func(text string) string {
		return ownStandbySlots.ReplaceAllString(ownLines.ReplaceAllString(text, ""), "")
	})}
	if c.record.Primary == x.node {
		x.call.Logf("the database has left the cluster; this server starts as a standalone primary from now on")
		files = append(files, x.file("standby.signal"))
	}
	for _, path := range files {
		errs = append(errs, os.RemoveAll(path))
	}
	return errors.Join(errs...)
}
