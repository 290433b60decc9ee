package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"os"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/probe"
)

// vrrpToken is the token in ms at which Holdfast is compared with keepalived.
const vrrpToken = 100

// compareVRRP measures the longest pause of a floating address with Holdfast, fencing included, and with keepalived,
// which does not fence. It also measures the recovery from failures that trigger a monitor.
func compareVRRP(ctx context.Context, repeats int, log *slog.Logger) error {
	var failed []error
	for _, nodes := range []int{3, 2} {
		ours, peers := newSamples(), newSamples()
		todo := []scenario{{"vrrp", nodes, measureVIP, vrrpToken}}
		if nodes == 3 {
			todo = append(todo, scenario{"vrrp-events", nodes, measureEvents, vrrpToken})
		}
		failed = append(failed, measure(ctx, &holdfast{log: log}, todo, repeats, ours, log),
			measureKeepalived(ctx, nodes, repeats, peers, log), report(os.Stdout, ours, peers, "keepalived"))
	}
	return errors.Join(failed...)
}

func vrrpName(what string, nodes int) string { return fmt.Sprintf("vrrp-%s-%d", what, nodes) }

// hourlyMonitored is a resource of one of our agents. Its monitor's interval never ends during a measurement.
func hourlyMonitored(id, agent string, params ...string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="holdfast" type="%s">`+
		`<instance_attributes id="%[1]s-ia">%[3]s</instance_attributes><operations>%s</operations></primitive>`,
		id, agent, nvpairs(id, params...), monitor(id, "1h"))
}

// measureVIP measures planned moves and power cuts of an ocf:holdfast:vip with its default parameters.
// BENCH_DUPLICATE_CHECK sets its duplicate_check; with 0 it does as little as keepalived.
func measureVIP(ctx context.Context, b *bench) error {
	h := b.stack.(*holdfast)
	params := []string{"ip", h.vip().String()}
	if check := os.Getenv("BENCH_DUPLICATE_CHECK"); check != "" {
		params = append(params, "duplicate_check", check)
	}
	if err := configure(ctx, h, hourlyMonitored("vip", "vip", params...)); err != nil {
		return err
	}
	for range b.repeats {
		for _, what := range []string{"move", "cut-dc", "cut-other"} {
			if err := b.disruptVIP(ctx, h, what); err != nil {
				return fmt.Errorf("%s: %w", what, err)
			}
		}
	}
	return nil
}

func (b *bench) disruptVIP(ctx context.Context, h *holdfast, what string) error {
	node, err := settled(ctx, h)
	if err != nil {
		return err
	}
	if what != "cut-dc" {
		node = pick(h.nodes(), node)
	}
	if err := moveVIP(ctx, h, node); err != nil {
		return err
	}
	name := vrrpName(what, len(h.nodes()))
	fault := func() error { return h.powerOff(node) }
	if what == "move" {
		fault = func() error { return moveVIP(ctx, h, pick(h.nodes(), node)) }
	}
	p, err := measurePause(ctx, h.cluster.Cluster, h.vip(), node, fault)
	if err != nil {
		return err
	}
	b.add(name, "ms", since(p.from, p.to))
	if what == "move" {
		if p.overlap {
			return errors.New("the address was on two nodes")
		}
		return nil
	}
	asked, done := h.fenced(node, p.from)
	if done.IsZero() || done.After(p.to) {
		return fmt.Errorf("the address answered before %s was fenced", node)
	}
	b.add(name+":until-fence", "ms", since(p.from, asked))
	b.add(name+":after-fence", "ms", since(done, p.to))
	return repair(ctx, h, node)
}

func moveVIP(ctx context.Context, h *holdfast, node string) error {
	addresses, err := run(ctx, h, node, "", "ip", "-o", "addr")
	if err != nil || strings.Contains(addresses, " "+h.vip().String()+"/") {
		return err
	}
	_, err = run(ctx, h, node, "", "sh", "-c", "hcs resource move vip "+node+" --wait && hcs resource clear vip")
	return err
}

// pause is the longest time without an answer. overlap means that the new node had the address before the old one
// had removed it.
type pause struct {
	from, to time.Time
	overlap  bool
}

// measurePause pings an address while a fault takes it from its holder to another node.
func measurePause(
	ctx context.Context, c *lab.Cluster, vip netip.Addr, holder string, fault func() error,
) (pause, error) {
	ctx, cancel := context.WithTimeout(ctx, recoverTimeout)
	o := &observation{seen: probe.NewRecord(), cancel: cancel}
	defer o.stop()
	var err error
	if o.pinger, err = probe.NewPinger("", vip, 2*time.Millisecond); err != nil {
		return pause{}, err
	}
	o.work.Go(func() { o.pinger.Run(ctx) })
	for _, n := range c.Nodes() {
		if !n.Powered() {
			return pause{}, fmt.Errorf("%s was fenced without a fault: this machine is too busy for the token", n.Name)
		}
		wait, err := probe.WatchAddresses(ctx, o.seen, n.Name, n.PID())
		if err != nil {
			return pause{}, err
		}
		o.work.Go(wait)
	}
	// The fault comes at a random point between two heartbeats.
	before, err := o.pinger.FirstAsked(ctx, time.Now().Add(300*time.Millisecond+rand.N(100*time.Millisecond)))
	if err != nil {
		return pause{}, fmt.Errorf("the address does not answer on %s: %w", holder, err)
	}
	if err := fault(); err != nil {
		return pause{}, err
	}
	up, err := o.seen.WaitFirst(ctx, "the address is on another node", before.At, func(e probe.Event) bool {
		return e.Up && e.Node != holder && e.What == vip.String()
	})
	if err != nil {
		return pause{}, err
	}
	if _, err := o.pinger.FirstAsked(ctx, up.At.Add(100*time.Millisecond)); err != nil {
		return pause{}, fmt.Errorf("the address does not answer on %s: %w", up.Node, err)
	}
	last, next := o.pinger.LongestGap(before.At)
	down, removed := o.seen.First(before.At, func(e probe.Event) bool {
		return !e.Up && e.Node == holder && e.What == vip.String()
	})
	return pause{from: last.At, to: next.At, overlap: !removed || down.At.After(up.At)}, nil
}
