// Package testcorpus locates test inputs that are not part of this repository: the regression cases of Pacemaker's
// scheduler, and CIBs recorded from running Pacemaker clusters.
//
// A test that asks for absent inputs is skipped, so that it cannot pass on zero files. A directory that is named in the
// environment and lacks the inputs fails the test instead.
package testcorpus

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testtier"
)

// Corpus is a directory of inputs.
type Corpus struct {
	// env is the environment variable that overrides the default location.
	env string
	// name is the default location, below defaultDir.
	name string
	// pattern matches the inputs, relative to the directory.
	pattern string
}

var (
	// Scheduler is cts/scheduler of Pacemaker 2.1.5.
	Scheduler = Corpus{env: "HOLDFAST_CASES_2", name: "scheduler", pattern: "xml/*.xml"}
	// Scheduler3 is cts/scheduler of Pacemaker 3.0.2.
	Scheduler3 = Corpus{env: "HOLDFAST_CASES_3", name: "scheduler-3.0", pattern: "xml/*.xml"}
	// LiveCIBs are CIBs that were saved from a running cluster.
	LiveCIBs = Corpus{env: "HOLDFAST_LIVE_CIBS", name: "live-cibs", pattern: "*.xml"}
	// RemoteCIBs are CIBs that were saved from a running cluster with remote nodes.
	RemoteCIBs = Corpus{env: "HOLDFAST_REMOTE_CIBS", name: "remote-cibs", pattern: "*.xml"}
)

// defaultDir is relative to the root of the repository.
const defaultDir = "../shared/peers"

// Dir returns the directory of the corpus. It may not exist.
func (c Corpus) Dir() string {
	if dir := os.Getenv(c.env); dir != "" {
		return dir
	}
	return filepath.Join(findRoot(), defaultDir, c.name)
}

// List returns the paths of the inputs, or nothing if the corpus is absent.
func (c Corpus) List() []string {
	files, _ := filepath.Glob(filepath.Join(c.Dir(), c.pattern)) // a malformed pattern matches nothing
	return files
}

// Require returns the paths of the inputs, at least one. Tests of a corpus are part of "make test-all".
func (c Corpus) Require(t testing.TB) []string {
	t.Helper()
	testtier.Full(t)
	files := c.List()
	if len(files) > 0 {
		return files
	}
	if dir := os.Getenv(c.env); dir != "" {
		t.Fatalf("invalid %s=%s: it has no %s; use an absolute path", c.env, dir, c.pattern)
	}
	t.Skipf("external test inputs are absent: set %s (see CONTRIBUTING.md)", c.env)
	return nil
}

// SimulateArgs returns the extra arguments of crm_simulate for a scheduler case whose result depends on the date.
func SimulateArgs(name string) []string {
	date, ok := map[string]string{
		"date-1": "2005-020",
		"date-2": "2005-020T12:30",
		"date-3": "2005-020T11:30",
		"origin": "2014-05-07 00:28:00",
	}[name]
	if !ok {
		return nil
	}
	return []string{"-t", date}
}

// findRoot returns the nearest directory at or above the working directory that has a go.mod.
func findRoot() string {
	dir, err := os.Getwd()
	if err != nil {
		return "."
	}
	for ; dir != "/"; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			break
		}
	}
	return dir
}
