package ipc

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// The kernel takes the connection and the request of a daemon that was stopped.
func TestImpatientClient_GivesUpOnADaemonThatStandsStill(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "crmd.sock")
	l, err := Listen(socket, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	err = NewImpatientClient(socket, 60*time.Millisecond).Call(t.Context(), http.MethodPost, "/change", 1, nil)
	var e *Error
	if !errors.As(err, &e) || e.Code != codeTimeout || !strings.HasPrefix(err.Error(), "crmd ("+socket+") has not answered for 60ms") {
		t.Errorf("%v", err)
	}
}

func TestImpatientClient_WaitsForADaemonThatWorks(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "crmd.sock")
	l, err := Listen(socket, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	client := NewImpatientClient(socket, 2*time.Second)
	// Each question ends its connection, so that the handler can count them.
	transport := client.http.Transport.(*impatient)
	dial, connected := transport.DialContext, make(chan struct{}, 100)
	transport.DisableKeepAlives = true
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		connected <- struct{}{}
		return dial(ctx, network, address)
	}
	go Serve(t.Context(), l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for range aliveTries + 2 {
			select {
			case <-connected:
			case <-r.Context().Done():
				return
			}
		}
		Reply(w, "done")
	}), slog.New(slog.DiscardHandler))
	var answer string
	if err := client.Call(t.Context(), http.MethodGet, "/slow", nil, &answer); err != nil || answer != "done" {
		t.Errorf("%q, %v", answer, err)
	}
}
