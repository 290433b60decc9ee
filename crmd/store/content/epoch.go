package content

import "fmt"

// A cluster epoch begins when the configuration log is started anew. It consists of a number that counts the epochs and, in
// the low 16 bits, the id of the node that began it. So two parts of a cluster that both continue alone never have the same
// epoch: when they meet again, one of them knows that it has to discard its log. Epochs below 1<<16 have no node. These are
// the first epoch of each log, and all that an earlier version began. They are lower than all others, so the data on a disk
// needs no conversion.
const nodeBits = 16

// NextEpoch returns the epoch that a node begins after the given one.
func NextEpoch(epoch uint64, node uint16) uint64 { return (Number(epoch)+1)<<nodeBits | uint64(node) }

// forcedLead is more epochs than the others begin while a node is away.
const forcedLead = 1000

// ForceEpoch is NextEpoch for a node that may have missed epochs. It outranks them, so that a node which was given up
// cannot bring its configuration back.
func ForceEpoch(epoch uint64, node uint16) uint64 {
	return (Number(epoch)+forcedLead)<<nodeBits | uint64(node)
}

// Number returns the number of an epoch without its node. The first epoch has the number 1.
func Number(epoch uint64) uint64 {
	if epoch < 1<<nodeBits {
		return epoch
	}
	return epoch >> nodeBits
}

// BegunBy returns the id of the node that began an epoch, or 0 when the epoch does not contain it.
func BegunBy(epoch uint64) uint16 {
	if epoch < 1<<nodeBits {
		return 0
	}
	return uint16(epoch & (1<<nodeBits - 1))
}

// EpochText shows an epoch to people.
func EpochText(epoch uint64) string {
	if by := BegunBy(epoch); by != 0 {
		return fmt.Sprintf("%d (bootstrapped by node %d)", Number(epoch), by)
	}
	return fmt.Sprint(epoch)
}
