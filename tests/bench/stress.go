package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// stressNodes is the size of the clusters under load.
const stressNodes = 3

// stressPlan is what `make stress` does, from the environment.
type stressPlan struct {
	span     time.Duration // of each load without a fault
	failures int           // power cuts of Holdfast's nodes during each load after that
	nice     int           // of the load
	token    int           // ms; 0 is usualToken
	loads    []string
	classes  []string // scheduling classes of the heartbeat daemons
}

func readStressPlan(getenv func(string) string) (stressPlan, error) {
	p := stressPlan{
		loads:   strings.Split(or(getenv("STRESS_LOADS"), strings.Join(loadNames(), ",")), ","),
		classes: strings.Split(or(getenv("STRESS_CLASSES"), "realtime,normal"), ","),
	}
	for _, v := range []struct {
		name, fallback string
		into           *int
	}{{"STRESS_FAILURES", "10", &p.failures}, {"STRESS_NICE", "0", &p.nice},
		{"STRESS_TOKEN", strconv.Itoa(usualToken), &p.token}} {
		n, err := strconv.Atoi(or(getenv(v.name), v.fallback))
		if err != nil || n < 0 {
			return p, fmt.Errorf("%s has to be a number from 0", v.name)
		}
		*v.into = n
	}
	seconds, err := strconv.ParseFloat(or(getenv("STRESS_SECONDS"), "180"), 64)
	if err != nil || seconds <= 0 {
		return p, fmt.Errorf("STRESS_SECONDS has to be a number above 0")
	}
	p.span = time.Duration(seconds * float64(time.Second))
	for _, l := range p.loads {
		if !slices.Contains(loadNames(), l) {
			return p, fmt.Errorf("STRESS_LOADS: there is no load %q; there are %s", l, strings.Join(loadNames(), ", "))
		}
	}
	for _, c := range p.classes {
		if c != "realtime" && c != "normal" {
			return p, fmt.Errorf("STRESS_CLASSES: there is no class %q; there are realtime and normal", c)
		}
	}
	return p, nil
}

// stressAll measures every load, with a cluster of each stack beside the others under it: members lost although
// nothing failed, then how long true failures of Holdfast's nodes take to be noticed. It is for machines that have
// nothing else to do. told gets the figures of each load when they are there. A load that could not be measured, as
// on a machine too starved to boot a node, costs no other its turn.
func stressAll(ctx context.Context, stacks []stack, p stressPlan, told func(map[string]*samples) error, log *slog.Logger) error {
	token := cmp.Or(p.token, usualToken)
	var failed []error
	for _, class := range p.classes {
		up := false
		for _, load := range p.loads {
			err := ctx.Err()
			if err == nil && !up {
				err = upAll(ctx, stacks, shape{nodes: stressNodes, token: token, bare: true, slow: class == "normal"})
			}
			if err == nil {
				log.Info("stress", "class", class, "load", load, "before", busy())
				r := &stressRun{plan: p, name: fmt.Sprintf("stress-%s-%s", class, load), results: map[string]*samples{"holdfast": newSamples(), "pacemaker": newSamples()}}
				err = errors.Join(r.run(ctx, stacks, load), told(r.results))
			}
			if up = err == nil; !up {
				failed = append(failed, fmt.Errorf("%s, %s: %w", class, load, errors.Join(err, downAll(stacks))))
			}
		}
		failed = append(failed, downAll(stacks))
	}
	return errors.Join(failed...)
}

func upAll(ctx context.Context, stacks []stack, want shape) error {
	for _, s := range stacks {
		if err := s.up(ctx, want); err != nil {
			return fmt.Errorf("%s: %w", s.name(), err)
		}
	}
	return nil
}

func downAll(stacks []stack) error {
	var failed []error
	for _, s := range stacks {
		failed = append(failed, s.down())
	}
	return errors.Join(failed...)
}

