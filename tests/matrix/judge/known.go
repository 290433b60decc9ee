package judge

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// KnownFailures maps a cell to the checks that it is known to fail. It never contains check 1.
type KnownFailures map[string][]Check

const knownHeader = "# Cells that fail, each with the numbers of its failed checks. This list may only shrink.\n" +
	"# Check 1 cannot be listed. See DESIGN.md.\n"

// ParseKnownFailures reads lines of the form "CELL CHECK...".
func ParseKnownFailures(text string) (KnownFailures, error) {
	known := KnownFailures{}
	for line := range strings.SplitSeq(text, "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(line, "#") {
			continue
		}
		if len(words) == 1 || known[words[0]] != nil {
			return nil, fmt.Errorf("invalid known failure %q: list each cell once, with its checks", line)
		}
		for _, word := range words[1:] {
			n, err := strconv.Atoi(word)
			if err != nil || Check(n) <= Exclusive || Check(n) > LastCheck {
				return nil, fmt.Errorf("invalid known failure %q: only the checks 2 to %d can be listed", line,
					LastCheck)
			}
			known[words[0]] = append(known[words[0]], Check(n))
		}
	}
	return known, nil
}

// String returns the text that ParseKnownFailures reads.
func (k KnownFailures) String() string {
	var b strings.Builder
	b.WriteString(knownHeader)
	for _, cell := range slices.Sorted(maps.Keys(k)) {
		if len(k[cell]) > 0 {
			fmt.Fprintln(&b, cell, strings.Trim(fmt.Sprint(k[cell]), "[]"))
		}
	}
	return b.String()
}

// Compare returns the checks that failed without being listed, and the listed checks that passed.
func (k KnownFailures) Compare(cell string, v Verdict) (unlisted, fixed []Check) {
	return subtract(v.Failed(), k[cell]), subtract(k[cell], v.Failed())
}

// Add lists the checks that the cell failed, except check 1.
func (k KnownFailures) Add(cell string, v Verdict) {
	unlisted, _ := k.Compare(cell, v)
	k[cell] = append(k[cell], subtract(unlisted, []Check{Exclusive})...)
	slices.Sort(k[cell])
}

// Prune removes the checks that the cell passed.
func (k KnownFailures) Prune(cell string, v Verdict) {
	_, fixed := k.Compare(cell, v)
	k[cell] = subtract(k[cell], fixed)
}

func subtract(from, remove []Check) []Check {
	return slices.DeleteFunc(slices.Clone(from), func(c Check) bool { return slices.Contains(remove, c) })
}
