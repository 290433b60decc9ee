// Command suite runs a tier of the tests, or any other "go test" command line, and ends with one line that counts the
// passed, failed and skipped tests.
//
//	suite [-strict] [-v] check|test|test-all
//	suite [-strict] [-v] NAME GO-TEST-ARGUMENT...
//
// It fails if a test fails, if no test passes, or if a test that a tier names did not run. With -strict it also fails
// for a skip that tests/skips.toml does not list. Run it from the root of the repository.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
)

func main() {
	strict := flag.Bool("strict", false, "fail for a skipped test that "+allowlistFile+" does not list")
	verbose := flag.Bool("v", false, "print the output of tests that pass")
	flag.Parse()
	if flag.NArg() == 0 {
		fmt.Fprintln(os.Stderr, "usage: suite [-strict] [-v] NAME [GO-TEST-ARGUMENT...]")
		os.Exit(64)
	}
	passed, err := runSuite(flag.Arg(0), flag.Args()[1:], *strict, *verbose)
	if err != nil {
		fmt.Fprintln(os.Stderr, "suite:", err)
	}
	if !passed {
		os.Exit(1)
	}
}

// runSuite runs the tier of that name, or "go test" with args if there are any, and reports whether it passed.
func runSuite(name string, args []string, strict, verbose bool) (bool, error) {
	allowed, err := readAllowlist(allowlistFile)
	if err != nil {
		return false, err
	}
	stages := []stage{{args: args}}
	if len(args) == 0 {
		if stages, err = planTier(name); err != nil {
			return false, err
		}
	}
	r := newReport(os.Stdout, verbose)
	for _, s := range stages {
		if err := runStage(s, r); err != nil {
			return false, err
		}
	}
	if strict {
		r.rejectSkips(allowed)
	}
	return r.summarize(name), nil
}

// runStage runs one "go test" and adds its results to the report. Cached results are never used: the tests run
// programs and read packages of the distribution that Go's cache does not track.
func runStage(s stage, r *report) error {
	cmd := exec.Command("go", append([]string{"test", "-json", "-count=1"}, s.args...)...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if slices.Contains(s.args, "-race") { // only the race detector needs a C compiler
		cmd.Env = append(cmd.Env, "CGO_ENABLED=1")
	}
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("cannot start go test: %w", err)
	}
	failedBefore := len(r.failures)
	readErr := r.read(events)
	_, _ = io.Copy(io.Discard, events) // after a read error, go test must not block on the pipe
	err = errors.Join(readErr, cmd.Wait())
	if err != nil && len(r.failures) == failedBefore {
		r.failures = append(r.failures, "go test: "+err.Error())
	}
	r.requireRun(s.required)
	return nil
}
