package adopt

import (
	"context"
	"errors"
	"os/exec"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/adopt/course"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/sbd/sbdhost"
)

// act carries an action out. What fails is told with the next look. Each one can be repeated after an interruption.
func (k *keeper) act(ctx context.Context, do course.Action) {
	ctx, cancel := context.WithTimeout(ctx, actionLimit)
	defer cancel()
	began := time.Now()
	switch do {
	case course.None:
		return
	case course.Announce:
		k.trouble = k.from.attribute(ctx, readiness, k.part.ID)
	case course.Withdraw:
		k.trouble = k.from.attribute(ctx, readiness, stayed+k.part.ID)
	case course.Agree, course.Refuse:
		if err := k.write(ctx, do); err != nil { // the next look tells what stands there, and it is tried again
			k.say("%s: %v", do, err)
			time.Sleep(retryPause)
		}
		return
	case course.Leave:
		k.trouble = k.leave(ctx)
	case course.Enter:
		k.trouble = k.enter(ctx)
	case course.Settle:
		k.trouble = again(ctx, func() error { return k.settle(ctx, k.to, k.from) })
	case course.Revert:
		if k.trouble = k.revert(ctx); k.trouble != nil {
			time.Sleep(retryPause)
		}
	case course.Release:
		for _, n := range k.part.Nodes {
			if n == k.part.Node {
				continue
			}
			if k.trouble = k.from.fence(ctx, n); k.trouble == nil {
				k.trouble = k.from.unblock(ctx)
			}
		}
	case course.Resettle:
		k.trouble = again(ctx, func() error { return k.settle(ctx, k.from, nil) })
	}
	k.say("%s took %s, error: %v", do, time.Since(began).Round(time.Millisecond), k.trouble)
}

// read is what a node says, before the id of the change, when it has read that all leave. readLimit is how long it waits for the others.
const (
	read      = "read-"
	readLimit = 5 * time.Second
)

// await lets every node read that all leave before this one does: when most are gone, the others cannot read it any more.
func (k *keeper) await(ctx context.Context) {
	if err := k.from.attribute(ctx, readiness, read+k.part.ID); err != nil {
		k.say("%v", err)
		return
	}
	session.Until(ctx, readLimit, func() bool {
		doc, err := k.from.document(ctx)
		return err != nil || len(unready(doc, k.part.Nodes, k.part.ID)) == len(k.part.Nodes)
	})
}

// leave ends the old resource manager, after everything that it knows has been saved.
func (k *keeper) leave(ctx context.Context) error {
	if err := endable(ctx, k.from, k.part.Nodes); err != nil {
		return err
	}
	if there, err := k.folder.read(savedFile, &saved{}); err != nil || !there { // else it was interrupted after that
		k.await(ctx)
		doc, err := k.from.document(ctx)
		if err != nil {
			return err
		}
		if err := k.folder.write(savedFile, saved{doc.String(), attributes(doc, k.part.Node), enabled(ctx, k.from)}); err != nil {
			return err
		}
	}
	if !k.part.Guarded {
		return k.from.leave(ctx)
	}
	if k.part.Way == Back { // its guard lets a node live that has left in order
		return errors.Join(k.from.leave(ctx), unguard(ctx, false))
	}
	if isPacemakerSyncedWithSBD() { // pacemakerd does not exit before sbd has seen its shutdown
		if err := k.from.leave(ctx); err != nil {
			return err
		}
		return unguard(ctx, true)
	}
	// Otherwise sbd would take a shutdown with running resources for a failure, and reset the node.
	return errors.Join(unguard(ctx, true), k.from.leave(ctx))
}

// start starts a stack with the guard that belongs to it.
func (k *keeper) start(ctx context.Context, x stack) error {
	if !k.part.Guarded {
		return x.start(ctx)
	}
	obey(ctx, k.part.Node)
	if _, ours := x.(holdfast); ours {
		if err := sbdhost.This().Change(ctx, k.part.Node, api.GuardChange{Enable: true, AnyWatchdog: true, AnyDisk: true}); err != nil {
			return err
		}
		if err := systemctl(ctx, "enable", ourGuard); err != nil {
			return err
		}
		return x.start(ctx)
	}
	// Corosync brings sbd with it, and only when it starts.
	if err := errors.Join(unguard(ctx, false), systemctl(ctx, "disable", ourGuard), x.end(ctx)); err != nil {
		return err
	}
	return x.start(ctx)
}

func (k *keeper) enter(ctx context.Context) error {
	var was saved
	there, err := k.folder.read(savedFile, &was)
	if err != nil {
		return err
	}
	var doc *cibxml.Element // none on a node that the others have left behind: it gets theirs
	if there {
		if doc, err = cibxml.Parse(was.CIB); err != nil {
			return err
		}
	}
	if err := endable(ctx, k.from, k.part.Nodes); err != nil {
		return err
	}
	if err := k.from.end(ctx); err != nil {
		return err
	}
	if _, err := k.to.document(ctx); err == nil { // it was interrupted after that
		return nil
	}
	if err := k.to.prepare(ctx, k.part, doc); err != nil {
		return err
	}
	return k.start(ctx, k.to)
}

// revert starts the old stack, and never before the new one has ended.
func (k *keeper) revert(ctx context.Context) error {
	if err := endable(ctx, k.to, k.part.Nodes); err != nil {
		return err
	}
	if err := k.to.end(ctx); err != nil {
		return err
	}
	if err := k.to.forget(ctx); err != nil {
		return err
	}
	k.tell(ctx)
	return k.start(ctx, k.from)
}

// settle gives a stack this node's attributes, and lets it start with the machine if the other one did.
func (k *keeper) settle(ctx context.Context, now, before stack) error {
	var was saved
	if _, err := k.folder.read(savedFile, &was); err != nil {
		return err
	}
	if !k.anew {
		if err := now.attribute(ctx, readiness, k.part.ID); err != nil {
			return err
		}
	}
	for name, value := range was.Attributes {
		if err := now.attribute(ctx, name, value); err != nil {
			return err
		}
	}
	if doc, err := cibxml.Parse(was.CIB); err == nil { // no document: the others have written them
		if list := doc.Child("status").Child("tickets"); list != nil {
			if err := now.tickets(ctx, list); err != nil {
				return err
			}
		}
	}
	if before != nil {
		if err := transferStartAtBoot(ctx, before, now, was.Enabled || enabled(ctx, before)); err != nil {
			return err
		}
		if err := before.forget(ctx); err != nil {
			return err
		}
	}
	return gone(k.folder.path(savedFile)) // the attributes may change from now on
}

// transferStartAtBoot disables every unit of the old stack before it enables the new one, so that a boot never starts
// both. Corosync alone counts too: it would take the port of the heartbeats.
func transferStartAtBoot(ctx context.Context, before, now stack, enable bool) error {
	if slices.ContainsFunc(before.units(), func(unit string) bool { return isUnitEnabled(ctx, unit) }) {
		if err := systemctl(ctx, append([]string{"disable"}, before.units()...)...); err != nil {
			return err
		}
	}
	if !enable {
		return nil
	}
	return systemctl(ctx, append([]string{"enable"}, now.units()...)...)
}

// enabled reports whether a stack starts resources at boot. Its last unit decides, which pulls in the others.
func enabled(ctx context.Context, x stack) bool {
	units := x.units()
	return isUnitEnabled(ctx, units[len(units)-1])
}

func isUnitEnabled(ctx context.Context, unit string) bool {
	return exec.CommandContext(ctx, "systemctl", "is-enabled", "--quiet", unit).Run() == nil
}
