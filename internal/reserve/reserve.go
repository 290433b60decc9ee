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

const (
	// pages is the size of the reserve. A new record takes about one, and replacing a record takes none.
	pages = 256
	// attempts allows for other writers that take the released space first.
	attempts = 8
)

// file is the reserve of this process, nil if it has none.
var file atomic.Pointer[os.File]

// isDrawn is set while the reserve is incomplete.
var isDrawn atomic.Bool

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
	defer Refill()
	err, f := write(), file.Load()
	if f == nil || !strings.HasPrefix(path, filepath.Dir(f.Name())+"/") {
		return err
	}
	for i := 0; i < attempts && errors.Is(err, unix.ENOSPC) && release(f, size); i++ {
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
		err = unix.Fallocate(int(f.Fd()), 0, info.Size()+size, page)
	}
	if err != nil {
		isDrawn.Store(true)
	}
}
