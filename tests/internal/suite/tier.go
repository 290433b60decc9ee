package main

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// stage is one run of "go test".
type stage struct {
	args []string
	// required are the tests that the arguments select by name.
	required []testID
}

// simulations are the packages below tests/ that need no lab, so that they belong to the unit tests.
var simulations = []string{
	"tests/access", "tests/arch", "tests/cluster", "tests/internal/suite", "tests/lab/journal", "tests/simnet",
}

// slowest are the packages whose unit tests take longest. They start first, so that the run does not end with them.
var slowest = []string{"crmd", "hcs", "fenced"}

// smokeTests are the tests with real clusters that "make test" adds to the unit tests.
var smokeTests = []testID{
	{"tests/failover", "TestPowerCut_ServiceMovesWithAFenceInBetween"},
	{"tests/failover", "TestCutTwoNodes_ExactlyOneSurvives"},
	{"tests/failover", "TestCutTwoNodes_FencedByRedfish"},
	{"tests/databases", "TestTwoServers_NoAcknowledgedWriteIsLost"},
	{"tests/readme", "TestREADME_EveryStepWorks"},
}

// releaseArgs let the two lower tiers share the build cache with "make build". "make lint" runs go vet.
var releaseArgs = []string{"-trimpath", "-vet=off"}

// planTier returns the stages of a tier.
func planTier(name string) ([]stage, error) {
	switch name {
	case "check":
		unit, err := planUnitTests()
		return []stage{unit}, err
	case "test":
		unit, err := planUnitTests()
		return []stage{unit, planNamedTests(smokeTests)}, err
	case "test-all":
		return []stage{{args: []string{"-race", "-timeout", "20m", "./..."}}}, nil
	}
	return nil, fmt.Errorf("invalid tier %q: use check, test or test-all, or add arguments for go test", name)
}

func planUnitTests() (stage, error) {
	list := exec.Command("go", "list", "-f", "{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}", "./...")
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		return stage{}, fmt.Errorf("cannot list the packages: %w", err)
	}
	packages := slices.Concat(slowest, simulations)
	for _, path := range strings.Fields(string(out)) {
		pkg := strings.TrimPrefix(path, module)
		if !strings.HasPrefix(pkg, "tests/") && !slices.Contains(packages, pkg) {
			packages = append(packages, pkg)
		}
	}
	// Many tests wait for real timeouts, so more packages than cores run at once.
	args := append(slices.Clone(releaseArgs), "-short", "-p", strconv.Itoa(runtime.GOMAXPROCS(0)+4))
	for _, pkg := range packages {
		args = append(args, "./"+pkg)
	}
	return stage{args: args}, nil
}

func planNamedTests(tests []testID) stage {
	var names, packages []string
	for _, id := range tests {
		names = append(names, regexp.QuoteMeta(id.name))
		packages = append(packages, "./"+id.pkg)
	}
	slices.Sort(packages)
	pattern := "^(" + strings.Join(names, "|") + ")$"
	args := slices.Concat(releaseArgs, []string{"-run", pattern}, slices.Compact(packages))
	return stage{args: args, required: tests}
}
