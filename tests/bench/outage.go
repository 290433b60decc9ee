package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/probe"
)

// fault happens to the node that runs the group.
type fault struct {
	name string
	// fatal faults end the service at once, also if its address still answers. It is back when it has been started again.
	fatal bool
	do    func(ctx context.Context, s stack, node string) error
}

var faults = []fault{
	{"power-cut", true, func(_ context.Context, s stack, node string) error { return s.powerOff(node) }},
	{"cable-pulled", true, func(_ context.Context, s stack, node string) error { return s.pull(node, true) }},
	{"frozen", true, func(_ context.Context, s stack, node string) error { return signalDaemon(s, node, "", syscall.SIGSTOP) }},
	{"service-dies", true, func(_ context.Context, s stack, node string) error { return os.Remove(stateFile(s, node, "d1")) }},
	{"heartbeat-killed", false, killed(stack.heartbeat)},
	{"manager-killed", false, killed(stack.manager)},
	{"fencer-killed", false, killed(stack.fencer)},
	{"standby", false, func(ctx context.Context, s stack, node string) error { return standby(ctx, s, node, "on") }},
}

func killed(daemon func(stack) string) func(context.Context, stack, string) error {
	return func(_ context.Context, s stack, node string) error {
		return signalDaemon(s, node, daemon(s), syscall.SIGKILL)
	}
}

// signalDaemon signals the processes of a node that have a name, or all of them for "".
func signalDaemon(s stack, node, name string, sig syscall.Signal) error {
	all, err := lab.ProcessesOf(s.pid(node))
	if err != nil {
		return err
	}
	found := false
	for _, p := range all {
		if name == "" || p.Name == name {
			found = true
			if err := syscall.Kill(p.PID, sig); err != nil && !errors.Is(err, syscall.ESRCH) {
				return err
			}
		}
	}
	if !found {
		return fmt.Errorf("%s: %s does not run on %s", s.name(), name, node)
	}
	return nil
}

func standby(ctx context.Context, s stack, node, value string) error {
	_, err := run(ctx, s, node, "", "crm_standby", "-N", node, "-v", value)
	return err
}

// aftermath is how long a fault is watched that the service may survive.
const aftermath = 10 * time.Second

// outage measures for how long the group is away after each kind of fault. Every second time its node is the DC.
func outage(ctx context.Context, b *bench) error {
	if err := configure(ctx, b.stack, group(b.stack, "1s")); err != nil {
		return err
	}
	for _, f := range faults {
		for i := range b.repeats {
			if err := b.outageOnce(ctx, f, i%2 == 0); err != nil {
				return fmt.Errorf("%s, repeat %d: %w", f.name, i+1, err)
			}
		}
	}
	return nil
}

func (b *bench) outageOnce(ctx context.Context, f fault, wantDC bool) error {
	s := b.stack
	victim, err := groupOn(ctx, s, wantDC)
	if err != nil {
		return err
	}
	o, err := observe(ctx, s, "")
	if err != nil {
		return err
	}
	defer o.stop()
	limit, cancel := context.WithTimeout(ctx, recoverTimeout)
	defer cancel()
	before, err := o.pinger.FirstAsked(limit, time.Now().Add(rand.N(time.Second))) // anywhere between two heartbeats
	if err != nil {
		return fmt.Errorf("%s: the address does not answer on %s: %w", s.name(), victim, err)
	}
	began := time.Now()
	if err := f.do(ctx, s, victim); err != nil {
		return err
	}
	from := began.Add(aftermath)
	if f.fatal {
		up, err := o.seen.WaitFirst(limit, "the address is started again", began, func(e probe.Event) bool { return e.Up && e.What == s.vip().String() })
		if err != nil {
			return err
		}
		from = up.At
	}
	answer, err := o.pinger.FirstAsked(limit, from)
	if err != nil {
		return fmt.Errorf("%s: the address is not back: %w", s.name(), err)
	}
	if f.fatal {
		b.add("outage-"+f.name, "ms", since(began, answer.At))
	} else {
		last, next := o.pinger.LongestGap(before.At)
		b.add("outage-"+f.name, "ms", since(last.At, next.At))
	}
	return repair(ctx, s, victim)
}

// repair brings a node back, whatever has happened to it, and has failures forgotten.
func repair(ctx context.Context, s stack, node string) error {
	if s.pid(node) == 0 {
		if err := errors.Join(s.powerOn(ctx, node), s.pull(node, false)); err != nil {
			return err
		}
	}
	if _, err := settled(ctx, s); err != nil {
		return err
	}
	if err := standby(ctx, s, node, "off"); err != nil {
		return err
	}
	_, err := run(ctx, s, node, "", "crm_resource", "--cleanup")
	return err
}
