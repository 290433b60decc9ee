// Package testtier moves tests from the quick tiers, "make check" and "make test", to "make test-all".
package testtier

import "testing"

// Full skips a test under -short. It marks a test among unit tests that runs programs of the distribution, such as
// PostgreSQL, pcs or cibadmin, or that computes for many seconds.
func Full(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("part of make test-all")
	}
}
