// Package fencekind classifies fence agents, so that only this table and the drivers know their names.
package fencekind

import (
	"slices"
	"strings"
)

// Kind is a family of fence agents that work in the same way.
type Kind uint8

// The kinds of fence devices.
const (
	Other Kind = iota // nothing is known beyond the agent's metadata
	IPMI
	Redfish
	SBD
	SCSI
	Multipath
	Watchdog
	Switch    // of a network or a SAN
	Heuristic // only decides whether the other devices of its level are used
	Kdump     // waits for a notice from the target's crash kernel
)

// Method is how a device takes a node out of the cluster.
type Method uint8

// The methods of fencing.
const (
	Unspecified Method = iota
	BMC                // switches the power
	Message            // has the node reset itself, through a shared disk
	Reservation        // revokes write access to disks
	Isolation          // disables a port
)

var table = [...]struct {
	method Method
	agents []string
	prefix string // of the names of further agents
}{
	IPMI: {method: BMC, agents: []string{"fence_ipmilan", "fence_ilo3", "fence_ilo4", "fence_ilo5", "fence_idrac",
		"fence_imm", "fence_ipmilanplus"}},
	Redfish:   {method: BMC, agents: []string{"fence_redfish"}},
	SBD:       {method: Message, agents: []string{"fence_sbd"}},
	SCSI:      {method: Reservation, agents: []string{"fence_scsi"}},
	Multipath: {method: Reservation, agents: []string{"fence_mpath"}},
	Watchdog:  {agents: []string{"fence_watchdog"}},
	Switch: {method: Isolation, agents: []string{"fence_ifmib", "fence_brocade", "fence_cisco_mds", "fence_sanbox2",
		"fence_aws_vpc_net"}},
	Heuristic: {prefix: "fence_heuristics"},
	Kdump:     {agents: []string{"fence_kdump"}},
}

// Classify returns the kind of an agent.
func Classify(agent string) Kind {
	for kind, row := range table {
		if slices.Contains(row.agents, agent) || row.prefix != "" && strings.HasPrefix(agent, row.prefix) {
			return Kind(kind)
		}
	}
	return Other
}

// Agents returns the names of the kind's agents, the usual one first.
func (k Kind) Agents() []string { return slices.Clone(table[k].agents) }

// Method returns how the kind fences.
func (k Kind) Method() Method { return table[k].method }

// IsReservation reports whether the kind fences with SCSI persistent reservations.
func (k Kind) IsReservation() bool { return k.Method() == Reservation }

// IsFabric reports whether a fenced node keeps running.
func (k Kind) IsFabric() bool { return k.IsReservation() || k.Method() == Isolation }

// HasPlugs reports whether a device may address its targets by the plugs that its list action prints.
func (k Kind) HasPlugs() bool { return k.Method() == Unspecified || k.Method() == Isolation }
