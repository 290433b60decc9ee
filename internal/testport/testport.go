// Package testport reserves TCP ports for servers that a test starts later, or restarts.
package testport

import (
	"testing"

	"golang.org/x/sys/unix"
)

// Reserve returns a TCP port that stays reserved on every IPv4 address until the test ends.
//
// A port that is found by listening and closing again can be handed out by the kernel before the server binds it, to
// any process and also as the source port of a connection. Reserve instead keeps a socket bound with SO_REUSEADDR and
// never listens on it. The kernel then skips the port, but a server that also sets SO_REUSEADDR can listen there, as
// Go's listeners and PostgreSQL do.
func Reserve(t testing.TB) int {
	t.Helper()
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatalf("cannot reserve a port: %v", err)
	}
	t.Cleanup(func() { unix.Close(fd) })
	if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1); err != nil {
		t.Fatalf("cannot reserve a port: %v", err)
	}
	if err := unix.Bind(fd, &unix.SockaddrInet4{}); err != nil {
		t.Fatalf("cannot reserve a port: %v", err)
	}
	addr, err := unix.Getsockname(fd)
	if err != nil {
		t.Fatalf("cannot reserve a port: %v", err)
	}
	return addr.(*unix.SockaddrInet4).Port
}
