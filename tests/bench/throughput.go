package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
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
	count, err := strconv.Atoi(or(os.Getenv("BENCH_RESOURCES"), "1000"))
	if err != nil || count < 3 {
		return fmt.Errorf("invalid BENCH_RESOURCES %q: use a number above 2", os.Getenv("BENCH_RESOURCES"))
	}
	s := b.stack
	var resources strings.Builder
	for i := range count {
		resources.WriteString(dummy(fmt.Sprintf("d%d", i), ""))
	}
	if err := configure(ctx, s, resources.String()); err != nil {
		return err
	}
	awaitAll := func() error {
		return poll(ctx, "every resource runs", 20*time.Minute, 100*time.Millisecond, func() (bool, error) {
			running := 0
			for _, n := range s.nodes() {
				running += countDummies(s, n)
			}
			return running >= count, nil
		})
	}
	if err := awaitAll(); err != nil {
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
	if err := s.powerOff(victim); err != nil {
		return err
	}
	err = poll(ctx, victim+" is off", moveTimeout, time.Millisecond, func() (bool, error) {
		return countDummies(s, victim) == 0, nil
	})
	if err == nil {
		err = awaitAll()
	}
	if err != nil {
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

// countDummies returns how many Dummy resources run on a node, 0 if it is off.
func countDummies(s stack, node string) int {
	if s.pid(node) == 0 {
		return 0
	}
	files, _ := filepath.Glob(stateFile(s, node, "d[0-9]*")) // the pattern is valid
	return len(files)
}
