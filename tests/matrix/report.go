package matrix

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/tests/matrix/judge"
)

// knownFile is the list of known failures, relative to this package.
const knownFile = "known-failures.txt"

// result is how a cell ended. With an error, such as a set-up that was not reached, the verdict means nothing.
type result struct {
	verdict judge.Verdict
	err     error
	notes   []string
	took    time.Duration
	// cause says whether hcs explain has named the injected cause. promises counts the forecasts that were tested.
	cause    causeResult
	promises int
}

func (r *result) addNote(note string) { r.notes = append(r.notes, note) }

// outcome is a result compared with the list of known failures.
type outcome string

const (
	passed       outcome = "pass"
	knownFailure outcome = "known"
	newFailure   outcome = "FAIL"
	aborted      outcome = "ERROR"
)

// report prints and counts results as they arrive. It is safe for concurrent use.
type report struct {
	out   io.Writer
	dir   string // for artifacts
	total int
	// peer makes failed checks a measurement that does not fail the run.
	peer bool
	// record, if set, updates the list of known failures with each verdict.
	record func(judge.KnownFailures, string, judge.Verdict)

	mu       sync.Mutex
	known    judge.KnownFailures
	outcomes []outcome
	failures [judge.LastCheck + 1]int
	causes   [causeMissed + 1]int
	promises int
	fixed    []string
}

func (p *report) locateArtifacts(c cell) string { return filepath.Join(p.dir, c.String()) }

// addResult returns an error if the result fails the run.
func (p *report) addResult(c cell, r result) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.err != nil {
		p.printLine(c, aborted, r.took, []string{r.err.Error()})
		return fmt.Errorf("%w; see %s", r.err, p.locateArtifacts(c))
	}
	if _, fixed := p.known.Compare(c.String(), r.verdict); len(fixed) > 0 {
		p.fixed = append(p.fixed, fmt.Sprint(c, " ", fixed))
		r.addNote(fmt.Sprint("listed, but passed: ", fixed))
	}
	if p.record != nil {
		p.record(p.known, c.String(), r.verdict)
		if err := os.WriteFile(knownFile, []byte(p.known.String()), 0o644); err != nil {
			return err
		}
	}
	p.causes[r.cause]++
	p.promises += r.promises
	o, reasons := passed, []string{}
	for _, check := range r.verdict.Failed() {
		p.failures[check]++
		o, reasons = knownFailure, append(reasons, fmt.Sprintf("check %d: %s", check, r.verdict[check]))
	}
	if unlisted, _ := p.known.Compare(c.String(), r.verdict); len(unlisted) > 0 {
		o = newFailure
	}
	p.printLine(c, o, r.took, append(reasons, r.notes...))
	if o == newFailure && !p.peer {
		return fmt.Errorf("%s; see %s", strings.Join(reasons, "; "), p.locateArtifacts(c))
	}
	return nil
}

func (p *report) printLine(c cell, o outcome, took time.Duration, details []string) {
	p.outcomes = append(p.outcomes, o)
	fmt.Fprintf(p.out, "%3d/%d %-5s %-48s %3.0f s  %s\n",
		len(p.outcomes), p.total, o, c, took.Seconds(), strings.Join(details, "; "))
}

func (p *report) printSummary(took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	count := map[outcome]int{}
	for _, o := range p.outcomes {
		count[o]++
	}
	fmt.Fprintf(p.out, "\nmatrix: %d of %d cells in %v: %d passed, %d known failures, %d other failures, %d errors\n",
		len(p.outcomes), p.total, took.Round(time.Second),
		count[passed], count[knownFailure], count[newFailure], count[aborted])
	for c := judge.Exclusive; c <= judge.LastCheck; c++ {
		fmt.Fprintf(p.out, "%4d failed check %d: %s\n", p.failures[c], c, c.Title())
	}
	if asked := p.causes[causeNamed] + p.causes[causeMissed]; asked > 0 {
		fmt.Fprintf(p.out, "hcs explain named the cause in %d of the %d cells with an outage or a lost node: %.1f %%\n",
			p.causes[causeNamed], asked, 100*float64(p.causes[causeNamed])/float64(asked))
		fmt.Fprintf(p.out, "a power loss tested a promise of hcs doctor in %d cells\n", p.promises)
	}
	for _, line := range p.fixed {
		fmt.Fprintf(p.out, "listed in %s, but passed: %s\n", knownFile, line)
	}
	fmt.Fprintln(p.out, "logs:", p.dir)
}
