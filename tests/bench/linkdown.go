package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
	cluster "github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
)

// linkDown measures move and failover of three nodes with two links: with both links, and with the first one down.
// The two cases alternate, so that the load of the machine affects them alike. The peer's lab has only one link.
func linkDown(ctx context.Context, b *bench) (err error) {
	if b.stack.name() != "holdfast" {
		return nil
	}
	c, err := cluster.New(cluster.Options{
		Options: lab.Options{Nodes: 3, Links: 2, Log: slog.New(slog.DiscardHandler)},
		Totem:   fmt.Sprintf("token = %d", usualToken),
	})
	if err != nil {
		return err
	}
	s := &holdfast{cluster: c}
	defer func() { err = errors.Join(err, s.down()) }()
	c.Power.Behave("", power.Behaviour{KeepOff: true})
	if err := c.PowerOnAll(ctx); err != nil {
		return err
	}
	if _, err := settled(ctx, s); err != nil {
		return err
	}
	for range b.repeats {
		for i, kind := range []string{"-both-links", "-one-link"} {
			if err := dropFirstLink(c, float64(i)); err != nil {
				return err
			}
			time.Sleep(2 * usualToken * time.Millisecond) // until the link's state is known
			once := &bench{stack: s, repeats: 1, token: usualToken, kind: kind, samples: b.samples}
			if err := move(ctx, once); err != nil {
				return err
			}
			if err := once.failovers(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// dropFirstLink sets the packet loss between the nodes on link 0. The address that is measured stays reachable.
func dropFirstLink(c *cluster.Cluster, loss float64) (err error) {
	for _, from := range c.Nodes() {
		for _, to := range c.Nodes() {
			if from != to {
				err = errors.Join(err, c.Net.Impair(from.ID, to.ID, 0, fabric.Impairment{Loss: loss}))
			}
		}
	}
	return err
}
