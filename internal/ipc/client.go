// Package ipc lets the commands and daemons of a node talk to each other: HTTP with JSON over a unix socket.
package ipc

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/exitcode"
	"github.com/holdfast-ha/holdfast/internal/rawio"
	"github.com/holdfast-ha/holdfast/internal/slowwait"
)

// Error is the body of every answer that reports a failure.
type Error = exitcode.Error

// Errorf makes an Error.
func Errorf(code int, format string, args ...any) *Error {
	return exitcode.Errorf(code, format, args...)
}

// Pacemaker's exit codes for "no such daemon" and "insufficient privileges".
const (
	codeNotConnected = 102
	codeDenied       = 4
)

// ErrClosed is the cause when the user may not even open the daemon's socket.
var ErrClosed = errors.New("only root and the members of the group " + AdminGroup + " may connect to it")

// dialTimeout bounds the time for connecting. A local socket does not accept connections when its daemon hangs and its
// backlog is full.
const dialTimeout = 5 * time.Second

// maxReply bounds how much of an answer a client reads. A CIB of 10,000 resources with history is much smaller.
const maxReply = 512 << 20

// Client calls the daemon behind one socket. Use NewClient to make one. Its methods are safe for concurrent use.
type Client struct {
	who  string // name of the daemon, for errors
	http *http.Client
	// readRetries is how often a read is retried when the daemon exits before it answers.
	readRetries int
}

// NewClient makes a client for the socket. It connects when it is first used.
func NewClient(socket string) *Client {
	d := net.Dialer{Timeout: dialTimeout}
	who := strings.TrimSuffix(filepath.Base(socket), ".sock") + " (" + socket + ")"
	return NewClientOn(who, &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			c, err := d.DialContext(ctx, "unix", socket)
			if err != nil {
				return nil, err
			}
			return rawio.Conn(c), nil
		},
		MaxIdleConnsPerHost: 4,
		IdleConnTimeout:     30 * time.Second,
		DisableCompression:  true,
	})
}

// NewClientOn makes a client that reaches its daemon in another way. who is the name of the daemon in errors.
func NewClientOn(who string, transport http.RoundTripper) *Client {
	return &Client{who: who, http: &http.Client{Transport: transport}}
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Call sends in as JSON (nothing if it is nil) and reads the answer into out (which may be nil). If the daemon reports a
// failure, the error is that *Error. If the daemon is not running, it is an *Error with code 102. If this user may not open
// the socket, it is an *Error with code 4 whose cause is ErrClosed.
func (c *Client) Call(ctx context.Context, method, path string, in, out any) error {
	resp, err := c.do(ctx, method, path, in)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	defer io.Copy(io.Discard, io.LimitReader(resp.Body, 1<<16))
	if out == nil {
		return nil
	}
	if err := json.NewDecoder(io.LimitReader(resp.Body, maxReply)).Decode(out); err != nil {
		return wrapReadError(ctx, method, path, err)
	}
	return nil
}

// wrapReadError prefers the reason why ctx has ended. That closes the connection, and net/http tells only the first
// failing read why.
func wrapReadError(ctx context.Context, method, path string, err error) error {
	return fmt.Errorf("%s %s: reading the answer: %w", method, path, cmp.Or(context.Cause(ctx), err))
}

func (c *Client) do(ctx context.Context, method, path string, in any) (*http.Response, error) {
	defer slowwait.Begin(ctx, slowwait.Wait{For: "an answer from " + c.who, Request: in})()
	for retries := c.readRetries; ; {
		resp, err := c.send(ctx, method, path, in)
		if isRead(method, in) && retries > 0 && isConnectionLost(err) {
			retries--
			continue
		}
		simpler, ok := forOlder(in, err)
		if !ok {
			return resp, err
		}
		in = simpler
	}
}

func (c *Client) send(ctx context.Context, method, path string, in any) (*http.Response, error) {
	var body io.Reader
	if in != nil {
		raw, err := json.Marshal(in)
		if err != nil {
			return nil, fmt.Errorf("%s %s: %w", method, path, err)
		}
		body = bytes.NewReader(raw)
	}
	req, err := http.NewRequestWithContext(ctx, method, "http://node"+path, body)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", method, path, err)
	}
	pass(ctx, req)
	passTimeout(ctx, req)
	resp, err := c.http.Do(req)
	if err != nil {
		if e := (*Error)(nil); errors.As(err, &e) && e.Code == codeTimeout && ctx.Err() == nil {
			return nil, e
		}
		var op *net.OpError
		if errors.As(err, &op) && op.Op == "dial" && errors.Is(err, fs.ErrPermission) {
			e := Errorf(codeDenied, "Permission denied: %s refuses this user; %v", c.who, ErrClosed)
			e.Cause = ErrClosed
			return nil, e
		}
		if errors.As(err, &op) && op.Op == "dial" {
			return nil, Errorf(codeNotConnected, "%s is not running: %v", c.who, op.Err)
		}
		return nil, fmt.Errorf("%s %s: %w", method, path, err)
	}
	if resp.StatusCode/100 == 2 {
		return resp, nil
	}
	defer resp.Body.Close()
	e := &Error{}
	raw, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	if json.Unmarshal(raw, e) != nil || e.Message == "" {
		e = Errorf(1, "%s %s: %s", method, path, resp.Status)
		if resp.StatusCode == http.StatusNotFound {
			return nil, unknownRoute{e}
		}
	}
	return nil, e
}

// unknownRoute is the answer of a daemon that does not have the requested path.
type unknownRoute struct{ err *Error }

func (u unknownRoute) Error() string { return u.err.Error() }
func (u unknownRoute) Unwrap() error { return u.err }

// IsUnknownRoute reports whether a call failed because the daemon, usually an older version, lacks the path.
func IsUnknownRoute(err error) bool { return errors.As(err, new(unknownRoute)) }

// Watch reads a stream of values and passes each one to fn. It ends when fn fails, when the context ends, or when the
// stream ends. In the last case it returns io.EOF.
func Watch[T any](ctx context.Context, c *Client, path string, fn func(T) error) error {
	return WatchAlive(ctx, c, path, func() {}, fn)
}

// WatchAlive is like Watch. It also calls alive, before fn, whenever the daemon has sent anything: a value, or the message
// that there is nothing new (Stream.Alive).
func WatchAlive[T any](ctx context.Context, c *Client, path string, alive func(), fn func(T) error) error {
	resp, err := c.do(ctx, http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	dec := json.NewDecoder(&sounding{resp.Body, alive})
	for {
		var v T
		if err := dec.Decode(&v); err != nil {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if errors.Is(err, io.ErrUnexpectedEOF) {
				return io.EOF
			}
			return err
		}
		if err := fn(v); err != nil {
			return err
		}
	}
}

// sounding is a reader that calls a function whenever data arrives.
type sounding struct {
	io.Reader
	alive func()
}

func (s *sounding) Read(p []byte) (int, error) {
	n, err := s.Reader.Read(p)
	if n > 0 {
		s.alive()
	}
	return n, err
}
