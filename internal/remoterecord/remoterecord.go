// Package remoterecord is the file in which each cluster node keeps which remote nodes may be running resources.
package remoterecord

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// FileName is the file's name in crmd's state directory.
const FileName = "remote-nodes.json"

const version = 1

// Record is the state of one remote node.
type Record struct {
	Node string `json:"node"`
	// InUseAt is the node's host:port while it may be running resources, and "" when it is clean.
	InUseAt string `json:"in_use_at,omitempty"`
	// Of two records for a node, the one with the higher Counter counts, and then the one with the higher Writer.
	Counter uint64 `json:"counter"`
	Writer  string `json:"writer"`
}

type file struct {
	Version int      `json:"version"`
	Nodes   []Record `json:"nodes"`
}

// Encode returns the content of the file.
func Encode(records []Record) []byte {
	data, _ := json.Marshal(file{version, records}) // cannot fail for these types
	return data
}

// Read returns the records in a file, none if it does not exist.
func Read(path string) ([]Record, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	var f file
	if err := json.Unmarshal(data, &f); err != nil {
		return nil, fmt.Errorf("invalid file %s: %w", path, err)
	}
	if f.Version != version {
		return nil, fmt.Errorf("cannot read %s: its format is version %d, not %d", path, f.Version, version)
	}
	return f.Nodes, nil
}
