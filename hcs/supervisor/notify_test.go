package supervisor

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/hcs/supervisor/policy"
)

// On a busy machine a daemon can be ready before the supervisor has learned its pid. The node then never came up.
func TestNotify_KeepsAReadyThatArrivesBeforeThePID(t *testing.T) {
	n, err := listenNotify(filepath.Join(install(t), "notify.sock"))
	if err != nil {
		t.Fatal(err)
	}
	inputs := make(chan policy.Input, 1)
	ctx, cancel := context.WithCancel(t.Context())
	var reader sync.WaitGroup
	defer reader.Wait()
	defer cancel()
	reader.Go(func() { n.run(ctx, "crmd", func(in policy.Input) { inputs <- in }) })

	err = n.follow(func() (int, error) {
		daemon, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: n.path})
		if err != nil {
			return 0, err
		}
		defer daemon.Close()
		if _, err := daemon.Write([]byte("READY=1")); err != nil {
			return 0, err
		}
		return os.Getpid(), awaitRead(daemon)
	})
	if err != nil {
		t.Fatal(err)
	}
	select {
	case in := <-inputs:
		if in != (policy.Ready{Name: "crmd"}) {
			t.Errorf("got %v, want Ready", in)
		}
	case <-time.After(30 * time.Second):
		t.Error("READY=1 was dropped")
	}
}

// awaitRead returns when the other end has read everything that was sent on a socket.
func awaitRead(conn *net.UnixConn) error {
	raw, err := conn.SyscallConn()
	for unread := 1; err == nil && unread > 0; runtime.Gosched() {
		count := func(fd uintptr) { unread, err = unix.IoctlGetInt(int(fd), unix.SIOCOUTQ) }
		if closed := raw.Control(count); closed != nil {
			return closed
		}
	}
	return err
}
