package disk

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/raft"
)

// ErrChecksum means that stored data has changed since it was written.
var ErrChecksum = errors.New("checksum mismatch")

// On disk, an entry's extensions begin with its checksum. Versions without checksums take that for a part of the
// request ID, so they can still read the log. Their own entries have none.
const (
	checksumTag  = "crc32:"
	checksumSize = len(checksumTag) + 8
)

func checksumEntry(e *raft.Log) []byte {
	sum := crc32.NewIEEE()
	fmt.Fprintln(sum, e.Index, e.Term, uint8(e.Type), e.AppendedAt.UnixNano(), len(e.Data))
	sum.Write(e.Data)
	sum.Write(e.Extensions)
	return fmt.Appendf(nil, "%s%08x", checksumTag, sum.Sum32())
}

// cutChecksum removes an entry's checksum and returns it, nil if there is none.
func cutChecksum(e *raft.Log) (sum []byte) {
	if len(e.Extensions) >= checksumSize && bytes.HasPrefix(e.Extensions, []byte(checksumTag)) {
		sum, e.Extensions = e.Extensions[:checksumSize], e.Extensions[checksumSize:]
	}
	return sum
}

// addChecksums returns copies of the entries as they are stored.
func addChecksums(entries []*raft.Log) []*raft.Log {
	stored := make([]*raft.Log, len(entries))
	for i := range entries {
		e := *entries[i]
		cutChecksum(&e) // a downgraded leader sends what it has on disk
		e.Extensions = append(checksumEntry(&e), e.Extensions...)
		stored[i] = &e
	}
	return stored
}

// verifyEntry checks and removes the checksum of an entry that was read at an index.
func verifyEntry(index uint64, e *raft.Log) error {
	if sum := cutChecksum(e); e.Index != index || sum != nil && !bytes.Equal(sum, checksumEntry(e)) {
		return ErrChecksum
	}
	return nil
}

// Raft's checksum of a snapshot covers only the data. Its index, term and servers are in a file of their own.
const (
	metaName         = "meta.json"
	metaChecksumName = "meta.crc32"
)

func checksumMeta(dir string) ([]byte, error) {
	raw, err := os.ReadFile(filepath.Join(dir, metaName))
	return fmt.Appendf(nil, "%08x\n", crc32.ChecksumIEEE(raw)), err
}

// writeMetaChecksum does not flush the file: a snapshot without a checksum is valid, like that of an older version.
func writeMetaChecksum(dir string) {
	if sum, err := checksumMeta(dir); err == nil {
		_ = os.WriteFile(filepath.Join(dir, metaChecksumName), sum, 0o600)
	}
}

// verifyMeta checks all snapshots. Raft would skip one whose metadata it cannot parse, and start from an older one.
func (s *Snapshots) verifyMeta() error {
	entries, err := os.ReadDir(s.dir)
	for _, e := range entries {
		dir := filepath.Join(s.dir, e.Name())
		want, _ := os.ReadFile(filepath.Join(dir, metaChecksumName))
		sum, err := checksumMeta(dir) // the deletion of an old snapshot may have been interrupted
		if err == nil && strings.HasSuffix(string(want), "\n") && !bytes.Equal(sum, want) {
			return fmt.Errorf("snapshot %s: %s: %w", e.Name(), metaName, ErrChecksum)
		}
	}
	return err
}
