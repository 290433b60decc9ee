package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/tests/bench/internal/growth"
)

// dailyCommands run in this order on a live cluster, and leave its configuration as it was. %s is a node.
var dailyCommands = []growth.Command{
	{Name: "status", Line: "hcs status"},
	{Name: "crm_mon", Line: "crm_mon -1"},
	{Name: "explain", Line: "hcs explain d1"},
	{Name: "export", Line: "hcs config export"},
	{Name: "create", Line: "hcs resource create extra ocf:bench:file"},
	{Name: "constraint", Line: "hcs constraint order d1 then extra"},
	{Name: "meta", Line: "hcs resource meta extra priority=1"},
	{Name: "disable", Line: "hcs resource disable extra"},
	{Name: "enable", Line: "hcs resource enable extra"},
	{Name: "ban", Line: "hcs resource ban extra %s"},
	{Name: "clear", Line: "hcs resource clear extra"},
	{Name: "move", Line: "hcs resource move extra"},
	{Name: "cleanup", Line: "hcs resource cleanup extra"},
	{Name: "delete", Line: "hcs resource delete extra --yes"},
}

// fileAgent is a resource agent that starts no program for a start or a monitor, so that the cluster's own cost shows.
const fileAgent = `#!/bin/sh
state=` + stateDir + `/$OCF_RESOURCE_INSTANCE
case $1 in
start) [ -d ` + stateDir + ` ] || mkdir -p ` + stateDir + `; : >"$state" ;;
stop) rm -f "$state" ;;
monitor) [ -e "$state" ] || exit 7 ;;
validate-all) ;;
meta-data) echo '<resource-agent name="file"><version>1.1</version><parameters/><actions>
<action name="start" timeout="60s"/><action name="stop" timeout="60s"/>
<action name="monitor" timeout="60s" interval="1h"/></actions></resource-agent>' ;;
*) exit 3 ;;
esac
`

// scaleTimeout bounds each wait for a large cluster.
const scaleTimeout = 20 * time.Minute

func countResources() (int, error) {
	count, err := strconv.Atoi(or(os.Getenv("BENCH_RESOURCES"), "1000"))
	if err != nil || count < 3 {
		return 0, fmt.Errorf("invalid BENCH_RESOURCES %q: use a number above 2", os.Getenv("BENCH_RESOURCES"))
	}
	return count, nil
}

// daily measures the daily commands and a failover among BENCH_RESOURCES running resources.
func daily(ctx context.Context, b *bench) error {
	count, err := countResources()
	if err != nil {
		return err
	}
	return measureLiveCluster(ctx, b, count)
}

// compareLiveSizes runs daily with few and with many resources, and limits how much the CPU time may grow.
func compareLiveSizes(ctx context.Context, repeats int, log *slog.Logger) error {
	results := newSamples()
	for _, count := range []int{fewResources, manyResources} {
		todo := scenario{name: "scale", nodes: 3, run: func(ctx context.Context, b *bench) error {
			return measureLiveCluster(ctx, b, count)
		}}
		if err := measure(ctx, &holdfast{log: log}, []scenario{todo}, repeats, results, log); err != nil {
			return errors.Join(err, report(os.Stdout, results, newSamples(), ""))
		}
	}
	for _, c := range append(dailyCommands, growth.Command{Name: "failover"}) {
		for _, figure := range []string{"", ":cpu"} {
			median := func(count int) float64 { return summarize(results.of[dailyName(c.Name, count)+figure]).Median }
			results.add("scale-"+c.Name+figure, "x", median(manyResources)/median(fewResources))
		}
		promises["scale-"+c.Name+":cpu"] = promise{most: maxGrowth}
	}
	return report(os.Stdout, results, newSamples(), "")
}

func dailyName(what string, count int) string { return fmt.Sprintf("daily-%s-%d", what, count) }

// measureLiveCluster adds these figures for each command: its wall time, its own CPU time (:client), and that plus the
// CPU time of all crmds until the cluster is idle again (:cpu). Commands and the power cut are not on the DC.
func measureLiveCluster(ctx context.Context, b *bench, count int) error {
	h, ok := b.stack.(*holdfast)
	if !ok {
		return nil
	}
	if err := startResources(ctx, h, count); err != nil {
		return err
	}
	m, err := newCPUMeter(ctx, h, h.nodes())
	if err != nil {
		return err
	}
	b.add(dailyName("idle", count), "% of a core", 100*m.idleRate)
	dc, err := settled(ctx, h)
	if err != nil {
		return err
	}
	other := pick(h.nodes(), dc)
	for range b.repeats {
		for _, c := range dailyCommands {
			line := strings.ReplaceAll(c.Line, "%s", dc)
			if err := b.measureCommand(ctx, m, other, dailyName(c.Name, count), line); err != nil {
				return err
			}
		}
	}
	return b.measureLargeFailover(ctx, h, other, count)
}

