package mesh

import (
	"crypto/tls"
	"encoding/binary"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// wire is a session's connection as yamux sees it. yamux has one reading and one writing goroutine.
//
// While yamux shuts down, every blocked stream spins, which would stall a daemon with one processor. So a session only
// ever ends by a failed read, which releases the streams first.
type wire struct {
	net.Conn
	tls     *tls.Conn
	readErr atomic.Pointer[error]
	streams sync.Map // the open ones, as keys
	pending []byte   // the header of a data frame
}

// expired is a deadline that has passed.
var expired = time.Unix(1, 0)

func (w *wire) Read(p []byte) (int, error) {
	n, err := w.Conn.Read(p)
	if err != nil {
		w.readErr.CompareAndSwap(nil, &err)
		w.Close()
		for s := range w.streams.Range {
			_ = s.(*stream).SetDeadline(expired) // a stream's deadlines cannot fail
		}
	}
	return n, err
}

// The layout of a frame's header in yamux's specification.
const (
	frameHeaderSize   = 12
	frameTypeOffset   = 1
	frameLengthOffset = 8
	frameTypeData     = 0
)

// alertWait is how long the reader has after a failed write, for a TLS alert that says why.
const alertWait = 100 * time.Millisecond

// Write sends a frame's header with its body. Separately, each message would cost two packets and wake the peer twice.
// It leaves a failure to the reader.
func (w *wire) Write(p []byte) (int, error) {
	frame := p
	if len(w.pending) > 0 {
		frame = append(w.pending, p...)
		w.pending = w.pending[:0]
	} else if len(p) == frameHeaderSize && p[frameTypeOffset] == frameTypeData &&
		binary.BigEndian.Uint32(p[frameLengthOffset:]) > 0 {
		w.pending = append(w.pending, p...)
		return len(p), nil
	}
	if _, err := w.Conn.Write(frame); err != nil {
		_ = w.SetReadDeadline(time.Now().Add(alertWait)) // if this fails, so does the read
	}
	return len(p), nil
}

// Close skips TLS's closing alert, which would wait for a full socket.
func (w *wire) Close() error { return w.tls.NetConn().Close() }

// stream makes a yamux stream behave like a socket.
type stream struct {
	net.Conn
	wire *wire
}

func (w *wire) track(opened net.Conn) *stream {
	s := &stream{opened, w}
	w.streams.Store(s, nil)
	return s
}

func (s *stream) Read(p []byte) (int, error) {
	n, err := s.Conn.Read(p)
	return n, s.explain(err)
}

func (s *stream) Write(p []byte) (int, error) {
	n, err := s.Conn.Write(p)
	return n, s.explain(err)
}

// explain replaces an error with the reason why the session has ended, such as the TLS alert for a refused certificate.
func (s *stream) explain(err error) error {
	if cause := s.wire.readErr.Load(); err != nil && cause != nil {
		return *cause
	}
	return err
}

// Close ends both directions at once. yamux's own only ends the writes, and can block.
func (s *stream) Close() error {
	s.wire.streams.Delete(s)
	go s.Conn.Close()
	return s.SetDeadline(expired)
}
