package cluster

import (
	"fmt"
	"slices"
	"strings"
)

// shrink returns a history that fails as well and has as few of the events as can be found. It lets at most that many histories
// happen.
func (h *history) shrink(tries int) history {
	best := *h
	for size := max(1, len(best.events)/2); ; size /= 2 {
		for at := 0; at < len(best.events) && tries > 0; {
			try := best
			try.events = slices.Delete(slices.Clone(best.events), at, min(at+size, len(best.events)))
			if tries--; len(try.run(nil).broken) > 0 {
				best = try
			} else {
				at += size
			}
		}
		if size <= 1 {
			return best
		}
	}
}

// report describes a history that has failed, and how it is looked at.
func (h *history) report(broken []string) string {
	var b strings.Builder
	var keep []string
	for _, x := range broken {
		fmt.Fprintln(&b, x)
	}
	fmt.Fprintf(&b, "for testdata/regressions.txt:\n%s\n", h.encode("NAME"))
	for _, e := range h.events {
		keep = append(keep, fmt.Sprint(e.number))
	}
	fmt.Fprintf(&b, "see it happen: make simulate SEED=%d EVENTS=%s", h.seed, strings.Join(keep, ","))
	return b.String()
}

// only keeps the events with these numbers.
func (h *history) only(numbers []string) {
	h.events = slices.DeleteFunc(h.events, func(e event) bool { return !slices.Contains(numbers, fmt.Sprint(e.number)) })
}