func startResources(ctx context.Context, h *holdfast, count int) error {
	const install = "mkdir -p ${0%/*} && cat >$0 && chmod +x $0"
	for _, n := range h.nodes() {
		if _, err := run(ctx, h, n, fileAgent, "sh", "-c", install, "/usr/lib/ocf/resource.d/bench/file"); err != nil {
			return err
		}
	}
	// The three nodes share this machine's load, so each would throttle for the work of all.
	if err := configure(ctx, h, "", "load-threshold", "0"); err != nil {
		return err
	}
	var resources strings.Builder
	for i := range count {
		id := fmt.Sprintf("d%d", i)
		fmt.Fprintf(&resources, `<primitive id="%s" class="ocf" provider="bench" type="file">`+
			`<operations>%s</operations></primitive>`, id, monitor(id, "1h"))
	}
	input := "<resources>" + resources.String() + "</resources>"
	if _, err := run(ctx, h, h.nodes()[0], input, "cibadmin", "--create", "-o", "resources", "--xml-pipe"); err != nil {
		return err
	}
	return awaitDummies(ctx, h, count)
}

func (b *bench) measureCommand(ctx context.Context, m *cpuMeter, node, name, line string) error {
	script := `TIMEFORMAT="%3R %3U %3S"; time { out=$(` + line + ` 2>&1 >/dev/null) || { echo "$out"; exit 1; }; }`
	var wall, user, system float64
	daemons, err := m.measure(ctx, func() error {
		out, err := run(ctx, m.h, node, "", "bash", "-c", script)
		if err != nil {
			return err
		}
		if _, err := fmt.Sscan(out, &wall, &user, &system); err != nil {
			return fmt.Errorf("cannot read the time of %s: %w in %q", line, err, out)
		}
		return nil
	})
	if err != nil {
		return err
	}
	b.add(name, "ms", 1000*wall)
	b.add(name+":client", "ms", 1000*(user+system))
	b.add(name+":cpu", "ms", 1000*(user+system)+daemons)
	return nil
}

// measureLargeFailover cuts the power of a node. Its CPU time is that of the survivors' crmds.
func (b *bench) measureLargeFailover(ctx context.Context, h *holdfast, victim string, count int) error {
	survivors := slices.DeleteFunc(slices.Clone(h.nodes()), func(n string) bool { return n == victim })
	m, err := newCPUMeter(ctx, h, survivors)
	if err != nil {
		return err
	}
	var wall float64
	daemons, err := m.measure(ctx, func() error {
		began := time.Now()
		defer func() { wall = since(began, time.Now()) }()
		return cutPower(ctx, h, victim, count)
	})
	if err != nil {
		return err
	}
	b.add(dailyName("failover", count), "ms", wall)
	b.add(dailyName("failover", count)+":cpu", "ms", daemons)
	return h.down() // quicker than to probe and stop everything
}

// cutPower switches a node off, and waits until count resources run on the others.
func cutPower(ctx context.Context, s stack, victim string, count int) error {
	if err := s.powerOff(victim); err != nil {
		return err
	}
	err := poll(ctx, victim+" is off", moveTimeout, time.Millisecond, func() (bool, error) {
		return countDummies(s, victim) == 0, nil
	})
	if err != nil {
		return err
	}
	return awaitDummies(ctx, s, count)
}

func awaitDummies(ctx context.Context, s stack, count int) error {
	return poll(ctx, "every resource runs", scaleTimeout, 100*time.Millisecond, func() (bool, error) {
		running := 0
		for _, n := range s.nodes() {
			running += countDummies(s, n)
		}
		return running >= count, nil
	})
}

// countDummies returns how many Dummy resources run on a node, 0 if it is off.
func countDummies(s stack, node string) int {
	if s.pid(node) == 0 {
		return 0
	}
	files, _ := filepath.Glob(stateFile(s, node, "d[0-9]*")) // the pattern is valid
	return len(files)
}
