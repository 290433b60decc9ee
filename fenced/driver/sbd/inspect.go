package sbd

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/driver/native"
	"github.com/holdfast-ha/holdfast/fenced/internal/identity"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/sbd/sbdformat"
)

// testPoll is the interval at which a test message is looked at.
const testPoll = 100 * time.Millisecond

// describe lists the disks with the UUIDs of their headers.
func (s diskSet) describe() []api.FenceDisk {
	var list []api.FenceDisk
	for _, d := range s {
		x := api.FenceDisk{Path: d.path}
		if d.header.Minor > 0 {
			x.ID = d.header.ID()
		}
		if d.err != nil {
			x.Error = d.err.Error()
		}
		list = append(list, x)
	}
	return list
}

// checkWatcher refuses a message that the target's watcher might never see.
func (s diskSet) checkWatcher(target, slot string, w *api.SBDWatcher) error {
	match, why := identity.CompareWatcher(slot, s.describe(), w)
	if match == identity.Different && s.need("reading") == nil {
		return &native.Problem{Subject: "node " + target, Cause: why, Remedy: "no message was sent"}
	}
	return nil
}

// inspect reports the disks and whether the target has its slots. A test message also exposes a copy of the watcher's
// disk, which has the same UUID.
func (s diskSet) inspect(ctx context.Context, slot, sender string, v device.Verification) device.Result {
	if err := s.need("reading"); err != nil {
		return native.Error(ctx, err)
	}
	r := s.status(ctx, slot)
	o := &api.FenceObservation{Disks: s.describe(), Problem: r.Reason}
	match, _ := identity.CompareWatcher(slot, o.Disks, v.Watcher)
	if v.TestMessage && r.RC == 0 && match != identity.Different {
		o.MessageRead, o.MessageLost = s.sendTest(ctx, slot, sender)
	}
	return device.Result{Observation: o}
}

// sendTest writes a test message and waits until the watcher has cleared it, for at most msgwait. Both results are
// false when another message or an I/O error leaves the question open.
func (s diskSet) sendTest(ctx context.Context, slot, sender string) (read, lost bool) {
	test := sbdformat.Mailbox{Message: sbdformat.Test, From: sender}
	// Only the watcher clears a mailbox without leaving a name.
	unread := func(box sbdformat.Mailbox) bool { return box != sbdformat.Mailbox{} }
	if _, ok := s.overwrite(ctx, slot, test, func(sbdformat.Mailbox) bool { return true }); !ok {
		return false, false
	}
	for limit := time.Now().Add(s.msgwait()); native.Sleep(ctx, testPoll) == nil; {
		if time.Now().After(limit) {
			// A watcher with SBD_STARTMODE=clean may not start while a message is left.
			left, ok := s.overwrite(ctx, slot, sbdformat.Mailbox{Message: sbdformat.Clear, From: sender}, unread)
			return ok && sbdformat.Delivered(len(s.good())-left, len(s)), ok && sbdformat.Delivered(left, len(s))
		}
		waiting := 0
		_, ok := s.overwrite(ctx, slot, test, func(box sbdformat.Mailbox) bool {
			if unread(box) {
				waiting++
			}
			return unread(box) && box.Message == sbdformat.Clear // another node has withdrawn its own test
		})
		if !ok || waiting == 0 {
			return ok, false
		}
	}
	return false, false
}

// overwrite puts m into those of a slot's mailboxes that match, and counts them. It writes nothing, and returns false,
// when a mailbox holds a message other than a test or too few disks work.
func (s diskSet) overwrite(
	ctx context.Context, slot string, m sbdformat.Mailbox, match func(sbdformat.Mailbox) bool,
) (int, bool) {
	boxes := s.mailboxes(ctx, slot)
	var chosen diskSet
	for d, box := range boxes {
		if box.Message != sbdformat.Clear && box.Message != sbdformat.Test {
			return 0, false
		}
		if match(box.Mailbox) {
			chosen = append(chosen, d)
		}
	}
	if s.need("reading") != nil {
		return 0, false
	}
	chosen.each(func(d *disk) error { return d.dev.Put(ctx, boxes[d].Slot, m) })
	return len(chosen), len(chosen.good()) == len(chosen)
}

// outlastTest repeats a fence message that was written over a test message. A watcher that had just read the test
// message clears the mailbox, and an empty mailbox would pass for a restart.
func (s diskSet) outlastTest(ctx context.Context, before map[*disk]sbdformat.Entry, m sbdformat.Mailbox) {
	s.each(func(d *disk) error {
		if before[d].Message != sbdformat.Test {
			return nil
		}
		if err := native.Sleep(ctx, d.header.Loop); err != nil {
			return err
		}
		return d.dev.Put(ctx, before[d].Slot, m)
	})
}
