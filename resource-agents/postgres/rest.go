package postgres

import (
	"context"
	"errors"
	"os"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// A demoted server stays stopped until it is known whom it follows. Until then it counts as a running replica that receives from nobody. To start
// it in between would cost a switchover a second or more, in which nobody can write.

func (x lifecycle) restFile() string { return x.call.StateFile(".resting") }

// resting reports whether the server is stopped after a demotion.
func (x lifecycle) resting() bool { return x.process().postmaster() == 0 && exists(x.restFile()) }

var errNoRecord = errors.New("no primary is recorded yet")

// rest publishes what the server has that was just stopped. It returns errNoRecord before the first promotion.
func (x lifecycle) rest(ctx context.Context) error {
	position, err := x.engine.park()
	if err != nil {
		return err
	}
	var c configuration
	var all []arbitration.Member
	err = together(
		func() (err error) { c, err = x.peers().configured(ctx); return err },
		func() (err error) { all, err = x.peers().members(ctx); return err })
	if err != nil {
		return err
	}
	if c.text == "" {
		return errNoRecord
	}
	if err := leave(x.restFile(), ""); err != nil {
		return err
	}
	m := x.supervisor().self(ctx, facts{position: position}, all)
	m.Locked = c.record.Generation
	m = x.watermarks().verified(c.record, facts{position: position}, m, all)
	if x.isPostgres() { // the next primary learns exactly what is left to archive
		x.watermarks().sealWatermark(c.record)
		x.peers().publishHealth(ctx, x.inspector().baseHealth(position))
	}
	return x.peers().publish(ctx, m)
}

// wake starts the server again. As long as nobody else was promoted, it stays locked.
func (x lifecycle) wake(ctx context.Context) error {
	if err := x.startServer(ctx); err != nil {
		return err
	}
	if err := os.Remove(x.restFile()); err != nil {
		return err
	}
	if x.resyncer().mending() != nil {
		return nil
	}
	c, err := x.peers().configured(ctx)
	if err != nil || c.record.Primary != x.node {
		return err
	}
	all, err := x.peers().members(ctx)
	if err != nil {
		return err
	}
	_, err = x.election().lock(ctx, c.record, all)
	return err
}
