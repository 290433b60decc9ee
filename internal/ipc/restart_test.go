package ipc

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

// A write is not retried, because crmd may have carried it out.
func TestCRMClient_RetriesAReadThatACrashInterrupts(t *testing.T) {
	dirs := paths.Dirs{Run: t.TempDir()}
	listener, err := net.Listen("unix", dirs.Socket("crmd"))
	if err != nil {
		t.Fatal(err)
	}
	var crashes atomic.Int32
	server := http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		if crashes.Add(-1) >= 0 {
			panic(http.ErrAbortHandler)
		}
	})}
	go server.Serve(listener)
	defer server.Close()
	for _, c := range []struct {
		method    string
		body      any
		wantRetry bool
	}{
		{http.MethodGet, nil, true},
		{http.MethodPost, nil, false},
		{http.MethodPost, api.CIBRequest{Op: "query"}, true},
		{http.MethodPost, api.CIBRequest{Op: "modify"}, false},
	} {
		crashes.Store(1)
		client := NewCRMClient(dirs, time.Minute)
		if err := client.Call(t.Context(), c.method, "/v1/status", c.body, nil); (err == nil) != c.wantRetry {
			t.Errorf("%s %v: %v", c.method, c.body, err)
		}
		client.Close()
	}
}

func TestCRMClient_WaitsForThePermissionsOfANewSocket(t *testing.T) {
	dirs := paths.Dirs{Run: t.TempDir()}
	if err := os.WriteFile(dirs.Joined(), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	dial := func() error {
		results := []error{syscall.EACCES, nil}
		transport := &http.Transport{DialContext: func(context.Context, string, string) (_ net.Conn, err error) {
			err, results = results[0], results[1:]
			return nil, err
		}}
		_, err := awaitRestart(transport, dirs)(t.Context(), "unix", "")
		return err
	}
	if err := dial(); !errors.Is(err, syscall.EACCES) {
		t.Errorf("a user who cannot reach corosyncd either got %v", err)
	}
	corosyncd, err := net.Listen("unix", dirs.Socket("corosyncd"))
	if err != nil {
		t.Fatal(err)
	}
	defer corosyncd.Close()
	if err := dial(); err != nil {
		t.Errorf("an administrator got %v", err)
	}
}
