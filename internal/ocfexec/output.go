package ocfexec

import (
	"bytes"
	"errors"
	"os"
	"syscall"
)

// output keeps the last limit bytes that come out of a pipe.
type output struct {
	read    *os.File
	write   int // the child's end; it is closed in this process once the child has started
	limit   int
	buf     []byte
	dropped bool
	done    chan struct{}
	onLine  func(string)
	line    []byte // the incomplete last line, for onLine
}

func newOutput(limit int) (*output, error) {
	var fds [2]int
	if err := syscall.Pipe2(fds[:], syscall.O_CLOEXEC); err != nil {
		return nil, os.NewSyscallError("pipe2", err)
	}
	// Only our end is non-blocking. An agent would lose output if its stdout returned EAGAIN.
	if err := syscall.SetNonblock(fds[0], true); err != nil {
		syscall.Close(fds[0])
		syscall.Close(fds[1])
		return nil, os.NewSyscallError("fcntl", err)
	}
	return &output{read: os.NewFile(uintptr(fds[0]), "pipe"), write: fds[1], limit: limit, done: make(chan struct{})}, nil
}

// follow reads until every writer has closed the pipe or stop is called.
func (o *output) follow() {
	defer close(o.done)
	buf := make([]byte, 4096)
	for {
		n, err := o.read.Read(buf)
		o.add(buf[:n])
		if err != nil {
			return
		}
	}
}

// stop ends follow and takes what is still in the pipe. A resource that the agent has started may keep the pipe open as
// long as it is running, so it is not possible to wait for the end of the file.
func (o *output) stop() {
	o.read.SetReadDeadline(longAgo)
	<-o.done
	raw, err := o.read.SyscallConn()
	if err == nil {
		buf := make([]byte, 4096)
		// The limit keeps this loop from running for ever if a resource writes without end.
		for total := 0; total < 1<<20; {
			n := 0
			rerr := raw.Control(func(fd uintptr) { n, err = syscall.Read(int(fd), buf) })
			if rerr != nil || errors.Is(err, syscall.EAGAIN) || n <= 0 {
				break
			}
			total += n
			o.add(buf[:n])
		}
	}
	o.read.Close()
	if len(o.line) > 0 {
		o.splitLines([]byte("\n"))
	}
}

// abandon closes both ends of a pipe that no child got.
func (o *output) abandon() {
	o.read.Close()
	syscall.Close(o.write)
}

// maxLine bounds a line for onLine. The rest of a longer one is dropped.
const maxLine = 8 << 10

// splitLines passes complete lines to onLine.
func (o *output) splitLines(p []byte) {
	for o.onLine != nil && len(p) > 0 {
		part, rest, complete := bytes.Cut(p, []byte("\n"))
		o.line, p = append(o.line, part[:min(len(part), maxLine-len(o.line))]...), rest
		if complete {
			o.onLine(string(o.line))
			o.line = o.line[:0]
		}
	}
}

func (o *output) add(p []byte) {
	o.splitLines(p)
	o.buf = append(o.buf, p...)
	// The beginning is cut only when there is twice the limit, so that a long output is not moved too often.
	if len(o.buf) > 2*o.limit {
		o.trim()
	}
}

func (o *output) trim() {
	if over := len(o.buf) - o.limit; over > 0 {
		o.buf = append(o.buf[:0], o.buf[over:]...)
		o.dropped = true
	}
}

func (o *output) bytes() []byte {
	o.trim()
	return o.buf
}
