package ipc

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// limits keep clients from using up what the daemon and its other clients need. They are far above what any program needs that
// closes its connections.
type limits struct {
	perClient int // connections of a process, or of another node
	perUser   int // connections of a user other than root
	body      int64
	bodies    int64 // what all requests together may have sent and not got an answer for
}

var ordinary = limits{perClient: 256, perUser: 1024, body: maxBody, bodies: 2 * maxBody}

const (
	// idleTimeout closes a connection that has not been used for so long. Clients connect again.
	idleTimeout = 5 * time.Minute
	// bodyTimeout bounds how long a client may take to send a request.
	bodyTimeout = 2 * time.Minute
)

// crowd counts what the clients of a server use.
type crowd struct {
	limits
	mu    sync.Mutex
	open  map[string]int        // connections by client and user
	conns map[net.Conn][]string // for whom each one counts
	sent  atomic.Int64
}

func newCrowd(l limits) *crowd {
	return &crowd{limits: l, open: make(map[string]int), conns: make(map[net.Conn][]string)}
}

type refusalKey struct{}

// enter counts a new connection. If its client has too many, the requests that come over it are refused.
func (c *crowd) enter(ctx context.Context, conn net.Conn) context.Context {
	type share struct {
		who  string
		most int
	}
	var shares []share
	if cred, local := Peer(ctx); local {
		if cred.PID != 0 { // else it is in a container that this process cannot see into
			shares = append(shares, share{fmt.Sprintf("process %d", cred.PID), c.perClient})
		}
		if cred.UID != 0 {
			shares = append(shares, share{fmt.Sprintf("user %d", cred.UID), c.perUser})
		}
	} else if host, _, err := net.SplitHostPort(conn.RemoteAddr().String()); err == nil {
		shares = append(shares, share{host, c.perClient})
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range shares {
		c.open[s.who]++
		c.conns[conn] = append(c.conns[conn], s.who)
		if c.open[s.who] > s.most {
			ctx = context.WithValue(ctx, refusalKey{}, Errorf(1,
				"%s has more than %d connections to this daemon; close some first", s.who, s.most))
		}
	}
	return ctx
}

// leave is called when the state of a connection changes.
func (c *crowd) leave(conn net.Conn, state http.ConnState) {
	if state != http.StateClosed && state != http.StateHijacked {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, who := range c.conns[conn] {
		if c.open[who]--; c.open[who] == 0 {
			delete(c.open, who)
		}
	}
	delete(c.conns, conn)
}

// guard refuses what is too much.
func (c *crowd) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if refused, ok := r.Context().Value(refusalKey{}).(*Error); ok {
			w.Header().Set("Connection", "close")
			Fail(w, refused)
			return
		}
		if r.Body != http.NoBody {
			b := &body{ReadCloser: http.MaxBytesReader(w, r.Body, c.body), crowd: c, rc: http.NewResponseController(w)}
			defer func() { c.sent.Add(-b.n) }()
			_ = b.rc.SetReadDeadline(time.Now().Add(bodyTimeout))
			r.Body = b
		}
		next.ServeHTTP(w, r)
	})
}

// body counts what it reads.
type body struct {
	io.ReadCloser
	crowd *crowd
	rc    *http.ResponseController
	n     int64
}

func (b *body) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.n += int64(n)
	if b.crowd.sent.Add(int64(n)) > b.crowd.bodies {
		return 0, Errorf(1, "this daemon is receiving more than %d MiB of requests at once; try again later",
			b.crowd.bodies>>20)
	}
	if err != nil { // what the connection is read for from now on has no limit: that its client goes away
		_ = b.rc.SetReadDeadline(time.Time{})
	}
	return n, err
}
