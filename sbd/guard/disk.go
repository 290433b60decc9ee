package guard

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/sbd/petting"
	"github.com/holdfast-ha/holdfast/sbd/sbdconf"
	"github.com/holdfast-ha/holdfast/sbd/sbddisk"
	"github.com/holdfast-ha/holdfast/sbd/sbdformat"
)

// reopenPause lies between two attempts to use a disk that has failed.
const reopenPause = time.Second

// watchDisk reads the node's slot on one disk until ctx ends.
func (g *guard) watchDisk(ctx context.Context, i int, path string) {
	first := true
	for ctx.Err() == nil {
		d, err := sbddisk.Open(path, g.Disk)
		if err == nil {
			err = g.readSlot(ctx, i, d, &first)
		}
		if ctx.Err() == nil {
			g.Log.Warn("cannot use a disk", "disk", path, "err", err)
			g.state.update(func(w *api.SBDWatcher) { w.Disks[i].Error = err.Error() })
			g.give(ctx, petting.Silent{Watcher: petting.Watcher(i), Why: err.Error()})
		}
		if d != nil {
			d.Settle(ctx)
			d.Close()
		}
		select {
		case <-time.After(reopenPause):
		case <-ctx.Done():
		}
	}
}

// readSlot looks into the node's mailbox on a disk once per loop. It returns when the disk fails or when somebody else
// changes what only a person may change.
func (g *guard) readSlot(ctx context.Context, i int, d *sbddisk.Disk, first *bool) error {
	path := d.Path()
	h, header, err := d.RawHeader(ctx)
	if err != nil {
		return err
	}
	if h.Timeouts != g.timeouts {
		return fmt.Errorf("%s has different timeouts from the first disk: %+v instead of %+v",
			path, h.Timeouts, g.timeouts)
	}
	n, err := d.Allocate(ctx, g.Node, nil)
	if err != nil {
		return err
	}
	_, slot, err := d.Slot(ctx, n)
	if err != nil {
		return err
	}
	if *first {
		if err := g.greet(ctx, d, n); err != nil {
			return err
		}
		*first = false
	}
	g.Log.Info("watching a disk", "disk", path, "slot", n, "uuid", h.ID())
	g.state.update(func(w *api.SBDWatcher) {
		if w.Disks[i] = (api.FenceDisk{Path: path}); h.Minor > 0 {
			w.Disks[i].ID = h.ID()
		}
	})
	t := time.NewTicker(g.timeouts.Loop)
	defer t.Stop()
	for {
		since, err := g.look(ctx, d, n, header, slot)
		if err != nil {
			return err
		}
		if took := time.Since(since); took > g.Disk.Timeout/2 {
			g.Log.Warn("a disk is slow", "disk", path, "took", took.Round(time.Millisecond))
		}
		g.give(ctx, petting.Alive{Watcher: petting.Watcher(i), Since: since})
		select {
		case <-t.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// greet deals with what is in the mailbox when the guard starts. What was written for an earlier incarnation of the
// node is emptied, which tells the sender that the node has started anew. After a guard that died in this very
// incarnation the message is still to be obeyed.
//
// What a disk holds that comes when others rely on the guard already may be for this incarnation: then it is on another disk
// too, which this node reads, or will have ended for not reading it before this disk counts.
func (g *guard) greet(ctx context.Context, d *sbddisk.Disk, n int) error {
	box, err := d.Mailbox(ctx, n)
	if err != nil {
		return err
	}
	switch {
	case g.Restarted && box.Message.Ends():
		g.obey(d.Path(), box)
	case g.Clean && !g.relied.Load() && box.Message != sbdformat.Clear && box.Message != sbdformat.Exit &&
		box.Message != sbdformat.Test:
		g.quit(fmt.Errorf("%w (%s from %s on %s)", ErrFenced, box.Message, box.From, d.Path()))
		<-ctx.Done()
		return ctx.Err()
	case box.Message != sbdformat.Clear:
		g.Log.Info("deleted a message that was meant for an earlier start of this node", "disk", d.Path(), "message", box.Message.String(), "from", box.From)
	}
	late := g.relied.Load() && box.Message.Ends()
	if err := d.Clear(ctx, n); err != nil || !late {
		return err
	}
	g.Log.Warn("a disk that appeared late has a message for this node; it takes effect after msgwait",
		"disk", d.Path(), "message", box.Message.String(), "from", box.From)
	select {
	case <-time.After(g.timeouts.Msgwait):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// look reads everything that concerns this node once, the mailbox last, and tells when it began to read that: what is
// written later it may not see.
func (g *guard) look(ctx context.Context, d *sbddisk.Disk, n int, header, slot []byte) (since time.Time, err error) {
	if _, now, err := d.RawHeader(ctx); err != nil {
		return since, err
	} else if !bytes.Equal(now, header) {
		return since, fmt.Errorf("%s: its header was changed while it is in use", d.Path())
	}
	if _, now, err := d.Slot(ctx, n); err != nil {
		return since, err
	} else if !bytes.Equal(now, slot) {
		return since, fmt.Errorf("%s: slot %d was taken from this node", d.Path(), n)
	}
	since = time.Now()
	box, err := d.Mailbox(ctx, n)
	if err != nil {
		return since, err
	}
	switch {
	case box.Message.Ends():
		g.obey(d.Path(), box)
	case box.Message == sbdformat.Exit:
		g.Log.Info("received an exit message", "disk", d.Path(), "from", box.From)
		g.quit(nil)
	case box.Message == sbdformat.Test:
		g.Log.Info("received a test message", "disk", d.Path(), "from", box.From)
		return since, d.Clear(ctx, n)
	case box.Message > sbdformat.Crashdump:
		g.Log.Warn("deleted an unknown message", "disk", d.Path(), "message", int(box.Message), "from", box.From)
		return since, d.Clear(ctx, n)
	}
	return since, nil
}

// obey ends the node as a message demands.
func (g *guard) obey(disk string, box sbdformat.Mailbox) {
	g.Log.Error("received a fence message", "disk", disk, "message", box.Message.String(), "from", box.From)
	g.end(map[sbdformat.Message]sbdconf.Kind{sbdformat.Reset: sbdconf.Reboot, sbdformat.Off: sbdconf.Off, sbdformat.Crashdump: sbdconf.Crashdump}[box.Message], true)
}

// errRehearsed ends a guard that only rehearses.
var errRehearsed = errors.New("the node would have been reset now, but this watcher is in test mode (-ZZ)")
