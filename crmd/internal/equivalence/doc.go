// Package equivalence tests that all readers of the configuration give the same answers for equivalent CIBs.
package equivalence
