package corosyncd

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/statefile"
)

// saved is what outlives a restart. All of it is convenience: without it others tell this node what it needs.
type saved struct {
	Incarnation api.Incarnation `json:"incarnation"`
	RingSeq     uint64          `json:"ring_seq"`
	Expected    int             `json:"expected_votes,omitempty"`
}

const stateFile = "state.json"

// store keeps saved on disk. Writing happens in a goroutine of its own, which nothing waits for.
type store struct {
	files *statefile.Writer
	mu    sync.Mutex
	state saved
}

func openStore(dir string, log *slog.Logger) *store {
	s := &store{files: statefile.New(dir, 0o640, log)}
	raw, err := os.ReadFile(s.files.Path(stateFile))
	if err == nil {
		err = json.Unmarshal(raw, &s.state)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("cannot read the saved state; starting without it", "file", s.files.Path(stateFile), "err", err)
	}
	return s
}

func (s *store) saved() saved {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

// change changes the state; it is written soon.
func (s *store) change(f func(*saved)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f(&s.state)
	s.files.SaveJSON(stateFile, s.state)
}

// loadBootID returns a number that changes with each boot, and that a copy of the disks lacks. A full or deleted
// runtime directory must not change it, because the peers would delete this node's transient attributes. The file
// keeps it the same across an upgrade from a version that picks a random one.
func loadBootID(runDir string) uint32 {
	path := filepath.Join(runDir, "corosyncd.boot")
	if raw, err := os.ReadFile(path); err == nil && len(raw) == 4 {
		return binary.LittleEndian.Uint32(raw)
	}
	first, _ := proc.Read(1) // all containers of a host have the same kernel boot ID
	id := crc32.ChecksumIEEE(fmt.Appendf(nil, "%s %d %s", proc.BootID(), first.Start, runDir))
	_ = os.WriteFile(path, binary.LittleEndian.AppendUint32(nil, id), 0o600)
	return id
}
