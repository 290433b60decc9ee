package ipc

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/paths"
)

// restartWait is how long commands wait for a crmd that is being restarted.
const restartWait = 10 * time.Second

// crmdAwaySince is when this process first missed crmd, in Unix ns; 0 while crmd answers. All clients share it, so that
// a command with many requests waits only once.
var crmdAwaySince atomic.Int64

// NewCRMClient is NewImpatientClient for crmd. If crmd is away although the node is still in the cluster, it has
// crashed or is being upgraded, and a request waits for its restart. On a stopped node, requests fail at once.
func NewCRMClient(dirs paths.Dirs, waits time.Duration) *Client {
	c := NewImpatientClient(dirs.Socket("crmd"), waits)
	transport := c.http.Transport.(*impatient).Transport
	transport.DialContext = awaitRestart(transport, dirs)
	c.readRetries = 3 // a killed crmd accepts connections until the kernel has closed its socket
	return c
}

// reader is a request body that may change nothing, although it is sent with POST.
type reader interface{ IsRead() bool }

func isRead(method string, body any) bool {
	r, ok := body.(reader)
	return method == http.MethodGet || ok && r.IsRead()
}

func isConnectionLost(err error) bool {
	return errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) || errors.Is(err, io.EOF)
}

// awaitRestart retries after any error: a new socket refuses the administrators until crmd has set its group.
func awaitRestart(t *http.Transport, dirs paths.Dirs) func(context.Context, string, string) (net.Conn, error) {
	dial := t.DialContext
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		for {
			c, err := dial(ctx, network, addr)
			if err == nil {
				crmdAwaySince.Store(0)
			}
			if err == nil || !isCRMExpected(dirs) {
				return c, err
			}
			crmdAwaySince.CompareAndSwap(0, time.Now().UnixNano())
			if time.Since(time.Unix(0, crmdAwaySince.Load())) > restartWait {
				return nil, err
			}
			select {
			case <-time.After(50 * time.Millisecond):
			case <-ctx.Done():
				return nil, err
			}
		}
	}
}

// isCRMExpected reports whether crmd has run and has not left the cluster, and corosyncd still accepts this user.
func isCRMExpected(dirs paths.Dirs) bool {
	if _, err := os.Stat(dirs.Joined()); err != nil {
		return false
	}
	c, err := net.DialTimeout("unix", dirs.Socket("corosyncd"), time.Second)
	if err == nil {
		c.Close()
	}
	return err == nil
}
