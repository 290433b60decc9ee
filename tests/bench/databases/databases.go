// Package databases measures for how long clients of a replicated PostgreSQL cannot commit, when the primary's machine loses its power and when
// an administrator moves the primary. Each stack has three nodes of the lab and one database.
package databases

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
)

// nodeCount is the number of servers.
const nodeCount = 3

// Result is what was measured with one stack.
type Result struct {
	Stack string
	// Settings are those that the times depend on.
	Settings string
	// Cuts are the times from each power cut to the next commit, and Switchovers the longest ones without a commit, in ms.
	Cuts, Switchovers []float64
	// Commits were acknowledged, and Lost of them are gone.
	Commits, Lost int
}

// stack keeps a database on the nodes of a lab.
type stack interface {
	settings() string
	// missing says why the stack cannot run on this machine, or is "".
	missing() string
	// up forms the cluster with a new database on each node.
	up(ctx context.Context, log *slog.Logger) error
	lab() *lab.Cluster
	// hosts are the addresses at which clients look for the server that takes writes.
	hosts() []string
	// whole returns an error unless each replica replicates, and one may take over without losing a commit.
	whole(ctx context.Context, primary *lab.Node) error
	// switchover has another server become the primary.
	switchover(ctx context.Context, from *lab.Node) error
}

// stacks are those that can be measured.
var stacks = []struct {
	name string
	make func() stack
}{
	{"holdfast", func() stack { return &ours{} }},
	{"holdfast-haproxy", func() stack { return &ours{proxied: true} }},
	{"patroni", func() stack { return &patroni{ttl: documentedTTL} }},
	{"patroni-short", func() stack { return &patroni{ttl: shortestTTL} }},
	{"pgsql", func() stack { return &pgsql{} }},
}

// Names lists the stacks that can be measured.
func Names() (names []string) {
	for _, s := range stacks {
		names = append(names, s.name)
	}
	return names
}

// patience is how long servers may take that copy, rewind or recover on a loaded machine.
const patience = 5 * time.Minute

// Measure cuts the primary's power as often as runs says, and as often has another server take over. With an error, the result contains what was
// measured before it. A nil result means that the stack cannot run here, and the error says why.
func Measure(ctx context.Context, name string, runs int, log *slog.Logger) (*Result, error) {
	var s stack
	for _, known := range stacks {
		if known.name == name {
			s = known.make()
		}
	}
	if s == nil {
		return nil, fmt.Errorf("there is no stack %q", name)
	}
	why := postgres.Missing()
	if why == "" {
		why = s.missing()
	}
	if why != "" {
		return nil, fmt.Errorf("%s is not measured: %s", name, why)
	}
	m := &measurement{stack: s, log: log.With("stack", name), result: &Result{Stack: name, Settings: s.settings()}}
	err := m.run(ctx, runs)
	if err != nil && s.lab() != nil {
		s.lab().Describe(os.Stderr)
	}
	if s.lab() != nil {
		if err := s.lab().Close(); err != nil {
			log.Error("close the lab", "err", err)
		}
	}
	if err != nil {
		err = fmt.Errorf("%s: %w", name, err)
	}
	return m.result, err
}

type measurement struct {
	stack   stack
	clients *clients
	log     *slog.Logger
	result  *Result
}

func (m *measurement) run(ctx context.Context, runs int) error {
	began := time.Now()
	if err := m.stack.up(ctx, m.log); err != nil {
		return err
	}
	primary, err := m.settle(ctx)
	if err != nil {
		return err
	}
	if _, err := postgres.Ask(ctx, primary.Addr(0).String(), createTable); err != nil {
		return err
	}
	m.log.Info("the servers replicate", "after", time.Since(began).Round(time.Second).String())
	m.clients = startClients(ctx, m.stack.hosts())
	defer m.clients.end()
	for range runs {
		if err := m.switchover(ctx); err != nil {
			return fmt.Errorf("switchover: %w", err)
		}
		if err := m.cut(ctx); err != nil {
			return fmt.Errorf("power cut: %w", err)
		}
	}
	if primary, err = m.settle(ctx); err != nil {
		return err
	}
	m.clients.end()
	m.result.Commits, m.result.Lost, err = m.clients.compare(ctx, primary.Addr(0).String())
	return err
}

// settle waits until every server replicates, and returns the primary.
func (m *measurement) settle(ctx context.Context) (primary *lab.Node, err error) {
	return primary, holdfast.Poll(ctx, "all servers replicate", patience, func(ctx context.Context) (bool, error) {
		if primary = postgres.Primary(ctx, m.stack.lab().Nodes()[:nodeCount]); primary == nil {
			return false, fmt.Errorf("no server takes writes")
		}
		err := m.stack.whole(ctx, primary)
		if err != nil {
			// The servers and their agents need the processors, too.
			time.Sleep(200 * time.Millisecond)
		}
		return err == nil, err
	})
}

// steady is how long clients write before something happens. A random part is added, so that it can happen at any moment between two heartbeats.
const steady = 2 * time.Second

func (m *measurement) cut(ctx context.Context) error {
	primary, err := m.settle(ctx)
	if err != nil {
		return err
	}
	if err := m.clients.next(ctx, time.Now()); err != nil {
		return err
	}
	time.Sleep(steady + rand.N(time.Second))
	cut := time.Now()
	if err := primary.PowerOff(); err != nil {
		return err
	}
	// The old primary is dead, so another one has acknowledged what comes now.
	dead := time.Now()
	if err := m.clients.next(ctx, dead); err != nil {
		return err
	}
	took := m.clients.first(dead).at.Sub(cut)
	m.result.Cuts = append(m.result.Cuts, ms(took))
	m.log.Info("power cut", "of", primary.Name, "ms until the next commit", took.Milliseconds())
	time.Sleep(steady)
	return primary.PowerOn(ctx)
}

func (m *measurement) switchover(ctx context.Context) error {
	from, err := m.settle(ctx)
	if err != nil {
		return err
	}
	if err := m.clients.next(ctx, time.Now()); err != nil {
		return err
	}
	time.Sleep(steady)
	began := time.Now()
	if err := m.stack.switchover(ctx, from); err != nil {
		return err
	}
	// Some commands return before the old primary has stopped.
	err = holdfast.Poll(ctx, from.Name+" is no longer the primary", patience, func(ctx context.Context) (bool, error) {
		now := postgres.Primary(ctx, m.stack.lab().Nodes()[:nodeCount])
		return now != nil && now != from, nil
	})
	if err != nil {
		return err
	}
	if err := m.clients.next(ctx, time.Now()); err != nil {
		return err
	}
	took := m.clients.gap(began)
	m.result.Switchovers = append(m.result.Switchovers, ms(took))
	m.log.Info("switchover", "from", from.Name, "ms without a commit", took.Milliseconds())
	return nil
}

func ms(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
