package mapping

import (
	"slices"

	"github.com/holdfast-ha/holdfast/fenced/plan/device"
)

// listInspectors returns the members that inspect a device for a node: its nearest neighbours in the ring that may use
// the device. In a large cluster, a BMC could not serve all members.
func (b *Book) listInspectors(d *Device, node string) []string {
	key := device.Route{Device: d.ID, Target: node}
	names, isCached := b.inspectors[key]
	if !isCached {
		names = b.members.ListNeighbours(node, b.config.Bans[d.ID]...)
		slices.Sort(names)
		b.inspectors[key] = names
	}
	return names
}

func (b *Book) isInspector(member string, d *Device, node string) bool {
	return !b.members.IsSparse() || member == node || slices.Contains(b.listInspectors(d, node), member)
}

// IsInspected reports whether this node inspects some device for a node.
func (b *Book) IsInspected(node string) bool {
	return slices.ContainsFunc(b.config.Devices, func(d *Device) bool {
		return (d.lists(node) || d.open()) && b.isInspector(b.self, d, node)
	})
}

// IsLeftToOthers reports whether a device is only for cluster nodes that this node does not inspect.
func (b *Book) IsLeftToOthers(id string) bool {
	d := b.Device(id)
	return d != nil && !d.open() && len(d.hosts) > 0 && !slices.ContainsFunc(d.hosts, func(host string) bool {
		return !slices.Contains(b.config.Nodes, host) || b.isInspector(b.self, d, host)
	})
}

// ListAllInspectors returns the members that inspect any device for a node. It is nil if they are no better placed to
// fence it than other members: in a small cluster, and for a remote node.
func (b *Book) ListAllInspectors(node string) (names []string) {
	if !b.members.IsSparse() || !slices.Contains(b.config.Nodes, node) {
		return nil
	}
	for _, d := range b.config.Devices {
		if d.lists(node) || d.open() {
			names = append(names, b.listInspectors(d, node)...)
		}
	}
	return names
}
