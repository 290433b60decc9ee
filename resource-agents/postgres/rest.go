package postgres

import (
	"context"
	"os"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// A demoted server stays stopped until it is known whom it follows. Until then it counts as a running replica that receives from nobody. To start
// it in between would cost a switchover a second or more, in which nobody can write.

func (x *instance) restFile() string { return x.call.StateFile(".resting") }

// resting reports whether the server is stopped after a demotion.
func (x *instance) resting() bool { return x.postmaster() == 0 && exists(x.restFile()) }

// rest publishes what the server has that was just stopped.
func (x *instance) rest(ctx context.Context) error {
	position, err := x.engine.park()
	if err != nil {
		return err
	}
	var c configuration
	var all []arbitration.Member
	err = together(
		func() (err error) { c, err = x.configured(ctx); return err },
		func() (err error) { all, err = x.members(ctx); return err })
	if err != nil {
		return err
	}
	if err := leave(x.restFile(), ""); err != nil {
		return err
	}
	m := x.self(ctx, facts{position: position}, all)
	m.Locked = c.record.Generation
	m = x.verified(c.record, facts{position: position}, m, all)
	if pg, ok := x.postgres(); ok { // the next primary learns exactly what is left to archive
		pg.sealWatermark(c.record)
		x.publishHealth(ctx, pg.baseHealth(position))
	}
	return x.publish(ctx, m)
}

// wake starts the server again. As long as nobody else was promoted, it stays locked.
func (x *instance) wake(ctx context.Context) error {
	if err := x.startServer(ctx); err != nil {
		return err
	}
	if err := os.Remove(x.restFile()); err != nil {
		return err
	}
	if x.mending() != nil {
		return nil
	}
	c, err := x.configured(ctx)
	if err != nil || c.record.Primary != x.node {
		return err
	}
	all, err := x.members(ctx)
	if err != nil {
		return err
	}
	_, err = x.lock(ctx, c.record, all)
	return err
}
