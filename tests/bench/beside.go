package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/probe"
)

// besideHogs is the number of CPU hogs on the overloaded node's core.
const besideHogs = 64

// failoverBesideOverload measures a failover between two nodes while the third is idle, and while it is overloaded and
// runs a slow start. The third node is the DC in one series, and not in the other.
//
// The lab's nodes share a kernel. So the third node gets a core of its own, which the hogs share with it, and the
// throttle's modes are fixed, because every node sees the same load average.
func failoverBesideOverload(ctx context.Context, b *bench) error {
	s := b.stack
	if s.heartbeat() != "corosyncd" {
		return nil
	}
	if runtime.NumCPU() < 2 {
		return errors.New("cannot give the overloaded node a core of its own: this machine has only one")
	}
	// The pinning must not affect the next scenario.
	defer s.down()
	defer pinProcess(os.Getpid(), func(int) bool { return true })
	for _, asDC := range []bool{true, false} {
		if err := configure(ctx, s, group(s, "10s")+slowStart); err != nil {
			return err
		}
		dc, err := settled(ctx, s)
		if err != nil {
			return err
		}
		third, name := dc, "failover-beside-dc"
		if !asDC {
			others := slices.DeleteFunc(slices.Clone(s.nodes()), func(n string) bool { return n == dc })
			third, name = others[len(others)-1], "failover-beside-other" // the lowest id wins elections
		}
		if err := b.compareBeside(ctx, third, name); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// slowStart outlasts a failover. It is enabled before each one.
const slowStart = `<primitive id="slow" class="ocf" provider="lab" type="journal">
<instance_attributes id="slow-i"><nvpair id="slow-delay" name="start_delay" value="5000"/></instance_attributes>
<meta_attributes id="slow-m"><nvpair id="slow-role" name="target-role" value="Stopped"/></meta_attributes></primitive>`

func runHCS(ctx context.Context, s stack, node string, lines ...string) error {
	for _, line := range lines {
		if _, err := run(ctx, s, node, "", "sh", "-c", "hcs "+line); err != nil {
			return err
		}
	}
	return nil
}

// compareBeside alternates the two conditions, so that other work on the machine affects both alike.
func (b *bench) compareBeside(ctx context.Context, third, name string) error {
	s := b.stack
	err := runHCS(ctx, s, third, "throttle mode off", "constraint location g1 avoids "+third,
		"constraint location slow prefers "+third)
	if err != nil {
		return err
	}
	var idle, loaded []float64
	for range 2 * b.repeats {
		for _, series := range []*[]float64{&idle, &loaded} {
			t, err := failoverBeside(ctx, s, third, series == &loaded)
			if err != nil {
				return err
			}
			*series = append(*series, t.answers)
			kind := name + map[bool]string{false: "-idle", true: "-overloaded"}[series == &loaded]
			b.add(kind, "ms", t.answers)
			b.add(kind+":fence-asked", "ms", t.fenceAsked)
			b.add(kind+":fence-to-start", "ms", t.started-t.fenceAsked)
		}
	}
	b.add(name+":extra", "ms", summarize(loaded).Median-summarize(idle).Median)
	return runHCS(ctx, s, third, "throttle unset mode")
}

// failoverTimes are ms from a power cut until the fence is requested, the first resource runs, and the address answers.
type failoverTimes struct{ fenceAsked, started, answers float64 }

// failoverBeside cuts the power of the group's node, and brings that node back.
func failoverBeside(ctx context.Context, s stack, third string, overloaded bool) (t failoverTimes, err error) {
	if err := pinNodes(s, third); err != nil {
		return t, err
	}
	victim, l := whereIs(s, "d1"), &load{}
	if victim == "" {
		return t, errors.New("the group does not run")
	}
	if overloaded {
		err = runHCS(ctx, s, victim, "throttle mode high --node "+third, "resource enable slow")
		if err == nil {
			err = l.start("", 0, "--cpu", strconv.Itoa(besideHogs), "--taskset", "0")
		}
	}
	if err == nil {
		time.Sleep(time.Second + rand.N(time.Second)) // anywhere between two heartbeats
		t, err = measurePowerCut(ctx, s, victim)
		err = errors.Join(err, l.died())
	}
	l.stop()
	if err != nil {
		return t, err
	}
	if err := s.powerOn(ctx, victim); err != nil {
		return t, err
	}
	if _, err := settled(ctx, s); err != nil || !overloaded {
		return t, err
	}
	return t, runHCS(ctx, s, third, "throttle unset mode --node "+third, "resource disable slow --wait")
}

func measurePowerCut(ctx context.Context, s stack, victim string) (t failoverTimes, err error) {
	o, err := observe(ctx, s, victim)
	if err != nil {
		return t, err
	}
	defer o.stop()
	ctx, cancel := context.WithTimeout(ctx, recoverTimeout)
	defer cancel()
	if _, err := o.pinger.FirstAsked(ctx, time.Now()); err != nil {
		return t, fmt.Errorf("the address does not answer on %s: %w", victim, err)
	}
	cut := time.Now()
	if err := s.powerOff(victim); err != nil {
		return t, err
	}
	answer, err := o.pinger.FirstAsked(ctx, cut.Add(20*time.Millisecond))
	if err != nil {
		return t, fmt.Errorf("power cut of %s: %w", victim, err)
	}
	asked, _ := s.fenced(victim, cut)
	start, ok := o.seen.First(cut, func(e probe.Event) bool { return e.Up && e.What == "d1" })
	if asked.IsZero() || !ok {
		return t, fmt.Errorf("the address answers, but the fence of %s or the start of d1 was not seen", victim)
	}
	return failoverTimes{since(cut, asked), since(cut, start.At), since(cut, answer.At)}, nil
}

// pinNodes gives core 0 to one node, and the remaining cores to the others. Their children inherit that. This process
// stays off core 0 too, because it is the power switch and the client.
func pinNodes(s stack, alone string) error {
	for _, node := range s.nodes() {
		all, err := lab.ProcessesOf(s.pid(node))
		if err != nil {
			return err
		}
		for _, p := range all {
			if err := pinProcess(p.PID, func(core int) bool { return (core == 0) == (node == alone) }); err != nil {
				return fmt.Errorf("pin %s of %s: %w", p.Name, node, err)
			}
		}
	}
	return pinProcess(os.Getpid(), func(core int) bool { return core != 0 })
}

func pinProcess(pid int, allowed func(core int) bool) error {
	var cores unix.CPUSet
	for core := range runtime.NumCPU() {
		if allowed(core) {
			cores.Set(core)
		}
	}
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid)) // none if it has exited
	for _, thread := range threads {
		id, _ := strconv.Atoi(thread.Name())
		if err := unix.SchedSetaffinity(id, &cores); err != nil && !errors.Is(err, unix.ESRCH) {
			return err
		}
	}
	return nil
}
