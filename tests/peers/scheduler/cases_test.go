package scheduler

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/internal/testcorpus"
	"github.com/holdfast-ha/holdfast/tools/cli"
	"github.com/holdfast-ha/holdfast/tools/simulate"
)

// present is what the clock shows to the cases that do not say when they were recorded.
var present = time.Date(2026, 11, 22, 0, 0, 0, 0, time.UTC)

func TestCases_AreDecidedAsPacemakerDoes(t *testing.T) {
	inputs := testcorpus.Scheduler.Require(t)
	old := readSuperseded(t)
	for _, input := range inputs {
		name := strings.TrimSuffix(filepath.Base(input), ".xml")
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, want := ask(t, input, testcorpus.SimulateArgs(name)), recorded(t, name)
			switch j := judge(got, want); {
			case old[name] != "":
				checkSuperseded(t, old[name], j, got, want)
			case !j.passed():
				t.Errorf("%s differ%s", strings.Join(j.failed(), ", "), difference(j, got, want))
			case !j.exact:
				t.Error("the answer is equivalent, but not identical")
			}
		})
	}
}

// ask runs crm_simulate twice, as the judge does, at a time that is always the same.
func ask(t *testing.T, input string, extra []string) answer {
	t.Helper()
	dir := t.TempDir()
	dot, exp := filepath.Join(dir, "dot"), filepath.Join(dir, "exp")
	var a answer
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(present))
		a.summary = command(t, slices.Concat([]string{"-x", input, "-S"}, extra))
		a.scores = command(t, slices.Concat([]string{"-x", input, "-D", dot, "-G", exp, "-sSQ"}, extra))
	})
	a.dot, a.exp = read(t, dot), read(t, exp)
	return a
}

func command(t *testing.T, args []string) string {
	t.Helper()
	var out, errs bytes.Buffer
	env := &cli.Env{
		Name: "crm_simulate", Args: args, Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs,
		Getenv: func(string) string { return "" },
	}
	if code := simulate.Run(t.Context(), env); code != 0 {
		t.Logf("crm_simulate %s: exit status %d: %s", strings.Join(args, " "), code, errs.String())
	}
	return out.String()
}

// recorded is Pacemaker's answer to a case.
func recorded(t *testing.T, name string) answer {
	t.Helper()
	part := func(kind string) string {
		return read(t, filepath.Join(testcorpus.Scheduler.Dir(), kind, name+"."+kind))
	}
	return answer{dot: part("dot"), exp: part("exp"), scores: part("scores"), summary: part("summary")}
}

// difference shows what differs for a reader.
func difference(j judgement, got, want answer) string {
	var b strings.Builder
	for _, p := range []struct {
		ok        bool
		want, got string
	}{
		{j.dot, want.dot, sortDot(got.dot)},
		{j.exp, want.exp, got.exp},
		{j.scores, sorted(want.scores), sorted(got.scores)},
		{j.summary, want.summary, got.summary},
	} {
		if !p.ok {
			b.WriteString("\n(-Pacemaker +Holdfast)\n" + cmp.Diff(strings.Split(p.want, "\n"), strings.Split(p.got, "\n")))
		}
	}
	return b.String()
}

func sorted(text string) string {
	return strings.Join(slices.Sorted(slices.Values(strings.Split(text, "\n"))), "\n")
}

func read(t *testing.T, path string) string {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}
