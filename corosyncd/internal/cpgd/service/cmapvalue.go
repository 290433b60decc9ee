package service

import (
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/api"
)

// typeNames are the types of corosyncd's API, indexed by libcmap's number.
var typeNames = []string{"", "i8", "u8", "i16", "u16", "i32", "u32", "i64", "u64", "flt", "dbl", "str", "bin"}

const (
	typeFloat  = 9
	typeDouble = 10
	typeString = 11
	typeBinary = 12
)

// value is a cmap value as libcmap stores it. The zero value is an absent key.
type value struct {
	kind  uint8
	bytes string
}

func (v value) isInteger() bool { return v.kind > 0 && v.kind < typeFloat }

// numberSize returns the size in bytes of a numeric type.
func numberSize(kind uint8) int { return [...]int{0, 1, 1, 2, 2, 4, 4, 8, 8, 4, 8}[kind] }

func newNumber(kind uint8, bits uint64) value {
	return value{kind, string(binary.LittleEndian.AppendUint64(nil, bits)[:numberSize(kind)])}
}

func (v value) bits() uint64 {
	var padded [8]byte
	copy(padded[:], v.bytes)
	return binary.LittleEndian.Uint64(padded[:])
}

// parseValue converts an entry that corosyncd has validated.
func parseValue(e api.CmapEntry) value {
	kind := uint8(max(0, slices.Index(typeNames, e.Type)))
	float, _ := strconv.ParseFloat(e.Value, 64)
	switch kind {
	case typeString:
		return value{kind, e.Value + "\x00"}
	case typeBinary:
		return value{kind, e.Value}
	case typeFloat:
		return newNumber(kind, uint64(math.Float32bits(float32(float))))
	case typeDouble:
		return newNumber(kind, math.Float64bits(float))
	}
	if signed, err := strconv.ParseInt(e.Value, 10, 64); err == nil {
		return newNumber(kind, uint64(signed))
	}
	unsigned, _ := strconv.ParseUint(e.Value, 10, 64)
	return newNumber(kind, unsigned)
}

// formatValue converts a client's value for corosyncd. Its API carries text, so other bytes are refused, not altered.
func formatValue(key string, v value) (e api.CmapEntry, valid bool) {
	if v.kind == 0 || v.kind > typeBinary || v.kind < typeString && len(v.bytes) != numberSize(v.kind) {
		return e, false
	}
	e = api.CmapEntry{Key: key, Type: typeNames[v.kind]}
	switch unused := 64 - 8*len(v.bytes); {
	case v.kind == typeString:
		e.Value, _, _ = strings.Cut(v.bytes, "\x00")
	case v.kind == typeBinary:
		e.Value = v.bytes
	case v.kind == typeFloat:
		e.Value = strconv.FormatFloat(float64(math.Float32frombits(uint32(v.bits()))), 'f', -1, 32)
	case v.kind == typeDouble:
		e.Value = strconv.FormatFloat(math.Float64frombits(v.bits()), 'f', -1, 64)
	case e.Type[0] == 'i':
		e.Value = strconv.FormatInt(int64(v.bits())<<unused>>unused, 10)
	default:
		e.Value = strconv.FormatUint(v.bits(), 10)
	}
	return e, utf8.ValidString(e.Value)
}
