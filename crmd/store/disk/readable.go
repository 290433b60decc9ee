package disk

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"runtime/debug"
	"time"

	bbolt "go.etcd.io/bbolt"
)

// readable finds out whether a bolt file is complete and well-formed. bbolt maps the file into memory, so a page that
// the disk cannot read, or that was cut off, would end the process by a signal. Its own check of the pages, which runs
// when a file is opened for writing, panics on a goroutine where that cannot be recovered.
func readable(path string) (err error) {
	defer recoverDamage(&err, debug.SetPanicOnFault(true))
	raw, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true, Timeout: time.Second})
	if err != nil {
		return err
	}
	defer db.Close()
	return db.View(func(tx *bbolt.Tx) error {
		if int64(len(raw)) < tx.Size() {
			return fmt.Errorf("it has %d bytes and should have %d", len(raw), tx.Size())
		}
		file := boltFile{raw: raw[:tx.Size():tx.Size()], pageSize: uint64(db.Info().PageSize), seen: map[uint64]bool{}}
		_, err := file.checkPage(uint64(tx.Cursor().Bucket().Root()), nil)
		return err
	})
}

// recoverDamage turns a panic over malformed data into an error, and restores the setting of debug.SetPanicOnFault.
func recoverDamage(err *error, panicOnFault bool) {
	debug.SetPanicOnFault(panicOnFault)
	if p := recover(); p != nil {
		*err = fmt.Errorf("malformed file: %v", p)
	}
}

// The layout of bolt's pages.
const (
	pageHeaderSize, elementSize, bucketHeaderSize = 16, 16, 16
	branchPage, leafPage                          = 1, 2
	bucketElement                                 = 1
)

// boltFile is the B+ trees of a file. Its methods panic at an offset that is out of range.
type boltFile struct {
	raw      []byte
	pageSize uint64
	seen     map[uint64]bool
}

// checkPage checks a subtree whose keys must not be below first, and returns its last key.
func (f boltFile) checkPage(id uint64, first []byte) (last []byte, err error) {
	page := f.raw[id*f.pageSize:]
	pages := 1 + uint64(binary.NativeEndian.Uint32(page[12:]))
	page = page[: pages*f.pageSize : pages*f.pageSize]
	for n := range pages {
		if f.seen[id+n] || binary.NativeEndian.Uint64(page) != id {
			return nil, fmt.Errorf("page %d is misplaced", id+n)
		}
		f.seen[id+n] = true
	}
	return f.checkElements(page, first)
}

func (f boltFile) checkElements(page, first []byte) (last []byte, err error) {
	order := binary.NativeEndian
	kind, count := order.Uint16(page[8:]), int(order.Uint16(page[10:]))
	if kind != leafPage && (kind != branchPage || count == 0) {
		return nil, fmt.Errorf("page %d has an invalid header", order.Uint64(page))
	}
	for n := 0; n < count && err == nil; n++ {
		element := page[pageHeaderSize+n*elementSize:]
		fields := element // offset and size of the key, then the child page or the size of the value
		if kind == leafPage {
			fields = element[4:]
		}
		data := element[order.Uint32(fields):]
		key := data[:order.Uint32(fields[4:])]
		if bytes.Compare(key, first) < 0 || bytes.Compare(key, last) <= 0 {
			return nil, fmt.Errorf("the keys of page %d are out of order", order.Uint64(page))
		}
		if last = key; kind == branchPage {
			last, err = f.checkPage(order.Uint64(fields[8:]), key)
		} else if value := data[len(key):][:order.Uint32(fields[8:])]; order.Uint32(element)&bucketElement != 0 {
			err = f.checkBucket(value)
		}
	}
	return last, err
}

func (f boltFile) checkBucket(value []byte) (err error) {
	if root := binary.NativeEndian.Uint64(value); root != 0 {
		_, err = f.checkPage(root, nil)
	} else { // a small bucket is inline
		_, err = f.checkElements(value[bucketHeaderSize:len(value):len(value)], nil)
	}
	return err
}
