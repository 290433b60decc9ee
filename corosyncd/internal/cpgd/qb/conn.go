package qb

import (
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// maxBacklog bounds the bytes of events that wait for a slow client. It is large because DLM ejects a node whose
	// dlm_controld is disconnected.
	maxBacklog = 256 << 20
	// A full ring is polled, because nothing signals that the client has made room.
	minPoll, maxPoll = 200 * time.Microsecond, 50 * time.Millisecond
	// flowMulticast makes only cpg_mcast_joined return CS_ERR_TRY_AGAIN.
	flowMulticast = 2
	// batchSize is how many requests or events one system call on the socket announces at most.
	batchSize = 1024
)

// Conn is a connection to one library handle.
type Conn struct {
	Peer *unix.Ucred

	socket              net.Conn
	dir                 string
	requests, responses *ring // used only by the goroutine of Serve
	wake                chan struct{}
	maxBacklog          int

	mu           sync.Mutex
	events       *ring
	backlog      [][]byte
	backlogBytes int
	hold         func() bool // see HoldEvents
	unannounced  int         // events in the ring whose byte is not on the socket yet
	ended        bool
	failure      error
}

// Serve calls handle for each request until the connection ends, and then releases it. The error is nil if the client
// has closed the connection.
func (c *Conn) Serve(handle func(request []byte)) error {
	var pump sync.WaitGroup
	done := make(chan struct{})
	pump.Go(func() { c.pumpEvents(done) })
	c.Close(c.readRequests(handle))
	close(done)
	pump.Wait()
	c.release()
	return c.failure
}

func (c *Conn) readRequests(handle func([]byte)) error {
	// The client sends one byte for each request.
	signals := make([]byte, batchSize)
	for {
		count, closed := c.socket.Read(signals)
		if closed != nil {
			count = 1 // the client may have died between a request and its byte
		}
		c.unlink()
		for range count {
			request, err := c.requests.read()
			if err != nil {
				return err
			}
			if request == nil {
				break
			}
			handle(request)
		}
		if closed != nil {
			return nil
		}
		runtime.Gosched() // a client that floods must not starve the connections to other nodes
	}
}

// Respond answers the current request. Only the handler of Serve may call it.
func (c *Conn) Respond(response []byte) {
	if err := c.responses.write(response, nil); err != nil {
		c.Close(fmt.Errorf("cannot respond: %w", err))
	}
}

// PauseMulticasts sets or clears flow control. Only the handler of Serve may call it.
func (c *Conn) PauseMulticasts(paused bool) {
	var level uint32
	if paused {
		level = flowMulticast
	}
	if err := c.requests.setFlowControl(level); err != nil {
		c.Close(err)
	}
}

// Notify sends an event that consists of head and body. It never blocks, and keeps neither slice.
func (c *Conn) Notify(head, body []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ended {
		return
	}
	err := errFull
	if len(c.backlog) == 0 && c.hold == nil {
		err = c.events.write(head, body)
	}
	switch {
	case err == nil:
		c.unannounced++
	case !errors.Is(err, errFull):
		c.end(err)
	case c.backlogBytes > c.maxBacklog:
		c.end(fmt.Errorf("the client has not read %d MiB of events", c.backlogBytes>>20))
	default:
		c.backlog = append(c.backlog, slices.Concat(head, body))
		c.backlogBytes += len(head) + len(body)
	}
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// pumpEvents writes one byte for each event to the socket, which the client polls, and drains the backlog.
func (c *Conn) pumpEvents(done <-chan struct{}) {
	signals := make([]byte, batchSize)
	for delay := minPoll; ; {
		count, backlogged := c.takeEvents()
		if count > 0 {
			delay = minPoll
			if _, err := c.socket.Write(signals[:count]); err != nil {
				return // the reader sees the end too, after the remaining requests
			}
			continue
		}
		var poll <-chan time.Time
		if backlogged {
			poll, delay = time.After(delay), min(2*delay, maxPoll)
		}
		select {
		case <-c.wake:
		case <-poll:
		case <-done:
			return
		}
	}
}

// takeEvents moves the backlog into the ring as far as it fits, and returns how many events to announce.
func (c *Conn) takeEvents() (count int, backlogged bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hold != nil && c.hold() {
		c.hold = nil
	}
	for len(c.backlog) > 0 && c.hold == nil {
		if err := c.events.write(c.backlog[0], nil); err != nil {
			if !errors.Is(err, errFull) {
				c.end(err)
			}
			break
		}
		c.backlogBytes -= len(c.backlog[0])
		c.backlog[0], c.backlog = nil, c.backlog[1:]
		c.unannounced++
	}
	count = min(c.unannounced, batchSize)
	c.unannounced -= count
	return count, len(c.backlog) > 0
}

// Close disconnects the client. Serve returns the first reason.
func (c *Conn) Close(reason error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.end(reason)
}

func (c *Conn) end(reason error) {
	if !c.ended {
		c.ended, c.failure, c.backlog = true, reason, nil
		c.socket.Close()
	}
}

// unlink removes the files. The client has mapped them by its first request, so even a crash of both sides leaves
// nothing in /dev/shm.
func (c *Conn) unlink() {
	if c.dir != "" {
		_ = os.RemoveAll(c.dir) // a leftover costs only memory
		c.dir = ""
	}
}

func (c *Conn) release() {
	c.socket.Close()
	c.unlink()
	for _, r := range [...]*ring{c.requests, c.responses, c.events} {
		r.unmap()
	}
}
