package ipc

import (
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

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
	for method, wantRetry := range map[string]bool{http.MethodGet: true, http.MethodPost: false} {
		crashes.Store(1)
		client := NewCRMClient(dirs, time.Minute)
		if err := client.Call(t.Context(), method, "/v1/status", nil, nil); (err == nil) != wantRetry {
			t.Errorf("%s: %v", method, err)
		}
		client.Close()
	}
}
