package scsipr

import (
	"encoding/binary"
	"encoding/hex"
	"strings"
)

// OpInquiry is the opcode of INQUIRY.
const OpInquiry = 0x12

const (
	identificationPage = 0x83
	// IdentificationLength is what DeviceIdentification asks for.
	IdentificationLength = 1024
)

// DeviceIdentification is the INQUIRY for the page that names a logical unit on every path and host.
func DeviceIdentification() []byte {
	return []byte{OpInquiry, 1, identificationPage, IdentificationLength >> 8, IdentificationLength & 0xff, 0}
}

// ParseUnitID returns the logical unit's identifier from that page, "" when it has none. It prefers NAA to EUI-64 to
// the T10 vendor identifier, as udev does.
func ParseUnitID(page []byte) string {
	if len(page) < 4 || page[1] != identificationPage {
		return ""
	}
	const t10, eui, naa = 1, 2, 3
	rest := page[4:min(len(page), 4+int(binary.BigEndian.Uint16(page[2:])))]
	best, id := byte(0), ""
	for len(rest) >= 4 && len(rest) >= 4+int(rest[3]) {
		association, kind, body := rest[1]>>4&3, rest[1]&0x0f, rest[4:4+int(rest[3])]
		rest = rest[4+len(body):]
		if association != 0 || kind > naa || kind <= best { // the others name a port or the whole target
			continue
		}
		switch best = kind; kind {
		case t10:
			id = "t10." + strings.Join(strings.Fields(strings.ReplaceAll(string(body), "\x00", " ")), "_")
		case eui:
			id = "eui." + hex.EncodeToString(body)
		case naa:
			id = "naa." + hex.EncodeToString(body)
		}
	}
	return id
}
