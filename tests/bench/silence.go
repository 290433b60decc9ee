package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"
)

// measureSilence compares the stacks at their default timeouts: how fast they replace a dead node and a hung one, and
// how long a silence they tolerate. Then it repeats the failovers with a BMC that needs 2 s for each request.
func measureSilence(ctx context.Context, b *bench) error {
	s := b.stack
	if err := configure(ctx, s, group(s, "10s")); err != nil {
		return err
	}
	if err := b.measureDeadAndHung(ctx, ""); err != nil {
		return err
	}
	pause := func(node string, on bool) error { return freeze(s, node, on) }
	if err := b.measureTolerance(ctx, "pause", pause); err != nil {
		return err
	}
	err := b.measureTolerance(ctx, "blackout", func(_ string, on bool) (err error) {
		for _, n := range s.nodes() {
			err = errors.Join(err, s.pull(n, on))
		}
		return err
	})
	if err != nil {
		return err
	}
	_, err = run(ctx, s, s.nodes()[0], "", "crm_resource", "-r", "fence", "--set-parameter", "answer", "-v", "2000")
	if err != nil {
		return err
	}
	return b.measureDeadAndHung(ctx, "-slow-bmc")
}

// verificationTime lets Holdfast read each node's power state once, also with a slow BMC.
const verificationTime = 20 * time.Second

func (b *bench) measureDeadAndHung(ctx context.Context, suffix string) error {
	s := b.stack
	hang := func(node string) error { return freeze(s, node, true) }
	time.Sleep(verificationTime)
	for i := range 2 * b.repeats {
		fail := s.powerOff
		if b.kind = "-dead" + suffix; i >= b.repeats {
			b.kind, fail = "-hung"+suffix, hang
		}
		if err := b.failoverOnce(ctx, i%2 == 0, fail); err != nil {
			return fmt.Errorf("%s, repeat %d: %w", b.kind[1:], i%b.repeats+1, err)
		}
		if suffix != "" {
			time.Sleep(verificationTime / 2) // the node that has booted reads the others
		}
	}
	return nil
}

// freeze stops a node as a hypervisor does, so that its kernel does not answer either.
func freeze(s stack, node string, on bool) error {
	if s.pid(node) == 0 {
		return nil // it has been fenced
	}
	if on {
		return errors.Join(s.pull(node, true), signalDaemon(s, node, "", syscall.SIGSTOP))
	}
	return errors.Join(s.pull(node, false), signalDaemon(s, node, "", syscall.SIGCONT))
}

// measureTolerance finds the longest silence, in steps of a second, after which no node was fenced and the service has
// not been restarted.
func (b *bench) measureTolerance(ctx context.Context, name string, silence func(node string, on bool) error) error {
	s, size, longest := b.stack, len(b.stack.nodes()), time.Duration(0)
	for length := 3 * time.Second; length <= 15*time.Second; length += time.Second {
		node, err := groupOn(ctx, s, false)
		if err != nil {
			return err
		}
		before, err := os.Stat(stateFile(s, node, "d1"))
		if err != nil {
			return err
		}
		began := time.Now()
		err = silence(node, true)
		time.Sleep(length)
		if err = errors.Join(err, silence(node, false)); err != nil && s.pid(node) != 0 {
			return err
		}
		time.Sleep(aftermath)
		after, err := os.Stat(stateFile(s, node, "d1"))
		isFenced := func(n string) bool { asked, _ := s.fenced(n, began); return !asked.IsZero() }
		if err != nil || !after.ModTime().Equal(before.ModTime()) || slices.ContainsFunc(s.nodes(), isFenced) {
			break
		}
		longest = length
	}
	b.add(fmt.Sprintf("longest-%s-%d", name, size), "ms", float64(longest.Milliseconds()))
	if err := s.down(); err != nil { // nodes may have fenced each other
		return err
	}
	if err := s.up(ctx, shape{nodes: size, token: b.token}); err != nil {
		return err
	}
	return configure(ctx, s, group(s, "10s"))
}
