package growth

import (
	"bytes"
	"os"
	"runtime"
	"testing"
	"time"

	hcscmd "github.com/holdfast-ha/holdfast/hcs"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/tools"
	"github.com/holdfast-ha/holdfast/tools/cli"
)

// Allocations do not depend on the load of the machine. They reveal work that is repeated for each resource, but not a
// nested scan that allocates nothing; `make bench BENCH=growth` finds those.
func TestAllocationsGrowLinearly(t *testing.T) {
	mixed := Shape{add: func(c *sections, i int) { Shapes[i/10%len(Shapes)].add(c, i) }}
	step := 10 * len(Shapes)
	countAllocations(t, mixed, 20) // fills the caches
	// The cost of each added step is compared, because the fixed cost of a command would hide a quadratic term.
	small, medium := countAllocations(t, mixed, step), countAllocations(t, mixed, 2*step)
	large := countAllocations(t, mixed, 3*step)
	const noise = 2000 // pools that the garbage collector empties
	for name := range large {
		second, third := medium[name]-small[name], large[name]-medium[name]
		t.Logf("%s: %d, %d", name, second, third)
		if third > second+second/10+noise {
			t.Errorf("%s: %d more resources added %d allocations, the next %d added %d",
				name, step, second, step, third)
		}
	}
}

func countAllocations(t *testing.T, shape Shape, resources int) map[string]int {
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("CIB_file", CIBFile)
	for _, name := range []string{"HOLDFAST_ETC_DIR", "HOLDFAST_VAR_DIR", "HOLDFAST_RUN_DIR", "OCF_ROOT"} {
		t.Setenv(name, dir)
	}
	counts := map[string]int{}
	measure := func(c Command) []byte {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		out := runCommand(t, c)
		runtime.ReadMemStats(&after)
		counts[c.Name] = int(after.Mallocs - before.Mallocs)
		return out
	}
	writeFile(t, EmptyCIBFile, []byte(shape.CIB(resources)))
	measure(Start)
	writeFile(t, ClusterFile, measure(Export))
	for _, c := range Commands {
		measure(c)
	}
	return counts
}

func runCommand(t *testing.T, c Command) []byte {
	var out, errs bytes.Buffer
	var status int
	if args := c.Args(); args[0] == "hcs" {
		status = hcscmd.Main(t.Context(), &session.Session{In: &bytes.Buffer{}, Out: &out, Err: &errs,
			Getenv: os.Getenv, Dirs: paths.FromEnv(), Now: time.Now}, args[1:])
	} else {
		env := cli.OSEnv()
		env.Name, env.Called, env.Args, env.Stdout, env.Stderr = args[0], "", args[1:], &out, &errs
		status = tools.Run(t.Context(), env)
	}
	if status != 0 {
		t.Fatalf("%s: exit status %d: %s", c.Line, status, &errs)
	}
	return out.Bytes()
}

func writeFile(t *testing.T, name string, data []byte) {
	if err := os.WriteFile(name, data, 0o600); err != nil {
		t.Fatal(err)
	}
}
