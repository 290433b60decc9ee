// Package testtier skips tests, or parts of them, in a way that the summary of a tier counts.
package testtier

import "testing"

// Full leaves a test to "make test-all": the quick tiers run with -short. It marks a test among unit tests that runs
// programs of the distribution, such as PostgreSQL, pcs or cibadmin, or that computes for many seconds.
func Full(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("part of make test-all")
	}
}

// SkipPart reports a part of a test that cannot run here as a skipped subtest. The rest of the test goes on.
func SkipPart(t *testing.T, part, reason string) {
	t.Helper()
	t.Run(part, func(t *testing.T) { t.Skip(reason) })
}
