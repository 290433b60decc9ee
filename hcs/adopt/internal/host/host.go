// Package host surveys what a Pacemaker node has outside its CIB: environment files, systemd units and packages.
package host

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/hcs/adopt/survey"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// Findings are those of one node, by the section of the report.
type Findings struct {
	Same    []survey.Finding `json:"same"`
	Differs []survey.Finding `json:"differs"`
	ByHand  []survey.Finding `json:"by_hand"`
}

type surveyor struct {
	Findings
	root string
}

// Survey examines the system below root, which runs the agents of config. It changes nothing, and reports no value of a
// variable.
func Survey(ctx context.Context, root string, config *effective.Config) Findings {
	s := surveyor{root: root}
	s.surveyEnvironment()
	s.surveyUnits()
	s.surveyPackages(ctx, config)
	return s.Findings
}

func add(section *[]survey.Finding, subject, advice, format string, args ...any) {
	*section = append(*section, survey.Finding{Subject: subject, Text: fmt.Sprintf(format, args...), Advice: advice})
}

// Merge adds the findings of the nodes to a report. A finding that several nodes share appears once.
func Merge(r *survey.Report, byNode map[string]Findings) {
	merge := func(section func(Findings) []survey.Finding) (merged []survey.Finding) {
		nodes := map[survey.Finding][]string{}
		for _, node := range slices.Sorted(maps.Keys(byNode)) {
			for _, f := range section(byNode[node]) {
				if nodes[f] = append(nodes[f], node); len(nodes[f]) == 1 {
					merged = append(merged, f)
				}
			}
		}
		for i, f := range merged {
			merged[i].Subject += " on " + strings.Join(slices.Compact(nodes[f]), ", ")
		}
		return merged
	}
	r.Same = append(r.Same, merge(func(f Findings) []survey.Finding { return f.Same })...)
	r.Differs = append(r.Differs, merge(func(f Findings) []survey.Finding { return f.Differs })...)
	r.ByHand = append(r.ByHand, merge(func(f Findings) []survey.Finding { return f.ByHand })...)
}

func joinUnique(names []string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), ", ")
}
