package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// episode is what happens to the last node of a cluster. An overloaded host stalls its processes, which pauses with
// SIGSTOP imitate. They are in percent of the token, and the node runs for a fifth of the token after each.
type episode struct {
	name   string
	pauses []int // nil: the node dies
}

var episodes = []episode{
	{"detect", nil},
	{"false-loss-one-pause", []int{70}},
	{"false-loss-growing-pauses", []int{30, 50, 70, 100, 150, 200}},
}

// detector is a running cluster whose failure detection is measured.
type detector interface {
	name() string
	// signalVictim sends a signal to the last node's detector, and killVictim ends that node without a word.
	signalVictim(syscall.Signal) error
	killVictim() error
	// losses returns when each survivor that has lost the last node since a time did so.
	losses(since time.Time) []time.Time
	// countPackets returns how many packets the first node's detector has sent.
	countPackets(context.Context) (float64, error)
	// reset brings the cluster back to full strength.
	reset(context.Context) error
}

// compareDetectors puts corosyncd and a bare memberlist with the same token through the same episodes.
func compareDetectors(ctx context.Context, b *bench) error {
	h, ok := b.stack.(*holdfast)
	if !ok {
		return nil
	}
	if err := configure(ctx, h, ""); err != nil {
		return err
	}
	watching, stop := context.WithCancel(ctx)
	defer stop()
	ours := &heartbeats{stack: h, victim: h.nodes()[len(h.nodes())-1]}
	var err error
	if ours.watches, err = watchAll(watching, h, ours.victim); err != nil {
		return err
	}
	theirs := &swimCluster{size: len(h.nodes()), token: b.token}
	defer theirs.stop()
	return errors.Join(b.measureDetector(ctx, ours), b.measureDetector(ctx, theirs))
}

func (b *bench) measureDetector(ctx context.Context, d detector) error {
	size := len(b.stack.nodes())
	prefix := fmt.Sprintf("detectors-%d-%s:", size, d.name())
	for _, e := range episodes {
		lost := 0
		for range b.repeats {
			if err := d.reset(ctx); err != nil {
				return err
			}
			time.Sleep(2*time.Second + rand.N(time.Second)) // anywhere between two probes
			began := time.Now()
			if err := b.playEpisode(ctx, d, e, began); err != nil {
				return fmt.Errorf("%s%s: %w", prefix, e.name, err)
			}
			at := d.losses(began)
			for i := 0; e.pauses == nil && i < len(at); i++ {
				b.add(prefix+e.name, "ms", since(began, at[i]))
			}
			lost += min(len(at), 1)
		}
		if e.pauses != nil {
			b.add(prefix+e.name, fmt.Sprintf("of %d", b.repeats), float64(lost))
		}
	}
	if err := d.reset(ctx); err != nil {
		return err
	}
	const settle, span = 3 * time.Second, 10 * time.Second
	time.Sleep(settle)
	before, err := d.countPackets(ctx)
	time.Sleep(span)
	after, err2 := d.countPackets(ctx)
	b.add(prefix+"traffic", "packets/s", (after-before)/span.Seconds())
	return errors.Join(err, err2)
}

func (b *bench) playEpisode(ctx context.Context, d detector, e episode, began time.Time) error {
	if e.pauses == nil {
		if err := d.killVictim(); err != nil {
			return err
		}
		return poll(ctx, "all survivors have lost the node", detectTimeout, 10*time.Millisecond, func() (bool, error) {
			return len(d.losses(began)) == len(b.stack.nodes())-1, nil
		})
	}
	token := time.Duration(b.token) * time.Millisecond
	for _, percent := range e.pauses {
		err := d.signalVictim(syscall.SIGSTOP)
		time.Sleep(token * time.Duration(percent) / 100)
		err = errors.Join(err, d.signalVictim(syscall.SIGCONT))
		time.Sleep(token / 5)
		if len(d.losses(began)) > 0 {
			return nil // it may have been fenced, which the signals then report
		} else if err != nil {
			return err
		}
	}
	time.Sleep(token)
	return nil
}

// heartbeats is corosyncd's detector.
type heartbeats struct {
	stack   *holdfast
	victim  string
	watches map[string]viewing
	paused  bool
}

func (h *heartbeats) name() string      { return "heartbeats" }
func (h *heartbeats) killVictim() error { return h.stack.powerOff(h.victim) }

func (h *heartbeats) signalVictim(sig syscall.Signal) error {
	h.paused = true
	return signalDaemon(h.stack, h.victim, h.stack.heartbeat(), sig)
}

func (h *heartbeats) losses(since time.Time) (at []time.Time) {
	for _, w := range h.watches {
		views, _ := w() // never fails for Holdfast
		if v, ok := without(views, h.victim, since); ok {
			at = append(at, v.at)
		}
	}
	return at
}

func (h *heartbeats) countPackets(ctx context.Context) (sum float64, err error) {
	client := h.stack.cluster.Nodes()[0].Client("corosyncd")
	defer client.Close()
	var links []api.LinkStatus
	err = client.Call(ctx, http.MethodGet, api.PathLinks, nil, &links)
	for _, l := range links {
		sum += float64(l.Sent)
	}
	return sum, err
}

// reset reboots the node after a pause too, because it would begin the next episode with its stall grace.
func (h *heartbeats) reset(ctx context.Context) error {
	if h.paused && h.stack.pid(h.victim) != 0 {
		began := time.Now()
		if err := h.killVictim(); err != nil {
			return err
		}
		err := poll(ctx, "the node is fenced", detectTimeout, 50*time.Millisecond, func() (bool, error) {
			_, done := h.stack.fenced(h.victim, began)
			return !done.IsZero(), nil
		})
		if err != nil {
			return err
		}
	}
	if h.paused = false; h.stack.pid(h.victim) == 0 {
		time.Sleep(time.Second) // for a fence in flight
		if err := h.stack.powerOn(ctx, h.victim); err != nil {
			return err
		}
	}
	_, err := settled(ctx, h.stack)
	return err
}

// swimCluster is memberlist's detector, in processes on loopback.
type swimCluster struct {
	size, token int
	nodes       []*swimNode
}

func (c *swimCluster) name() string      { return "memberlist" }
func (c *swimCluster) killVictim() error { return c.signalVictim(syscall.SIGKILL) }

func (c *swimCluster) signalVictim(sig syscall.Signal) error {
	return c.nodes[c.size-1].cmd.Process.Signal(sig)
}

func (c *swimCluster) losses(since time.Time) (at []time.Time) {
	for _, n := range c.nodes[:c.size-1] {
		if t := n.lostAt(fmt.Sprint("n", c.size)); t.After(since) {
			at = append(at, t)
		}
	}
	return at
}

func (c *swimCluster) countPackets(context.Context) (float64, error) {
	return c.nodes[0].countPackets()
}

func (c *swimCluster) reset(context.Context) error {
	c.stop()
	for i := range c.size {
		n, err := startSwimNode(fmt.Sprint("n", i+1), c.token, c.nodes)
		if err != nil {
			return err
		}
		c.nodes = append(c.nodes, n)
	}
	return nil
}

func (c *swimCluster) stop() {
	for _, n := range c.nodes {
		n.stop()
	}
	c.nodes = nil
}
