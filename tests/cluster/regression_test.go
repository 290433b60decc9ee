package cluster

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// TestRegressions replays histories that once failed. With SIMULATE_TRACE=1, it logs what happens.
func TestRegressions(t *testing.T) {
	text, err := os.ReadFile("testdata/regressions.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, paragraph := range strings.Split(string(text), "\n\n")[1:] {
		name, h, err := decodeHistory(paragraph)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(name, func(t *testing.T) {
			var trace func(string, ...any)
			if os.Getenv("SIMULATE_TRACE") != "" {
				trace = t.Logf
			}
			for _, h.checksIdle = range slices.Compact([]bool{false, checksIdle(h.seed)}) {
				for _, b := range h.run(trace).broken {
					t.Error(b)
				}
			}
		})
	}
}
