// Package reserve holds back space in the runtime directory, so that a daemon can still write its records after another
// program has filled /run. Its successor would otherwise act on outdated ones.
package reserve

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// pages is the size of the reserve. A new record takes about one, and replacing a record takes none.
const pages = 256

// file is the reserve of this process, nil if it has none.
var file atomic.Pointer[os.File]

// isDrawn is set while the reserve is incomplete.
var isDrawn atomic.Bool

// writers counts the calls of Write that may need released space. The last one refills the reserve.
var writers atomic.Int32

// Open creates a daemon's reserve for the files below dir, or takes over that of its predecessor.
func Open(dir, daemon string, log *slog.Logger) {
	f, err := os.OpenFile(filepath.Join(dir, daemon+".reserve"), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		log.Warn("cannot reserve space for runtime files", "err", err)
		return
	}
	file.Store(f)
	isDrawn.Store(true)
	Refill()
}

// Write calls write, which stores size bytes at path or cleans up after itself. If the file system is full, Write
// releases space and retries.
func Write(path string, size int, write func() error) error {
	f := file.Load()
	if f == nil || !strings.HasPrefix(path, filepath.Dir(f.Name())+"/") {
		return write()
	}
	writers.Add(1)
	defer func() { writers.Add(-1); Refill() }()
	err := write()
	for errors.Is(err, unix.ENOSPC) && release(f, size) { // another writer may take the space first
		err = write()
	}
	return err
}

func release(f *os.File, size int) bool {
	defer isDrawn.Store(true)
	page := os.Getpagesize()
	info, err := f.Stat()
	return err == nil && info.Size() > 0 && f.Truncate(max(0, info.Size()-int64((size/page+1)*page))) == nil
}

// Refill takes back as much space as is free. Call it after deleting a record, before another program takes the space.
func Refill() {
	if !isDrawn.Swap(false) {
		return
	}
	f, page := file.Load(), int64(os.Getpagesize())
	info, err := f.Stat()
	for size := int64(0); err == nil && info.Size()+size < pages*page; size += page {
		if writers.Load() > 0 {
			isDrawn.Store(true)
			return
		}
		err = unix.Fallocate(int(f.Fd()), 0, info.Size()+size, page)
	}
	if err != nil {
		isDrawn.Store(true)
	}
}
