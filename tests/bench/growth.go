package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/tests/bench/internal/growth"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

const (
	fewResources, manyResources = 500, 5000
	// maxGrowth limits the CPU time with manyResources, as a multiple of the time with fewResources.
	maxGrowth = 12
)

var (
	growthCommands = slices.Concat([]growth.Command{growth.Start, growth.Export}, growth.Commands)
	growthShapes   = slices.Concat(growth.Shapes, []growth.Shape{growth.LongChain})
)

// measureGrowth reports the CPU time of each command on a small and a large CIB file, and their ratio. BENCH_SHAPES
// selects shapes by name. It returns the exit status.
func measureGrowth(ctx context.Context, repeats int, log *slog.Logger) int {
	if err := compareSizes(ctx, repeats, log); err != nil {
		log.Error("measurement failed", "what", "growth", "err", err)
		return 1
	}
	return 0
}

func compareSizes(ctx context.Context, repeats int, log *slog.Logger) error {
	shapes, err := selectShapes(os.Getenv("BENCH_SHAPES"))
	if err != nil {
		return err
	}
	const programs = "bin/lab/programs"
	if err := room.Build(programs, "./cmd/hcs", "./cmd/holdfast-tools"); err != nil {
		return err
	}
	root, err := room.Root()
	if err != nil {
		return err
	}
	bin, results := filepath.Join(root, programs), newSamples()
	for _, shape := range shapes {
		log.Info("measure", "what", "growth", "shape", shape.Name, "load", busy())
		few, many, err := timeShape(ctx, bin, shape, repeats)
		if err != nil {
			return fmt.Errorf("%s: %w", shape.Name, err)
		}
		for _, c := range growthCommands {
			name := "growth-" + shape.Name + "-" + c.Name
			results.add(name, "x", many[c.Name]/few[c.Name])
			results.add(fmt.Sprintf("%s:%d", name, fewResources), "ms", few[c.Name])
			results.add(fmt.Sprintf("%s:%d", name, manyResources), "ms", many[c.Name])
			promises[name] = promise{most: maxGrowth}
		}
	}
	return report(os.Stdout, results, newSamples(), "")
}

// timeShape returns the least CPU time of each command in several runs, because other work on the machine only adds to
// it. The large CIB is not run again once all ratios are within the limit: more runs could only lower them.
func timeShape(
	ctx context.Context, bin string, shape growth.Shape, repeats int,
) (few, many map[string]float64, err error) {
	few, many = map[string]float64{}, map[string]float64{}
	measure := func(count int, least map[string]float64) error {
		times, err := timeCommands(ctx, bin, shape.CIB(count))
		for name, t := range times {
			least[name] = min(t, cmp.Or(least[name], t))
		}
		return err
	}
	for range repeats {
		if err := measure(fewResources, few); err != nil {
			return nil, nil, err
		}
	}
	exceeds := func(c growth.Command) bool { return many[c.Name] > maxGrowth*few[c.Name] }
	for run := 0; run == 0 || run < repeats && slices.ContainsFunc(growthCommands, exceeds); run++ {
		if err := measure(manyResources, many); err != nil {
			return nil, nil, err
		}
	}
	return few, many, nil
}

func selectShapes(names string) ([]growth.Shape, error) {
	if names == "" {
		return growthShapes, nil
	}
	var shapes []growth.Shape
	for name := range strings.SplitSeq(names, ",") {
		i := slices.IndexFunc(growthShapes, func(s growth.Shape) bool { return s.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("invalid shape %q in BENCH_SHAPES", name)
		}
		shapes = append(shapes, growthShapes[i])
	}
	return shapes, nil
}

// timeCommands runs all commands on a CIB and returns their CPU time in ms, by name.
func timeCommands(ctx context.Context, bin, cib string) (map[string]float64, error) {
	dir, err := os.MkdirTemp("", "holdfast-bench-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if err := os.WriteFile(filepath.Join(dir, growth.EmptyCIBFile), []byte(cib), 0o600); err != nil {
		return nil, err
	}
	times := map[string]float64{}
	for _, c := range growthCommands {
		program := "holdfast-tools"
		if c.Args()[0] == "hcs" {
			program = "hcs"
		}
		var stderr bytes.Buffer
		cmd := exec.CommandContext(ctx, filepath.Join(bin, program))
		cmd.Args, cmd.Dir, cmd.Stderr = c.Args(), dir, &stderr
		// With a second processor, the garbage collector would use up whatever time that has left.
		cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "CIB_file="+growth.CIBFile,
			"HOLDFAST_ETC_DIR="+dir, "HOLDFAST_VAR_DIR="+dir, "HOLDFAST_RUN_DIR="+dir)
		out, err := cmd.Output()
		if err != nil {
			return nil, fmt.Errorf("%s: %w: %s", c.Line, err, &stderr)
		}
		times[c.Name] = 1000 * (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
		if c == growth.Export {
			if err := os.WriteFile(filepath.Join(dir, growth.ClusterFile), out, 0o600); err != nil {
				return nil, err
			}
		}
	}
	return times, nil
}
