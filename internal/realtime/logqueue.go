package realtime

import (
	"fmt"
	"io"
	"sync/atomic"
)

// LogQueue is a writer that never waits. Lines go through a queue to the real writer, so that a log that is full or slow
// does not delay the daemon. When the queue is full, new lines are dropped and counted.
type LogQueue struct {
	to      io.Writer
	lines   chan []byte
	done    chan struct{}
	dropped atomic.Uint64
}

// maxLines bounds the queue.
const maxLines = 8192

// NewLogQueue makes a queue. Run must be called.
func NewLogQueue(to io.Writer) *LogQueue {
	return &LogQueue{to: to, lines: make(chan []byte, maxLines), done: make(chan struct{})}
}

// Start runs the queue in the background. stop returns when all lines are written.
func (q *LogQueue) Start() (stop func()) {
	written := make(chan struct{})
	go func() { q.Run(); close(written) }()
	return func() { q.Close(); <-written }
}

// Write queues a line.
func (q *LogQueue) Write(line []byte) (int, error) {
	select {
	case q.lines <- append([]byte(nil), line...):
	default:
		q.dropped.Add(1)
	}
	return len(line), nil
}

// Run writes lines until Close is called, and then those that are still in the queue.
func (q *LogQueue) Run() {
	for {
		select {
		case line := <-q.lines:
			q.out(line)
		case <-q.done:
			for len(q.lines) > 0 {
				q.out(<-q.lines)
			}
			return
		}
	}
}

func (q *LogQueue) out(line []byte) {
	// If the log cannot be written, there is no other place to report that.
	_, _ = q.to.Write(line)
	if n := q.dropped.Swap(0); n > 0 {
		fmt.Fprintf(q.to, "%d log lines were dropped because the log is too slow\n", n)
	}
}

// Close ends Run.
func (q *LogQueue) Close() { close(q.done) }
