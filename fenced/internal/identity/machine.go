// Package identity decides whether the BMC or the disks of a fence device belong to a given node.
package identity

import (
	"encoding/hex"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
)

// Match is the result of a comparison.
type Match uint8

// The results of a comparison. Unknown means that the two sides have no identifier in common.
const (
	Unknown Match = iota
	Same
	Different
)

// CompareMachines compares what a BMC reports with what a node's firmware reports. One equal identifier is enough,
// because vendors disagree on which serial number the BMC shows.
func CompareMachines(bmc, node api.MachineID) Match {
	serials := compareSerials(bmc.Serials, node.Serials)
	switch uuids := compareUUIDs(bmc.UUID, node.UUID); {
	case uuids == Same || serials == Same:
		return Same
	case uuids == Different || serials == Different:
		return Different
	}
	return Unknown
}

// Describe names a machine in a message.
func Describe(m api.MachineID) string {
	var parts []string
	if parseUUID(m.UUID) != nil {
		parts = append(parts, "UUID "+strings.ToLower(m.UUID))
	}
	if serials := realSerials(m.Serials); len(serials) > 0 {
		parts = append(parts, "serial number "+strings.ToUpper(strings.Join(serials, "/")))
	}
	return strings.Join(parts, ", ")
}

// WithoutShared removes the identifiers that another node has too, as cloned VMs and the blades of a chassis do.
func WithoutShared(m api.MachineID, others []api.MachineID) api.MachineID {
	m.Serials = realSerials(m.Serials)
	for _, other := range others {
		if compareUUIDs(m.UUID, other.UUID) == Same {
			m.UUID = ""
		}
		taken := realSerials(other.Serials)
		m.Serials = slices.DeleteFunc(m.Serials, func(s string) bool { return slices.Contains(taken, s) })
	}
	return m
}

// placeholderUUIDs are what boards report whose maker has not programmed them.
var placeholderUUIDs = []string{
	"00000000000000000000000000000000", "ffffffffffffffffffffffffffffffff",
	"03000200040005000006000700080009", "123456781234567890abcddeefaabbcc",
}

var uuidPunctuation = strings.NewReplacer("-", "", "{", "", "}", "")

// parseUUID returns the 16 bytes, or nil for text that identifies nothing.
func parseUUID(text string) []byte {
	b, err := hex.DecodeString(uuidPunctuation.Replace(strings.TrimSpace(text)))
	if err != nil || len(b) != 16 {
		return nil
	}
	for _, order := range byteOrders(b) {
		if slices.Contains(placeholderUUIDs, hex.EncodeToString(order)) {
			return nil
		}
	}
	return b
}

// byteOrders are the ways in which firmware stores a UUID: RFC 4122, SMBIOS (the first three fields little-endian),
// and both of these reversed, which is what the IPMI specification asks for.
func byteOrders(b []byte) [][]byte {
	swapFields := func(b []byte) []byte {
		b = slices.Clone(b)
		slices.Reverse(b[0:4])
		slices.Reverse(b[4:6])
		slices.Reverse(b[6:8])
		return b
	}
	reversed := slices.Clone(b)
	slices.Reverse(reversed)
	return [][]byte{b, swapFields(b), reversed, swapFields(reversed)}
}

func compareUUIDs(bmc, node string) Match {
	a, b := parseUUID(bmc), parseUUID(node)
	switch {
	case a == nil || b == nil:
		return Unknown
	case slices.ContainsFunc(byteOrders(a), func(order []byte) bool { return slices.Equal(order, b) }):
		return Same
	case isPaddedMAC(a) != isPaddedMAC(b):
		return Unknown
	}
	return Different
}

// isPaddedMAC reports whether a UUID is zeros followed by a MAC address. Boards that show such a UUID to the operating
// system can have an unrelated one in their BMC.
func isPaddedMAC(b []byte) bool { return slices.Equal(b[:10], make([]byte, 10)) }

var placeholderSerials = []string{
	"", "none", "n/a", "na", "unknown", "not specified", "not available", "not applicable", "default string",
	"to be filled by o.e.m.", "system serial number", "123456789", "1234567890", "0123456789",
}

// realSerials returns the serial numbers in lower case, without placeholders.
func realSerials(serials []string) []string {
	var list []string
	for _, s := range serials {
		s = strings.ToLower(strings.TrimSpace(s))
		if !slices.Contains(placeholderSerials, s) && strings.Trim(s, "0.- ") != "" {
			list = append(list, s)
		}
	}
	return list
}

func compareSerials(bmc, node []string) Match {
	bmc, node = realSerials(bmc), realSerials(node)
	switch {
	case len(bmc) == 0 || len(node) == 0:
		return Unknown
	case slices.ContainsFunc(bmc, func(s string) bool { return slices.Contains(node, s) }):
		return Same
	}
	return Different
}
