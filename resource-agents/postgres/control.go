package postgres

import (
	"encoding/binary"
	"errors"
	"os"
)

// controlFile holds the fields of pg_control that the agent needs. Their offsets are the same in PostgreSQL 13 to 18.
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

// gaussControlVersion marks the pg_control of openGauss. It has the same states, at other offsets.
const gaussControlVersion = 923

func (x dataDir) control() (controlFile, error) {
	raw, err := os.ReadFile(x.file("global/pg_control"))
	if err != nil {
		return controlFile{}, err
	}
	if len(raw) < 160 {
		return controlFile{}, errors.New("the control file is too short")
	}
	order := binary.NativeEndian
	if order.Uint32(raw[8:]) == gaussControlVersion {
		checkpoint := order.Uint64(raw[32:])
		return controlFile{state: order.Uint32(raw[20:]), checkpoint: checkpoint,
			timeline: uint64(order.Uint32(raw[56:])), position: checkpoint}, nil
	}
	c := controlFile{state: order.Uint32(raw[16:]), checkpoint: order.Uint64(raw[32:]), redo: order.Uint64(raw[40:]),
		awaitsBackupEnd: order.Uint64(raw[152:]) != 0}
	c.timeline, c.position = uint64(order.Uint32(raw[48:])), c.checkpoint
	if minimum := order.Uint64(raw[136:]); minimum > c.position {
		c.timeline, c.position = max(c.timeline, uint64(order.Uint32(raw[144:]))), minimum
	}
	return c, nil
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
