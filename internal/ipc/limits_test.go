package ipc

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
)

// limited starts a server with these limits. Requests to /wait are answered when release is closed.
func limited(t *testing.T, l limits) (socket string, release chan struct{}) {
	t.Helper()
	socket, release = filepath.Join(t.TempDir(), "d.sock"), make(chan struct{})
	listener, err := Listen(socket, 0o660)
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /echo", func(w http.ResponseWriter, r *http.Request) {
		var in word
		if err := Read(r, &in); err != nil {
			Fail(w, err)
			return
		}
		Reply(w, in)
	})
	mux.HandleFunc("POST /wait", func(w http.ResponseWriter, r *http.Request) {
		_, err := io.Copy(io.Discard, r.Body)
		Reply(w, err == nil)
		<-release
	})
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	who := func(ctx context.Context, c net.Conn) context.Context {
		cred, err := peerCred(c)
		if err != nil {
			t.Error(err)
		}
		return context.WithValue(ctx, credKey{}, cred)
	}
	go func() { done <- serveCrowd(ctx, listener, mux, slog.New(slog.DiscardHandler), who, newCrowd(l)) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	return socket, release
}

// A script that never closes its connections learns why it is refused, and what it has may still be used.
func TestServe_RefusesAClientWithTooManyConnections(t *testing.T) {
	socket, _ := limited(t, limits{perClient: 3, perUser: 100, body: 1000, bodies: 10000})
	first := NewClient(socket)
	defer first.Close()
	if err := first.Call(t.Context(), "POST", "/echo", word{"x"}, nil); err != nil {
		t.Fatal(err)
	}
	var idle []net.Conn
	for range 2 {
		c, err := net.Dial("unix", socket)
		if err != nil {
			t.Fatal(err)
		}
		idle = append(idle, c)
	}
	late := NewClient(socket)
	defer late.Close()
	if err := late.Call(t.Context(), "POST", "/echo", word{"x"}, nil); err == nil || !strings.Contains(err.Error(), "more than 3 connections") {
		t.Errorf("the fourth connection: %v", err)
	}
	if err := first.Call(t.Context(), "POST", "/echo", word{"x"}, nil); err != nil {
		t.Errorf("the first one: %v", err)
	}
	for _, c := range idle {
		c.Close()
	}
	for { // the server notices it soon
		err := late.Call(t.Context(), "POST", "/echo", word{"x"}, nil)
		if err == nil {
			break
		}
		if !strings.Contains(err.Error(), "more than 3 connections") {
			t.Fatal(err)
		}
	}
}

func TestServe_RefusesWhatIsTooMuchToKeep(t *testing.T) {
	socket, release := limited(t, limits{perClient: 100, perUser: 100, body: 1000, bodies: 1500})
	c := NewClient(socket)
	defer c.Close()
	if err := c.Call(t.Context(), "POST", "/echo", word{strings.Repeat("x", 2000)}, nil); err == nil || !strings.Contains(err.Error(), "too large") {
		t.Errorf("one large request: %v", err)
	}
	held := make(chan error)
	go func() { held <- c.Call(t.Context(), "POST", "/wait", word{strings.Repeat("x", 900)}, nil) }()
	for { // until the server has it
		err := c.Call(t.Context(), "POST", "/echo", word{strings.Repeat("x", 900)}, nil)
		if err != nil && strings.Contains(err.Error(), "at once") {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := c.Call(t.Context(), "POST", "/echo", word{"small"}, nil); err != nil {
		t.Errorf("a small request meanwhile: %v", err)
	}
	close(release)
	if err := <-held; err != nil {
		t.Error(err)
	}
	if err := c.Call(t.Context(), "POST", "/echo", word{strings.Repeat("x", 900)}, nil); err != nil {
		t.Errorf("when the other one has its answer: %v", err)
	}
}
