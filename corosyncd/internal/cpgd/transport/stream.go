package transport

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/corosyncd/internal/vsync"
)

const (
	// maxFrame is far above the largest flush message, which has a window of each node.
	maxFrame = 1 << 30
	// idleTimeout ends a connection that has lost its peer. Peers send a status every second.
	idleTimeout = 10 * time.Second
	readBuffer  = 32 << 10
)

// stream frames messages with their length. The writer sends all that has been queued at once, so batches grow with
// the load, and a single message is not delayed.
type stream struct {
	conn  net.Conn
	wake  chan struct{}
	heard atomic.Bool

	mu     sync.Mutex
	queued []byte
}

func newStream(conn net.Conn) *stream { return &stream{conn: conn, wake: make(chan struct{}, 1)} }

// abort makes all reads and writes fail. Unlike closing a TLS connection, it does not block.
func abort(conn net.Conn) { _ = conn.SetDeadline(time.Unix(1, 0)) }

func (s *stream) enqueue(m vsync.Message) {
	s.mu.Lock()
	defer s.mu.Unlock()
	start := len(s.queued)
	s.queued = vsync.AppendMessage(append(s.queued, 0, 0, 0, 0), m)
	binary.BigEndian.PutUint32(s.queued[start:], uint32(len(s.queued)-start-4))
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// run reads and writes until either fails.
func (s *stream) run(receive func(vsync.Message)) error {
	var tasks sync.WaitGroup
	var writeErr error
	done := make(chan struct{})
	tasks.Go(func() { writeErr = s.write(done); abort(s.conn) })
	tasks.Go(func() { s.abortWhenIdle(done) })
	err := s.read(receive)
	abort(s.conn)
	close(done)
	tasks.Wait()
	return errors.Join(err, writeErr)
}

func (s *stream) abortWhenIdle(done <-chan struct{}) {
	for {
		select {
		case <-time.After(idleTimeout):
			if !s.heard.Swap(false) {
				abort(s.conn)
			}
		case <-done:
			return
		}
	}
}

func (s *stream) write(done <-chan struct{}) error {
	var batch []byte
	for {
		select {
		case <-s.wake:
		case <-done:
			return nil
		}
		s.mu.Lock()
		batch, s.queued = s.queued, batch[:0]
		s.mu.Unlock()
		if _, err := s.conn.Write(batch); err != nil {
			return err
		}
	}
}

func (s *stream) read(receive func(vsync.Message)) error {
	r := bufio.NewReaderSize(s.conn, readBuffer)
	var header [4]byte
	for {
		if _, err := io.ReadFull(r, header[:]); err != nil {
			return err
		}
		size := binary.BigEndian.Uint32(header[:])
		if size > maxFrame {
			return fmt.Errorf("invalid message of %d bytes", size)
		}
		frame := make([]byte, size)
		if _, err := io.ReadFull(r, frame); err != nil {
			return err
		}
		m, err := vsync.ParseMessage(frame)
		if err != nil {
			return err
		}
		if s.heard.Store(true); m != nil {
			receive(m)
		}
	}
}
