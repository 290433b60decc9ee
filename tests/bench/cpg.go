package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"strconv"
	"time"
)

// cpgLoads are the message sizes, each with the number of messages in flight that saturates both stacks.
var cpgLoads = []struct{ bytes, window int }{{64, 1000}, {1024, 1000}, {65536, 8}}

const (
	// cpgSeconds is the length of one sample. Short samples alternate often, so that both stacks meet the same noise.
	cpgSeconds  = "1"
	cpgPowerCut = "cpg-confchg-after-power-cut"
)

func cpgRate(bytes int) string    { return fmt.Sprintf("cpg-rate-%d", bytes) }
func cpgLatency(bytes int) string { return fmt.Sprintf("cpg-latency-%d", bytes) }

// compareCPG measures libcpg clients on cpgd and on Corosync, both encrypted. Where cores are few, Corosync's realtime
// priority starves its own clients, so it is also measured without. The goals apply to its default.
func compareCPG(ctx context.Context, repeats int, log *slog.Logger) (err error) {
	dir, err := os.MkdirTemp("", "cpgbench")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	c, holdfast, corosync, err := newCPGLab(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	ours, peers, unprivileged := newSamples(), newSamples(), newSamples()
	for round := range repeats {
		log.Info("measure", "what", "cpg", "round", round+1, "load", busy())
		if err := errors.Join(holdfast.powerOn(ctx), corosync.powerOn(ctx)); err != nil {
			return err
		}
		for _, load := range cpgLoads {
			if err := errors.Join(
				holdfast.sampleLoad(ctx, load.bytes, load.window, ours),
				corosync.sampleLoad(ctx, load.bytes, load.window, peers),
				corosync.scheduleCorosync(ctx, "other", 0),
				corosync.sampleLoad(ctx, load.bytes, load.window, unprivileged),
				corosync.scheduleCorosync(ctx, "rr", 99),
			); err != nil {
				return err
			}
		}
		err := errors.Join(holdfast.samplePowerCut(ctx, round, ours), corosync.samplePowerCut(ctx, round, peers))
		if err != nil {
			return err
		}
	}
	return errors.Join(report(os.Stdout, ours, peers, "corosync"),
		report(os.Stdout, ours.restrictTo(unprivileged), unprivileged, "corosync without realtime priority"),
		checkCPGGoals(ours, peers))
}

// restrictTo returns the measurements that the other samples have too.
func (s *samples) restrictTo(other *samples) *samples {
	return &samples{order: other.order, units: s.units, of: s.of}
}

// sampleLoad sends from the second node, because cpgd's first node orders the messages and gets its own at once.
func (s *cpgStack) sampleLoad(ctx context.Context, bytes, window int, into *samples) error {
	send := func(window int) (rate, latency float64, err error) {
		out, err := s.nodes[1].Exec(ctx, "timeout", "60", "cpgload", strconv.Itoa(bytes), strconv.Itoa(window),
			cpgSeconds)
		if err == nil {
			_, err = fmt.Sscan(out, &rate, &latency)
		}
		return rate, latency, err
	}
	rate, _, err := send(window)
	if err != nil {
		return err
	}
	_, latency, err := send(1)
	into.add(cpgRate(bytes), "messages/s", rate)
	into.add(cpgLatency(bytes), "us", latency)
	return err
}

// samplePowerCut takes the nodes in turn, and measures until the later of the two survivors has its callback.
func (s *cpgStack) samplePowerCut(ctx context.Context, round int, into *samples) error {
	victim := s.nodes[round%len(s.nodes)]
	time.Sleep(time.Second + rand.N(time.Second)) // a random point between two heartbeats, on an idle ring
	cut, slowest := time.Now(), 0.0
	if err := victim.PowerOff(); err != nil {
		return err
	}
	for _, n := range s.nodes {
		if n == victim {
			continue
		}
		at, err := awaitGroupChange(ctx, n, "nodedown 2")
		if err != nil {
			return err
		}
		slowest = max(slowest, since(cut, at))
	}
	into.add(cpgPowerCut, "ms", slowest)
	return nil
}

// checkCPGGoals compares the medians.
func checkCPGGoals(ours, peers *samples) error {
	var missed []error
	check := func(name, goal string, isMet func(ratio float64) bool) {
		if ratio := summarize(ours.of[name]).Median / summarize(peers.of[name]).Median; !isMet(ratio) {
			missed = append(missed, fmt.Errorf("%s is %.2f of Corosync's; the goal is %s", name, ratio, goal))
		}
	}
	check(cpgPowerCut, "at most 0.5", func(ratio float64) bool { return ratio <= 0.5 })
	for _, load := range cpgLoads {
		check(cpgRate(load.bytes), "at least 1", func(ratio float64) bool { return ratio >= 1 })
		check(cpgLatency(load.bytes), "at most 2", func(ratio float64) bool { return ratio <= 2 })
	}
	return errors.Join(missed...)
}
