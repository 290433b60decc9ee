package matrix

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/tests/matrix/judge"
)

// role names a process of the workload. Each may exist only once in the cluster.
type role string

const (
	writerRole  role = "writer"
	primaryRole role = "primary"
	vmRole      role = judge.VMSubject
)

// witness knows which workload processes are alive, because each keeps a connection to it. A process starts to work
// only after it has been counted, so no overlap is too short to be seen. A paused process counts as alive.
type witness struct {
	// report receives all nodes that have a role, whenever a process with that role starts.
	report func(subject string, nodes []string)

	mu      sync.Mutex
	holders []holder
}

type holder struct {
	role role
	node string
	conn *net.UnixConn
}

// trackProcess returns when the process has died or the context has ended.
func (w *witness) trackProcess(ctx context.Context, conn net.Conn) {
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	h := holder{conn: conn.(*net.UnixConn)}
	if _, err := fmt.Fscanln(bufio.NewReader(conn), &h.role, &h.node); err != nil {
		return
	}
	w.mu.Lock()
	w.holders = append(w.holders, h)
	w.mu.Unlock()
	w.report(string(h.role), w.listHolders(h.role))
	fmt.Fprintln(conn)
	_, _ = io.Copy(io.Discard, conn) // an error also means that the process is gone
}

func (w *witness) listHolders(of role) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.holders = slices.DeleteFunc(w.holders, holder.isDead)
	var nodes []string
	for _, h := range w.holders {
		if h.role == of {
			nodes = append(nodes, h.node)
		}
	}
	return nodes
}

// isDead asks the kernel, because the goroutine that reads the connection may not have run yet.
func (h holder) isDead() bool {
	raw, err := h.conn.SyscallConn()
	if err != nil {
		return true
	}
	hungUp := false
	err = raw.Control(func(fd uintptr) {
		_, _, err := unix.Recvfrom(int(fd), make([]byte, 1), unix.MSG_PEEK|unix.MSG_DONTWAIT)
		hungUp = err != unix.EAGAIN
	})
	return hungUp || err != nil
}
