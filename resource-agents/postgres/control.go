package postgres

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"os"
)

// controlFile holds the fields of pg_control that the agent needs.
type controlFile struct {
	state      uint32
	checkpoint uint64
	// timeline and position are the newest point that the data files are known to have reached: the last checkpoint, or
	// the minimum recovery point. The server cannot follow a timeline that forked before it.
	timeline, position uint64
	// redo is where a start begins to replay. PostgreSQL only.
	redo uint64
	// awaitsBackupEnd is set until a server that has started from a backup has replayed the end of it.
	awaitsBackupEnd bool
}

// The states in pg_control.
const (
	stateShutDown        = 1
	stateReplicaShutDown = 2
	stateShuttingDown    = 3
	stateReplicaRunning  = 5
	stateInProduction    = 6
)

// The fields of pg_control take at least the first size, and fit into one disk sector.
const minControlSize, maxControlSize = 224, 512

// gaussControlVersion marks the pg_control of openGauss. It has the same states, at other offsets.
const gaussControlVersion = 923

// floatFormat is a constant that PostgreSQL stores 72 bytes after the minimum recovery point.
const floatFormat = 1234567.0

// errControlFormat is the error of a pg_control whose fields the agent would misread.
var errControlFormat = errors.New("it is damaged, or not from PostgreSQL 13 to 19")

func (x dataDir) control() (controlFile, error) {
	path := x.file("global/pg_control")
	raw, err := os.ReadFile(path)
	if err != nil {
		return controlFile{}, err
	}
	c, err := parseControl(raw)
	if err != nil {
		return c, fmt.Errorf("cannot read %s: %w", path, err)
	}
	return c, nil
}

func parseControl(raw []byte) (controlFile, error) {
	if len(raw) < minControlSize {
		return controlFile{}, errControlFormat
	}
	order := binary.NativeEndian
	version, checkpoint := order.Uint32(raw[8:]), order.Uint64(raw[32:])
	if version == gaussControlVersion {
		return controlFile{state: order.Uint32(raw[20:]), checkpoint: checkpoint,
			timeline: uint64(order.Uint32(raw[56:])), position: checkpoint}, nil
	}
	recovery := raw[136:] // from the minimum recovery point on
	if version >= 1900 {
		recovery = raw[144:] // the checkpoint record before it has grown
	}
	if math.Float64frombits(order.Uint64(recovery[72:])) != floatFormat {
		return controlFile{}, errControlFormat
	}
	c := controlFile{state: order.Uint32(raw[16:]), checkpoint: checkpoint, redo: order.Uint64(raw[40:]),
		timeline: uint64(order.Uint32(raw[48:])), position: checkpoint}
	c.awaitsBackupEnd = order.Uint64(recovery[16:]) != 0
	if minimum := order.Uint64(recovery); minimum > c.position {
		c.timeline, c.position = max(c.timeline, uint64(order.Uint32(recovery[8:]))), minimum
	}
	return c, nil
}

// isControlIntact reports whether pg_control ends with its checksum, whose offset depends on the version.
func (x dataDir) isControlIntact() bool {
	raw, _ := os.ReadFile(x.file("global/pg_control"))
	table := crc32.MakeTable(crc32.Castagnoli)
	for end := minControlSize; end+4 <= min(len(raw), maxControlSize); end += 4 {
		if crc32.Checksum(raw[:end], table) == binary.NativeEndian.Uint32(raw[end:]) {
			return true
		}
	}
	return false
}

// wasPrimary reports whether the server last ran as a primary.
func (c controlFile) wasPrimary() bool {
	return c.state == stateShutDown || c.state == stateShuttingDown || c.state == stateInProduction
}

// isShutDown reports whether the server has completed a clean shutdown.
func (c controlFile) isShutDown() bool {
	return c.state == stateShutDown || c.state == stateReplicaShutDown
}

func (x postgreSQL) checkpoint() uint64 {
	c, _ := x.dir().control()
	return c.checkpoint
}

// end is where the WAL of a stopped primary ends: its last record is the shutdown checkpoint.
func (x dataDir) end() (uint64, error) {
	c, err := x.control()
	if err == nil && c.state != stateShutDown {
		err = errors.New("the server was not shut down cleanly")
	}
	return c.checkpoint, err
}
