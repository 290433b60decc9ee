package healthserver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/internal/health"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/internal/testport"
)

// node is a crmd with a database, whose last operation a test sets.
type node struct {
	task   atomic.Value
	probes atomic.Int32
	state  atomic.Value
	delay  time.Duration // of a probe
}

func (n *node) config(t *testing.T) Config {
	doc, err := cibxml.Parse(`<cib><configuration><crm_config><cluster_property_set id="o">
<nvpair id="r" name="replication-db" value="1 n1 - 1 1 n1 1"/></cluster_property_set></crm_config>
<resources><master id="m"><primitive id="db" provider="holdfast" type="postgres"/></master></resources>
</configuration></cib>`)
	if err != nil {
		t.Fatal(err)
	}
	n.task.Store("promote")
	n.state.Store(api.DatabasePrimary)
	return Config{Node: "n1", Log: slog.New(slog.DiscardHandler), Doc: func() *cibxml.Element { return doc },
		Settings: func() (string, string) { return "", "" },
		Spawn:    func(task func(context.Context)) { go task(t.Context()) },
		Probe: func(ctx context.Context, _ string) api.DatabaseProbe {
			n.probes.Add(1)
			select {
			case <-time.After(n.delay):
			case <-ctx.Done():
			}
			return api.DatabaseProbe{State: n.state.Load().(api.DatabaseState)}
		},
		Sample: func(context.Context, health.Target) (health.Facts, error) {
			op := cibxml.New("lrm_rsc_op", "operation", n.task.Load().(string), "call-id", "1", "rc-code", "0")
			return health.Facts{Node: "n1", Doc: doc, View: &api.View{Quorum: api.Quorum{Quorate: true}},
				Instances: map[string][]worker.Instance{"db": {{History: cibxml.New("lrm_resource").Append(op)}}}}, nil
		}}
}

func expect(t *testing.T, s *Server, method, target string, status int) {
	t.Helper()
	w := httptest.NewRecorder()
	s.ServeHTTP(w, httptest.NewRequest(method, target, nil))
	if w.Code != status {
		t.Errorf("%s %s: %d %s, want %d", method, target, w.Code, w.Body, status)
	}
}

func TestProbes_AreSharedAndFollowTheRole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &node{delay: 10 * time.Millisecond}
		s := New(n.config(t))
		for range 100 {
			expect(t, s, "GET", "/primary", 200)
		}
		if n.probes.Load() != 1 {
			t.Errorf("%d probes within one interval", n.probes.Load())
		}
		n.task.Store("demote")
		n.state.Store(api.DatabaseReplica)
		expect(t, s, "HEAD", "/health", 200) // the result "primary" must not count any more
		n.state.Store(api.DatabaseStopped)
		<-time.After(probeLifetime)
		expect(t, s, "OPTIONS", "/health", 503)
		expect(t, s, "POST", "/health", 405)
		expect(t, s, "GET", "/health?%zz", 400)
	})
}

func TestPrimary_DemotedWhileTheRequestWaitsForAProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &node{delay: time.Hour}
		s := New(n.config(t))
		time.AfterFunc(probeWait/2, func() { n.task.Store("demote") })
		expect(t, s, "GET", "/primary", 503)
	})
}

func TestLoopThatHangs_FailsEveryCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := (&node{}).config(t)
		cfg.Sample = func(ctx context.Context, _ health.Target) (health.Facts, error) {
			<-ctx.Done()
			return health.Facts{}, ctx.Err()
		}
		expect(t, New(cfg), "GET", "/primary", 503)
		expect(t, New(cfg), "GET", "/liveness", 503)
	})
}

// backlog is a listener with an endless queue of connections from one host.
type backlog struct {
	net.Listener
	from string
}

type fakeConn struct {
	net.Conn
	from   string
	closed bool
}

func (b *backlog) Accept() (net.Conn, error) { return &fakeConn{from: b.from}, nil }
func (c *fakeConn) Close() error             { c.closed = true; return nil }
func (c *fakeConn) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(c.from))
}

func TestListener_AFloodIsPacedAndEvictsOnlyItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		queue := &backlog{from: "192.0.2.1:1"}
		l := &limitedListener{Listener: queue}
		balancer, _ := l.Accept()
		queue.from = "192.0.2.2:1"
		accepted := 0
		for began := time.Now(); time.Since(began) < time.Second; accepted++ {
			l.Accept()
		}
		if accepted < 500 || accepted > 501+acceptBurst || len(l.open) != maxConnections {
			t.Errorf("%d connections were accepted in a second, and %d are open", accepted, len(l.open))
		}
		if balancer.(*connection).Conn.(*fakeConn).closed {
			t.Error("the connection of the other host was closed")
		}
	})
}

func TestRun_ListensOnceThePortIsFree(t *testing.T) {
	address := fmt.Sprintf("127.0.0.1:%d", testport.Reserve(t))
	other, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	cfg := (&node{}).config(t)
	rounds := make(chan struct{}, 1)
	cfg.Settings = func() (string, string) {
		select {
		case rounds <- struct{}{}:
		default:
		}
		return address, ""
	}
	s := New(cfg)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { s.Run(ctx); close(done) }()
	defer func() { cancel(); <-done }()
	for s.Listener().Error == "" {
		<-rounds
	}
	other.Close()
	for s.Listener().Error != "" {
		<-rounds
	}
	c, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_, err = io.WriteString(c, "OPTIONS / HTTP/1.0\r\n\r\n") // what "option httpchk" sends by default
	response, readErr := io.ReadAll(c)
	if err = errors.Join(err, readErr); err != nil || !strings.HasPrefix(string(response), "HTTP/1.0 200") {
		t.Errorf("%q (%v)", response, err)
	}
}
