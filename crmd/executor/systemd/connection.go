package systemd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/dbus"
	godbus "github.com/godbus/dbus/v5"

	"github.com/holdfast-ha/holdfast/internal/retry"
)

// privateSocket is where systemd answers root directly, as it does for systemctl.
const privateSocket = "/run/systemd/private"

// dialSystemd bypasses the D-Bus daemon if it can. An outage of that daemon would fail the monitor of every unit, then
// its stop, and get the node fenced.
func dialSystemd(ctx context.Context) (*godbus.Conn, error) {
	if _, err := os.Stat(privateSocket); err != nil || os.Geteuid() != 0 || os.Getenv("DBUS_SYSTEM_BUS_ADDRESS") != "" {
		return godbus.ConnectSystemBus(godbus.WithContext(ctx))
	}
	socket, err := net.Dial("unix", privateSocket)
	if err != nil {
		return nil, err
	}
	conn, err := godbus.NewConn(boundedSocket{socket}, godbus.WithContext(ctx))
	if err != nil {
		return nil, errors.Join(err, socket.Close())
	}
	if err = conn.Auth([]godbus.Auth{godbus.AuthExternal("0")}); err == nil {
		err = awaitFirstReply(ctx, conn)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// boundedSocket closes when a stalled systemd has let its buffer fill up. A write would otherwise outlast any timeout.
type boundedSocket struct{ net.Conn }

func (s boundedSocket) Write(data []byte) (int, error) {
	_ = s.SetWriteDeadline(time.Now().Add(time.Second)) // if the socket is closed, the write fails too
	n, err := s.Conn.Write(data)
	if err != nil {
		s.Close()
		return n, fmt.Errorf("%w: %w", syscall.EPIPE, err)
	}
	return n, nil
}

// awaitFirstReply pings systemd until it answers. If systemd reads a call together with the end of the authentication,
// it leaves that call in its buffer until the next one arrives.
func awaitFirstReply(ctx context.Context, conn *godbus.Conn) error {
	for timeout := 10 * time.Millisecond; ; timeout *= 2 {
		attempt, cancel := context.WithTimeout(ctx, timeout)
		err := conn.Object(busName, managerPath).CallWithContext(attempt, "org.freedesktop.DBus.Peer.Ping", 0).Err
		if cancel(); !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return err
		}
	}
}

// isDirect reports whether a connection bypasses the D-Bus daemon, which would have given it a name.
func isDirect(conn *godbus.Conn) bool { return conn.Names()[0] == "" }

// connection is the connection for operations.
type connection struct {
	*dbus.Conn
	manager godbus.BusObject // for the methods that go-systemd lacks
}

func (c *Client) openConnection() (conn *connection, err error) {
	conn = &connection{}
	conn.Conn, err = dbus.NewConnection(func() (*godbus.Conn, error) {
		raw, err := c.o.Dial(c.open)
		if err == nil {
			conn.manager = raw.Object(busName, managerPath)
		}
		return raw, err
	})
	return conn, err
}

// errNoBus is the error of every operation while D-Bus is not available.
var errNoBus = errors.New("no connection to D-Bus")

// connect returns a working connection. If the bus hangs, only the caller that is connecting loses time.
func (c *Client) connect(ctx context.Context) (*connection, error) {
	c.mu.Lock()
	conn := c.conn
	c.mu.Unlock()
	if conn != nil && conn.Connected() {
		return conn, nil
	}
	made := c.dials.DoChan("bus", func() (any, error) {
		conn, err := c.openConnection()
		if err != nil {
			return nil, err
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.open.Err() != nil {
			conn.Close()
			return nil, c.open.Err()
		}
		if c.conn != nil {
			c.conn.Close()
		}
		c.conn = conn
		return conn, nil
	})
	select {
	case r := <-made:
		if r.Err != nil {
			return nil, fmt.Errorf("%w: %w", errNoBus, r.Err)
		}
		return r.Val.(*connection), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// maxPause is the longest pause before a call is repeated.
const maxPause = 500 * time.Millisecond

// withBus runs an idempotent operation, and repeats it while systemd re-executes or the bus restarts.
func (c *Client) withBus(ctx context.Context, op func(*connection) error) error {
	var conn *connection
	transient := func(err error) bool { return c.IsInit() && (conn == nil || !conn.Connected() || isDropped(err)) }
	return retry.Do(ctx, maxPause, transient, func() (err error) {
		if conn, err = c.connect(ctx); err != nil {
			return err
		}
		return op(conn)
	})
}

// isDropped reports whether a call has failed without an answer from systemd.
func isDropped(err error) bool {
	var call godbus.Error
	if !errors.As(err, &call) {
		return errors.Is(err, io.EOF) || errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET)
	}
	switch strings.TrimPrefix(call.Name, "org.freedesktop.DBus.Error.") {
	case "NoReply", "Disconnected", "ServiceUnknown", "NameHasNoOwner", "TimedOut", "Timeout", "LimitsExceeded",
		"Spawn.ChildExited":
		return true
	}
	return false
}
