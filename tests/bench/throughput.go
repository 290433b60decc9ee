package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab"
)

const (
	writers         = 16
	writesPerWriter = 100
)

// concurrentWrites measures how many configuration changes the DC commits per second. Only Holdfast has the API.
func concurrentWrites(ctx context.Context, b *bench) error {
	h, ok := b.stack.(*holdfast)
	if !ok {
		return nil
	}
	for round := range b.repeats {
		dc, err := settled(ctx, h)
		if err != nil {
			return err
		}
		before, err := sumManagerCPU(h, h.nodes())
		if err != nil {
			return err
		}
		began := time.Now()
		var all errgroup.Group
		for w := range writers {
			all.Go(func() error { return writeRepeatedly(ctx, h.cluster.Node(dc), w, round) })
		}
		if err := all.Wait(); err != nil {
			return err
		}
		b.add(fmt.Sprintf("writes-%d-clients", writers), "changes/s",
			writers*writesPerWriter/time.Since(began).Seconds())
		time.Sleep(5 * time.Second) // the configuration history is written after a burst
		after, err := sumManagerCPU(h, h.nodes())
		if err != nil {
			return err
		}
		b.add(fmt.Sprintf("writes-%d-clients:cpu", writers), "ms per change",
			1000*(after-before).Seconds()/(writers*writesPerWriter))
	}
	return nil
}

func writeRepeatedly(ctx context.Context, n *lab.Node, writer, round int) error {
	client := n.Client("crmd")
	defer client.Close()
	for i := range writesPerWriter {
		input := fmt.Sprintf(`<crm_config><cluster_property_set id="cib-bootstrap-options">`+
			`<nvpair id="w%d" name="w%[1]d" value="%d-%d"/></cluster_property_set></crm_config>`, writer, round, i)
		req := api.CIBRequest{Op: "modify", Section: "crm_config", AllowCreate: true, Input: input}
		if err := client.Call(ctx, "POST", api.PathCIB, req, nil); err != nil {
			return err
		}
	}
	return nil
}

// massFailover cuts the power of a node that runs a third of BENCH_RESOURCES resources, and measures the recovery.
func massFailover(ctx context.Context, b *bench) error {
	count, err := countResources()
	if err != nil {
		return err
	}
	s := b.stack
	var resources strings.Builder
	for i := range count {
		resources.WriteString(dummy(fmt.Sprintf("d%d", i), ""))
	}
	if err := configure(ctx, s, resources.String()); err != nil {
		return err
	}
	if err := awaitDummies(ctx, s, count); err != nil {
		return err
	}
	dc, err := settled(ctx, s)
	if err != nil {
		return err
	}
	victim := pick(s.nodes(), dc)
	moved := countDummies(s, victim)
	before, err := lab.UsageByName(s.pid(dc))
	if err != nil {
		return err
	}
	began := time.Now()
	if err := cutPower(ctx, s, victim, count); err != nil {
		return err
	}
	b.add(fmt.Sprintf("mass-failover-%d", count), "ms", since(began, time.Now()))
	after, err := lab.UsageByName(s.pid(dc))
	if err != nil {
		return err
	}
	used := after[s.manager()].Own - before[s.manager()].Own
	b.add(fmt.Sprintf("mass-failover-%d:dc-cpu", count), "ms per start", 1000*used.Seconds()/float64(moved))
	return s.powerOn(ctx, victim)
}
