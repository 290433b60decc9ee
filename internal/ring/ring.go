// Package ring gives each node of a cluster a few neighbours, so that work which every node would otherwise do for
// every other one does not grow with the cluster. Up to seven nodes are all neighbours of each other.
package ring

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strings"
)

// Nodes of all versions must agree on these, and on the order.
const (
	maxDense = 7
	// reach is the number of neighbours on each side in a larger ring.
	reach = 2
)

// IsSparse reports whether some of so many nodes are not neighbours.
func IsSparse(nodes int) bool { return nodes > maxDense }

// Ring has nodes in the order of their names' hashes, because nodes with similar names often share a rack.
type Ring struct{ places []place }

type place struct {
	hash uint64
	name string
}

func findPlace(name string) place {
	sum := sha256.Sum256([]byte(strings.ToLower(name)))
	return place{binary.BigEndian.Uint64(sum[:]), name}
}

func comparePlaces(a, b place) int { return cmp.Compare(a.hash, b.hash) }

// New returns the ring of the named nodes.
func New(names []string) Ring {
	places := make([]place, len(names))
	for i, name := range names {
		places[i] = findPlace(name)
	}
	slices.SortFunc(places, comparePlaces)
	return Ring{places}
}

// IsSparse reports whether some nodes of the ring are not neighbours.
func (r Ring) IsSparse() bool { return IsSparse(len(r.places)) }

// ListNeighbours returns the nearest nodes on both sides of a node, which need not be in the ring. Excluded nodes
// are passed over. The first and the last of the result are the nearest.
func (r Ring) ListNeighbours(node string, excluded ...string) (names []string) {
	at, isIn := slices.BinarySearchFunc(r.places, findPlace(node), comparePlaces)
	after := at
	if isIn {
		after++
	}
	others := slices.Concat(r.places[after:], r.places[:at])
	others = slices.DeleteFunc(others, func(p place) bool { return slices.Contains(excluded, p.name) })
	for i, p := range others {
		if !IsSparse(len(others)+1) || i < reach || i >= len(others)-reach {
			names = append(names, p.name)
		}
	}
	return names
}
