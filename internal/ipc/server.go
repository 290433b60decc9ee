package ipc

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-ha/holdfast/internal/rawio"
)

// maxBody bounds a request's body.
const maxBody = 256 << 20

// readHeaderTimeout bounds how long a client may take to send its request line and headers.
const readHeaderTimeout = 10 * time.Second

// stopGrace is how long requests in progress may take when the server stops.
const stopGrace = 2 * time.Second

// Listen opens a unix socket with the given mode. It replaces a socket that a dead daemon has left behind. If another
// daemon is still using the socket, it returns an error.
func Listen(path string, mode os.FileMode) (net.Listener, error) {
	if c, err := net.DialTimeout("unix", path, time.Second); err == nil {
		c.Close()
		return nil, fmt.Errorf("cannot listen on %s: another daemon is running there", path)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, fmt.Errorf("cannot listen on %s: %w", path, err)
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("cannot listen on %s: %w", path, err)
	}
	l, err := net.Listen("unix", path)
	if err != nil {
		return nil, fmt.Errorf("cannot listen on %s: %w", path, err)
	}
	if err := os.Chmod(path, mode); err != nil {
		l.Close()
		return nil, fmt.Errorf("cannot listen on %s: %w", path, err)
	}
	return l, nil
}

// Serve answers requests on l until ctx ends. Then it gives those in progress a short time to finish. Handlers get the
// client's credentials with Peer.
func Serve(ctx context.Context, l net.Listener, h http.Handler, log *slog.Logger) error {
	return ServeConn(ctx, l, h, log, func(ctx context.Context, c net.Conn) context.Context {
		cred, err := peerCred(c)
		if err != nil {
			cred = Cred{UID: unknownID, GID: unknownID}
		}
		return context.WithValue(ctx, credKey{}, cred)
	})
}

// ServeConn is like Serve, but handlers learn in another way who the client is.
func ServeConn(ctx context.Context, l net.Listener, h http.Handler, log *slog.Logger,
	connContext func(context.Context, net.Conn) context.Context) error {
	return serveCrowd(ctx, l, h, log, connContext, newCrowd(ordinary))
}

func serveCrowd(ctx context.Context, l net.Listener, h http.Handler, log *slog.Logger, connContext func(context.Context, net.Conn) context.Context, clients *crowd) error {
	srv := &http.Server{
		Handler:           clients.guard(h),
		ReadHeaderTimeout: readHeaderTimeout,
		IdleTimeout:       idleTimeout,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelWarn),
		ConnContext:       func(ctx context.Context, c net.Conn) context.Context { return clients.enter(connContext(ctx, c), c) },
		ConnState:         clients.leave,
		BaseContext:       func(net.Listener) context.Context { return ctx },
	}
	done := make(chan error, 1)
	go func() { done <- srv.Serve(rawio.Listen(l)) }()
	select {
	case err := <-done:
		return fmt.Errorf("serve %s: %w", l.Addr(), err)
	case <-ctx.Done():
	}
	stop, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopGrace)
	defer cancel()
	if err := srv.Shutdown(stop); err != nil {
		srv.Close()
	}
	<-done
	return nil
}

// Reply writes v as JSON. With nil, it answers with status 204.
func Reply(w http.ResponseWriter, v any) {
	if v == nil {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	// If this fails, the client is gone, and nobody needs the error.
	_ = json.NewEncoder(w).Encode(v)
}

// Fail writes err as the answer. An *Error keeps its code; every other error gets code 1.
func Fail(w http.ResponseWriter, err error) {
	var e *Error
	if !errors.As(err, &e) {
		e = &Error{Code: 1, Message: err.Error()}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusUnprocessableEntity)
	_ = json.NewEncoder(w).Encode(e)
}

// Read decodes the request's body into v, refusing unknown fields.
func Read(r *http.Request, v any) error {
	d := json.NewDecoder(r.Body)
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		return Errorf(65, "%s %s: request body: %v", r.Method, r.URL.Path, err)
	}
	return nil
}

// Stream sends values to a client that uses Watch.
type Stream struct {
	w   http.ResponseWriter
	enc *json.Encoder
	rc  *http.ResponseController
}

// NewStream starts a stream. It sends the headers at once.
func NewStream(w http.ResponseWriter) *Stream {
	w.Header().Set("Content-Type", "application/x-ndjson")
	s := &Stream{w: w, enc: json.NewEncoder(w), rc: http.NewResponseController(w)}
	_ = s.rc.Flush()
	return s
}

// Send writes one value and flushes it. An error means that the client is gone or too slow. A client that does not read for
// writeTimeout is disconnected, so that it cannot make the daemon use more and more memory.
func (s *Stream) Send(v any) error {
	return s.write(func() error { return s.enc.Encode(v) })
}

// Alive tells the client, by an empty line between the values, that there is nothing new. It returns the same errors as
// Send.
func (s *Stream) Alive() error {
	return s.write(func() error { _, err := io.WriteString(s.w, "\n"); return err })
}

func (s *Stream) write(do func() error) error {
	if err := s.rc.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	if err := do(); err != nil {
		return err
	}
	return s.rc.Flush()
}

// writeTimeout is how long a stream's client may leave a full socket buffer unread.
const writeTimeout = 10 * time.Second
