package ipc

import (
	"errors"
	"log/slog"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func impatientAt(socket string, timeout time.Duration) *Client {
	c := NewImpatientClient(socket)
	c.http.Transport.(*impatient).timeout = timeout
	return c
}

// The kernel takes the connection and the request of a daemon that was stopped.
func TestImpatientClient_GivesUpOnADaemonThatStandsStill(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "crmd.sock")
	l, err := Listen(socket, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	err = impatientAt(socket, 10*time.Millisecond).Call(t.Context(), http.MethodPost, "/change", 1, nil)
	var e *Error
	if !errors.As(err, &e) || e.Code != codeTimeout || !strings.HasPrefix(err.Error(), "crmd ("+socket+") has not answered for 60ms") {
		t.Errorf("%v", err)
	}
}

func TestImpatientClient_WaitsForADaemonThatWorks(t *testing.T) {
	const timeout = 300 * time.Millisecond
	socket := filepath.Join(t.TempDir(), "crmd.sock")
	l, err := Listen(socket, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	go Serve(t.Context(), l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep((aliveTries + 2) * timeout)
		Reply(w, "done")
	}), slog.New(slog.DiscardHandler))
	var answer string
	if err := impatientAt(socket, timeout).Call(t.Context(), http.MethodGet, "/slow", nil, &answer); err != nil || answer != "done" {
		t.Errorf("%q, %v", answer, err)
	}
}
