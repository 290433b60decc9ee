package testport

import (
	"errors"
	"net"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

func TestReserve_HoldsThePortAcrossRestartsOfAServer(t *testing.T) {
	port := Reserve(t)
	for range 2 {
		l, err := net.Listen("tcp4", "127.0.0.1:"+strconv.Itoa(port))
		if err != nil {
			t.Fatalf("a server cannot listen on the reserved port: %v", err)
		}
		l.Close()

		fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
		if err != nil {
			t.Fatal(err)
		}
		err = unix.Bind(fd, &unix.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}})
		unix.Close(fd)
		if !errors.Is(err, unix.EADDRINUSE) {
			t.Fatalf("bind without SO_REUSEADDR while the server is down: got %v, want EADDRINUSE", err)
		}
	}
}
