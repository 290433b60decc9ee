package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	cluster "github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
)

const (
	// referenceSize is the cluster with which the larger ones are compared.
	referenceSize = 3
	// A file of fillerSize on a state disk of stateDiskSize raises the alarm of alarmSection.
	stateDiskSize = 200 << 20
	fillerSize    = 12 << 20
	alarmSection  = "[detector.\"disk.nearly-full\"]\nused = 5\nearly = 100\n"
	fillerPath    = "/var/lib/holdfast/filler"
	// largeIdleTime is how long the CPU time of a large idle cluster is counted.
	largeIdleTime = 10 * time.Second
)

// compareNodeCounts measures clusters of the sizes in BENCH_NODES (32 and 64), as ratios to three nodes.
func compareNodeCounts(ctx context.Context, repeats int, log *slog.Logger) error {
	var sizes []int
	for _, word := range strings.Split(or(os.Getenv("BENCH_NODES"), "32,64"), ",") {
		size, err := strconv.Atoi(word)
		if err != nil || size < referenceSize {
			return fmt.Errorf("invalid size %q in BENCH_NODES: use numbers from %d, separated by commas",
				word, referenceSize)
		}
		sizes = append(sizes, size)
	}
	reference, err := measureSize(ctx, referenceSize, repeats, log)
	if err != nil {
		return err
	}
	var failed []error
	for _, size := range sizes {
		ours, err := measureSize(ctx, size, repeats, log)
		prefix := fmt.Sprintf("nodes-%d:", size)
		failed = append(failed, err, report(os.Stdout, ours.addPrefix(prefix), reference.addPrefix(prefix), "3 nodes"))
	}
	return errors.Join(failed...)
}

// addPrefix returns a copy in which every measurement's name has a prefix.
func (s *samples) addPrefix(prefix string) *samples {
	out := newSamples()
	for _, name := range s.order {
		for _, value := range s.of[name] {
			out.add(prefix+name, s.units[name], value)
		}
	}
	return out
}

// largeCluster has a clone on every node, and one service that fails over.
type largeCluster struct {
	*holdfast
	results *samples
	cuts    int
}

// measureSize also returns what it has measured before an error.
func measureSize(ctx context.Context, size, repeats int, log *slog.Logger) (*samples, error) {
	results := newSamples()
	machines, err := cluster.New(cluster.Options{Sections: alarmSection,
		Options: lab.Options{Nodes: size, StateSize: stateDiskSize}})
	if err != nil {
		return results, err
	}
	defer machines.Close()
	machines.Power.Behave("", power.Behaviour{KeepOff: true})
	c := largeCluster{holdfast: &holdfast{log: log, cluster: machines}, results: results}
	steps := []func(context.Context) error{c.boot, c.measureIdle}
	for range repeats {
		steps = append(steps,
			func(ctx context.Context) error { return c.measureCut(ctx, "failover", false) },
			func(ctx context.Context) error { return c.measureCut(ctx, "failover-dc", true) })
	}
	for _, step := range append(steps, c.measureCutAmidAlarms) {
		if err = step(ctx); err != nil {
			break
		}
	}
	fences := 0
	for _, e := range machines.Power.Events() {
		if e.Verb == "off" || e.Verb == "reboot" {
			fences++
		}
	}
	results.add("other-fences", "nodes", float64(max(0, fences-c.cuts)))
	return results, err
}

func (c *largeCluster) record(name, unit string, value float64) {
	c.log.Info("measured", "nodes", len(c.nodes()), "what", name, "value", round(value), "unit", unit)
	c.results.add(name, unit, value)
}

func (c *largeCluster) boot(ctx context.Context) error {
	began := time.Now()
	if err := c.cluster.PowerOnAll(ctx); err != nil {
		return err
	}
	if _, err := settled(ctx, c); err != nil {
		return err
	}
	c.record("form", "ms", since(began, time.Now()))
	if err := configure(ctx, c, `<clone id="all">`+dummy("each", "")+`</clone>`+dummy("app", "")); err != nil {
		return err
	}
	c.record("form-and-settle", "ms", since(began, time.Now()))
	return nil
}

