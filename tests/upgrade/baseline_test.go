// Package upgrade proves that a cluster of an earlier version can be upgraded, stopped or node by node.
package upgrade

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// baselines are the commits that every later version works beside, and whose stored state it opens.
var baselines = []string{"a84c57c", "0de2ac97", "9a184aae"}

// enabledEnv selects the tests that build the baselines.
const enabledEnv = "HOLDFAST_UPGRADE"

// baselineDir is where the programs of a commit are built, below the repository's root.
func baselineDir(commit string) string { return "bin/lab/" + commit }

func TestMain(m *testing.M) {
	if !room.Inside() && os.Getenv(enabledEnv) != "" {
		for _, commit := range baselines {
			if err := buildBaseline(commit); err != nil {
				fmt.Fprintln(os.Stderr, err)
				os.Exit(1)
			}
		}
	}
	holdfast.Main(m.Run)
}

// buildBaseline builds a commit from the history of this clone, unless it has been built.
func buildBaseline(commit string) error {
	root, err := room.Root()
	if err != nil {
		return err
	}
	dir := filepath.Join(root, baselineDir(commit))
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	if out, err := exec.Command("git", "-C", root, "cat-file", "-e", commit+"^{commit}").CombinedOutput(); err != nil {
		return fmt.Errorf("commit %s is not in this clone (%w): git fetch --unshallow brings it\n%s", commit, err, out)
	}
	source, err := os.MkdirTemp("", "holdfast-"+commit+"-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(source)
	made := filepath.Join(source, "programs")
	const script = `rm -rf "$4.new" && mkdir "$2" source && git -C "$1" archive "$3" | tar -x -C source && cd source &&
		CGO_ENABLED=0 go build -trimpath -ldflags '-s -w' -o "$2"/ ./cmd/... &&
		mkdir -p "$(dirname "$4")" && cp -r "$2" "$4.new" && mv "$4.new" "$4"`
	build := exec.Command("sh", "-ec", script, "build", root, made, commit, dir)
	build.Dir = source
	if out, err := build.CombinedOutput(); err != nil {
		return errors.Join(fmt.Errorf("build commit %s: %w\n%s", commit, err, out), os.RemoveAll(dir+".new"))
	}
	return nil
}

// forEachBaseline runs a test for each baseline, if the tests that need one were asked for.
func forEachBaseline(t *testing.T, test func(t *testing.T, baseline string)) {
	t.Helper()
	requireBaselines(t)
	for _, commit := range baselines {
		t.Run(commit, func(t *testing.T) { test(t, commit) })
	}
}

func requireBaselines(t *testing.T) {
	t.Helper()
	if os.Getenv(enabledEnv) == "" {
		t.Skip("part of make upgrade")
	}
}
