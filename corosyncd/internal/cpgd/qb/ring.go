package qb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The layout of a ring's header file, for libqb 2 with glibc on 64-bit little-endian machines.
const (
	offsetWrite      = 0
	offsetRead       = 4
	offsetWords      = 8
	offsetHeaderPath = 12
	offsetDataPath   = 4108
	offsetUsers      = 8204
	offsetSemaphore  = 8208 // a sem_t: the low half counts chunks, the high half sleepers
	offsetShared     = 8216
	offsetFlow       = 8240
	headerSize       = 8252

	semaphoreShared = 128
	futexWake       = 1
)

// A chunk is a word with its length, a word with its mark, and the message.
const (
	chunkHeader  = 8
	chunkMargin  = 12
	markReadable = 0xA1A1A1A1
	markConsumed = 0xD0D0D0D0
)

var (
	errFull      = errors.New("the ring buffer is full")
	errCorrupt   = errors.New("the client has corrupted its shared memory")
	errTruncated = errors.New("the client has truncated its shared memory")
)

// ring is one direction of a connection. The client can write to all of it, so the server keeps its own position, and
// validates whatever it reads. A ring is not safe for concurrent use.
type ring struct {
	header, data []byte
	position     int   // in bytes: where the server reads or writes next
	total        int64 // the bytes that position has advanced by
}

// dataSize is the size that the client computes for itself.
func dataSize() int {
	page := os.Getpagesize()
	return (MaxMessage + chunkMargin + page) / page * page
}

func createRing(name string, owner *unix.Ucred) (r *ring, err error) {
	r = &ring{}
	if r.header, err = createMapping(name+"-header", headerSize, owner); err != nil {
		return nil, err
	}
	if r.data, err = createMapping(name+"-data", dataSize(), owner); err != nil {
		r.unmap()
		return nil, err
	}
	return r, r.initialize(name)
}

func (r *ring) initialize(name string) (err error) {
	defer recoverFault(&err, debug.SetPanicOnFault(true))
	copy(r.header[offsetHeaderPath:], name+"-header")
	copy(r.header[offsetDataPath:], name+"-data")
	word(r.header, offsetWords).Store(uint32(len(r.data) / 4))
	word(r.header, offsetUsers).Store(1)
	word(r.header, offsetShared).Store(semaphoreShared)
	return nil
}

func createMapping(path string, size int, owner *unix.Ucred) ([]byte, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	// Allocating now turns a full /dev/shm into an error, instead of a SIGBUS in the client later.
	if err := unix.Fallocate(int(f.Fd()), 0, 0, int64(size)); err != nil {
		return nil, fmt.Errorf("allocate %s: %w", path, err)
	}
	if int(owner.Uid) != os.Geteuid() {
		if err := f.Chown(int(owner.Uid), int(owner.Gid)); err != nil {
			return nil, err
		}
	}
	return unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
}

func (r *ring) unmap() {
	if r != nil {
		_, _ = unix.Munmap(r.header), unix.Munmap(r.data) // fails only for a mapping that was not made
	}
}

// recoverFault turns the SIGBUS from a truncated file into an error. Other panics continue.
func recoverFault(err *error, previous bool) {
	debug.SetPanicOnFault(previous)
	if r := recover(); r != nil {
		if _, isFault := r.(interface{ Addr() uintptr }); !isFault {
			panic(r)
		}
		*err = errTruncated
	}
}

func word(b []byte, offset int) *atomic.Uint32 { return (*atomic.Uint32)(unsafe.Pointer(&b[offset])) }

func (r *ring) semaphore() *atomic.Uint64 {
	return (*atomic.Uint64)(unsafe.Pointer(&r.header[offsetSemaphore]))
}

func (r *ring) wrap(offset int) int { return offset % len(r.data) }

func chunkSize(length int) int { return chunkHeader + (length+3)&^3 }

func (r *ring) advance(length int) {
	r.position = r.wrap(r.position + chunkSize(length))
	r.total += int64(chunkSize(length))
}

// write appends one message, which consists of head and body.
func (r *ring) write(head, body []byte) (err error) {
	defer recoverFault(&err, debug.SetPanicOnFault(true))
	read := word(r.header, offsetRead).Load()
	if read >= uint32(len(r.data)/4) {
		return errCorrupt
	}
	start, length := r.position, len(head)+len(body)
	if free := r.wrap(int(read)*4 - start - 4 + len(r.data)); free < length+chunkMargin {
		return errFull
	}
	at := r.wrap(start + chunkHeader)
	for _, part := range [...][]byte{head, body} {
		copy(r.data, part[copy(r.data[at:], part):])
		at = r.wrap(at + len(part))
	}
	binary.NativeEndian.PutUint32(r.data[start:], uint32(length))
	r.advance(length)
	word(r.header, offsetWrite).Store(uint32(r.position / 4))
	word(r.data, r.wrap(start+4)).Store(markReadable)
	if sleepers := r.semaphore().Add(1) >> 32; sleepers > 0 {
		_, _, _ = unix.RawSyscall(unix.SYS_FUTEX, uintptr(unsafe.Pointer(r.semaphore())), futexWake, 1)
	}
	return nil
}

// read returns a copy of the next message, or nil if there is none.
func (r *ring) read() (message []byte, err error) {
	defer recoverFault(&err, debug.SetPanicOnFault(true))
	if uint32(r.semaphore().Load()) == 0 {
		return nil, nil
	}
	r.semaphore().Add(^uint64(0))
	mark := word(r.data, r.wrap(r.position+4))
	length := word(r.data, r.position).Load()
	if mark.Load() != markReadable || length > MaxMessage {
		return nil, errCorrupt
	}
	copied := make([]byte, length)
	copy(copied[copy(copied, r.data[r.wrap(r.position+chunkHeader):]):], r.data)
	word(r.data, r.position).Store(0)
	mark.Store(markConsumed)
	r.advance(len(copied))
	word(r.header, offsetRead).Store(uint32(r.position / 4))
	return copied, nil
}

func (r *ring) setFlowControl(level uint32) (err error) {
	defer recoverFault(&err, debug.SetPanicOnFault(true))
	word(r.header, offsetFlow).Store(level)
	return nil
}