// stressRun is one load.
type stressRun struct {
	plan    stressPlan
	name    string
	results map[string]*samples // by stack
}

func (r *stressRun) add(s stack, what, unit string, value float64) {
	r.results[s.name()].add(r.name+":"+what, unit, value)
}

func (r *stressRun) run(ctx context.Context, stacks []stack, load string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watches := map[string]map[string]viewing{}
	for _, s := range stacks {
		if err := together(ctx, s); err != nil {
			return err
		}
		var err error
		if watches[s.name()], err = watchAll(ctx, s, ""); err != nil {
			return err
		}
	}
	l, err := startLoad(load, r.plan.nice, stacks...)
	if err != nil {
		return err
	}
	defer l.stop()
	began := time.Now()
	select {
	case <-time.After(r.plan.span):
	case <-ctx.Done():
		return ctx.Err()
	}
	ended := time.Now()
	if err := l.died(); err != nil {
		return err
	}
	for _, s := range stacks {
		for n, w := range watches[s.name()] {
			views, err := w()
			if err != nil {
				return err
			}
			lost, changes := losses(views, began, ended)
			r.add(s, "lost-members", "members", float64(lost))
			r.add(s, "new-views", "views", float64(changes))
			for what, value := range s.complaints(ctx, n, began) {
				r.add(s, what, "", value)
			}
		}
	}
	for _, s := range stacks {
		for range r.plan.failures {
			if s.name() != "holdfast" {
				break // how long Corosync takes, `make bench` shows
			}
			if err := r.failOnce(ctx, s, watches[s.name()]); err != nil {
				return err
			}
		}
	}
	return l.died()
}

// failOnce cuts the power of a node under load. The times are those of the daemons: the bench is starved too.
func (r *stressRun) failOnce(ctx context.Context, s stack, watches map[string]viewing) error {
	if err := together(ctx, s); err != nil {
		return err
	}
	time.Sleep(2*time.Second + rand.N(time.Second))
	victim := s.nodes()[rand.N(len(s.nodes()))]
	began := time.Now()
	if err := s.powerOff(victim); err != nil {
		return err
	}
	dead := time.Now()
	for n, w := range watches {
		if n == victim {
			continue
		}
		v, err := awaitLoss(ctx, s, n, w, victim, began)
		if err != nil {
			return err
		}
		r.add(s, "detection", "ms", since(began, v.adopted))
	}
	r.add(s, "power-off-took", "ms", since(began, dead))
	return s.powerOn(ctx, victim)
}

// together waits until every node has every member; a node that stays out is switched off and on.
func together(ctx context.Context, s stack) error {
	const patience = 30 * time.Second
	for range 4 {
		watching, stop := context.WithCancel(ctx)
		watches, err := watchAll(watching, s, "")
		if err != nil {
			stop()
			return err
		}
		var apart string
		err = poll(ctx, s.name()+": all nodes are members", patience, 50*time.Millisecond, func() (bool, error) {
			for _, n := range s.nodes() {
				views, err := watches[n]()
				if err != nil {
					return false, err
				}
				if len(views) == 0 || len(views[len(views)-1].members) < len(s.nodes()) {
					apart = n
					return false, nil
				}
			}
			return true, nil
		})
		stop()
		if err == nil || ctx.Err() != nil {
			return err
		}
		if err := s.powerOff(apart); err != nil {
			return err
		}
		if err := s.powerOn(ctx, apart); err != nil {
			return err
		}
	}
	return fmt.Errorf("%s: the nodes do not come together", s.name())
}

// stressMain is `make stress`.
func stressMain(ctx context.Context, stacks []stack, log *slog.Logger) error {
	p, err := readStressPlan(os.Getenv)
	if err != nil {
		return err
	}
	return stressAll(ctx, stacks, p, func(of map[string]*samples) error {
		return report(os.Stdout, of["holdfast"], of["pacemaker"], "corosync")
	}, log)
}
