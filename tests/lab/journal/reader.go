package journal

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
)

// Reader reads a journal that grows. It parses each line once, so that a look costs no seconds after an hour.
type Reader struct {
	mu      sync.Mutex
	offset  int64
	entries []Entry
}

// Read returns all entries of a file, none when it is not there yet.
func (r *Reader) Read(path string) ([]Entry, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if _, err := f.Seek(r.offset, io.SeekStart); err != nil {
		return nil, err
	}
	text, err := io.ReadAll(f)
	if err != nil {
		return nil, err
	}
	text = text[:bytes.LastIndexByte(text, '\n')+1] // the rest is being written
	more, err := Parse(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("after line %d: %w", len(r.entries), err)
	}
	r.offset += int64(len(text))
	r.entries = append(r.entries, more...)
	return slices.Clone(r.entries), nil
}
