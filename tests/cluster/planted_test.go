package cluster

import (
	"os"
	"slices"
	"testing"
)

// plantedSeeds is within how many seeds a mistake has to be found.
const plantedSeeds = 500

// searchStart is the seed that last found a rare mistake. The search starts there and wraps around, so an outdated
// entry only costs time.
var searchStart = map[mistake]uint64{presentStop: 13, volatileRecords: 11}

// TestPlanted plants mistakes and looks for them. `make planted` looks for all of them, and shows what is seen of each.
func TestPlanted(t *testing.T) {
	some := []mistake{earlyProof, presentStop, lostFailure, skippedPreVote, needlessElection, volatileRecords}
	if os.Getenv("SIMULATE_PLANTED") != "" {
		some = slices.Concat(mistakes, remoteMistakes)
	}
	for _, m := range some {
		t.Run(string(m), func(t *testing.T) {
			for i := range uint64(plantedSeeds) {
				seed := (searchStart[m] + i) % plantedSeeds
				if slices.Contains(remoteMistakes, m) {
					seed += firstRemoteSeed
				}
				h := newHistory(seed)
				h.mistake = m
				if c := h.run(nil); len(c.broken) > 0 {
					if h.mistake = ""; len(h.run(nil).broken) > 0 {
						continue // it is not the mistake that fails
					}
					t.Logf("found by seed %d: %s", seed, c.broken[0])
					return
				}
			}
			t.Errorf("not found within %d seeds", plantedSeeds)
		})
	}
}