// measureIdle records the CPU time and the connections of the last node that is not the DC.
func (c *largeCluster) measureIdle(ctx context.Context) error {
	dc, err := settled(ctx, c)
	if err != nil {
		return err
	}
	time.Sleep(largeIdleTime / 2)
	others := slices.DeleteFunc(c.nodes(), func(n string) bool { return n == dc })
	pid := c.pid(others[len(others)-1])
	before, err := lab.UsageByName(pid)
	if err != nil {
		return err
	}
	time.Sleep(largeIdleTime)
	after, err := lab.UsageByName(pid)
	if err != nil {
		return err
	}
	for _, daemon := range []string{c.heartbeat(), c.manager(), c.fencer()} {
		used := after[daemon].Own - before[daemon].Own
		c.record("idle-"+daemon, "% of a core", 100*used.Seconds()/largeIdleTime.Seconds())
	}
	return c.recordConnections("connections", pid)
}

// recordConnections counts the established TCP connections in the network namespace of a process.
func (c *largeCluster) recordConnections(name string, pid int) error {
	const established = "01"
	count := 0
	for _, table := range []string{"tcp", "tcp6"} {
		raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/net/%s", pid, table))
		if err != nil {
			return err
		}
		for line := range strings.Lines(string(raw)) {
			if fields := strings.Fields(line); len(fields) > 3 && fields[3] == established {
				count++
			}
		}
	}
	c.record(name, "connections", float64(count))
	return nil
}

// moveService puts the service on the DC or on another node, and returns that node.
func (c *largeCluster) moveService(ctx context.Context, toDC bool) (string, error) {
	node, err := settled(ctx, c)
	if err != nil {
		return "", err
	}
	if !toDC {
		node = pick(c.nodes(), node)
	}
	if whereIs(c, "app") != node {
		_, err = run(ctx, c, node, "", "sh", "-c", "hcs resource move app "+node+" --wait && hcs resource clear app")
	}
	if err == nil {
		_, err = settled(ctx, c)
	}
	return node, err
}

func (c *largeCluster) measureCut(ctx context.Context, name string, ofDC bool) error {
	node, err := c.moveService(ctx, ofDC)
	if err != nil {
		return err
	}
	if err := c.cutPower(ctx, name, node); err != nil {
		return err
	}
	return c.powerOn(ctx, node)
}

// cutPower records the time from a node's power cut until its service runs elsewhere.
func (c *largeCluster) cutPower(ctx context.Context, name, node string) error {
	c.cuts++
	began := time.Now()
	if err := c.powerOff(node); err != nil {
		return err
	}
	err := poll(ctx, "the service runs again", recoverTimeout, 5*time.Millisecond, func() (bool, error) {
		return whereIs(c, "app") != "", nil
	})
	if err != nil {
		return err
	}
	ended := time.Now()
	asked, done := c.fenced(node, began)
	if done.IsZero() {
		return fmt.Errorf("the service was started before %s was fenced", node)
	}
	c.record(name, "ms", since(began, ended))
	c.record(name+":until-fence", "ms", since(began, asked))
	return nil
}

// measureCutAmidAlarms cuts the power at the moment at which every node raises an alarm.
func (c *largeCluster) measureCutAmidAlarms(ctx context.Context) error {
	node, err := c.moveService(ctx, false)
	if err != nil {
		return err
	}
	for _, n := range c.nodes() {
		path := fmt.Sprintf("/proc/%d/root%s", c.pid(n), fillerPath)
		if err := os.WriteFile(path, make([]byte, fillerSize), 0o600); err != nil {
			return err
		}
	}
	first := c.cluster.Nodes()[0]
	err = poll(ctx, "the alarm is raised", time.Minute, 50*time.Millisecond, func() (bool, error) {
		return strings.Contains(first.Console(), "alarm disk.nearly-full (critical)"), nil
	})
	if err != nil {
		return err
	}
	if err := c.cutPower(ctx, "failover-amid-alarms", node); err != nil {
		return err
	}
	time.Sleep(largeIdleTime / 2)
	status, err := getStatus(ctx, c, pick(c.nodes(), node))
	if err != nil {
		return err
	}
	others := slices.DeleteFunc(c.nodes(), func(n string) bool { return n == status.DC || n == node })
	return c.recordConnections("connections-amid-alarms", c.pid(others[len(others)-1]))
}
