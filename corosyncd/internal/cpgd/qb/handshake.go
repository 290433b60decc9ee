// Package qb is the server side of libqb's IPC over shared memory.
//
// libqb's other transport, sockets, is not offered: a client that polls would not notice that the server has died.
package qb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/rawio"
)

// MaxMessage is the size limit of all messages. Corosync's libraries ask for exactly this.
const MaxMessage = 1 << 20

const (
	helloSize        = 24
	helloID          = math.MaxUint32
	answerSize       = 12328
	answerNames      = 40
	pathSize         = 4096
	transportShm     = 1
	addressSize      = 108
	handshakeTimeout = 10 * time.Second
)

// Listen opens the abstract socket of a service. libqb pads the name to the full length of the address.
func Listen(service string) (*net.UnixListener, error) {
	name := "@" + service + strings.Repeat("\x00", addressSize-1-len(service))
	l, err := net.ListenUnix("unix", &net.UnixAddr{Net: "unix", Name: name})
	if errors.Is(err, unix.EADDRINUSE) {
		return nil, fmt.Errorf("cannot listen on the socket @%s: Corosync or another cpgd is running", service)
	}
	return l, err
}

// Accept performs the handshake on a new socket, and creates the connection's files below dir. admit returns 0, or
// the errno that refuses the client. After an error the socket is closed.
func Accept(socket *net.UnixConn, dir string, admit func(*unix.Ucred) unix.Errno) (_ *Conn, err error) {
	c := &Conn{socket: rawio.Conn(socket), wake: make(chan struct{}, 1), maxBacklog: maxBacklog}
	defer func() {
		if err != nil {
			c.release()
		}
	}()
	if c.Peer, err = readCredentials(socket); err != nil {
		return nil, err
	}
	_ = socket.SetDeadline(time.Now().Add(handshakeTimeout)) // fails only for a closed socket, like the read
	hello := make([]byte, helloSize)
	if _, err := io.ReadFull(socket, hello); err != nil {
		return nil, err
	}
	if binary.NativeEndian.Uint32(hello) != helloID {
		return nil, errors.New("invalid libqb handshake")
	}
	answer := make([]byte, answerSize)
	refusal := admit(c.Peer)
	if refusal != 0 {
		err = refusal
	} else if err = c.createRings(dir, answer[answerNames:]); err != nil {
		refusal = unix.ENOMEM
	}
	for offset, value := range map[int]uint32{0: helloID, 8: answerSize, 16: -uint32(refusal), 24: transportShm,
		28: MaxMessage} {
		binary.NativeEndian.PutUint32(answer[offset:], value)
	}
	if _, failed := socket.Write(answer); err != nil || failed != nil {
		return nil, errors.Join(err, failed)
	}
	return c, socket.SetDeadline(time.Time{})
}

func readCredentials(socket *net.UnixConn) (cred *unix.Ucred, err error) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return nil, err
	}
	control := raw.Control(func(fd uintptr) {
		cred, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
	})
	return cred, errors.Join(control, err)
}

// createRings makes the three rings and writes their names. The directory stays the server's, so that the client
// cannot replace a file.
func (c *Conn) createRings(parent string, names []byte) (err error) {
	if c.dir, err = os.MkdirTemp(parent, fmt.Sprintf("qb-%d-%d-", os.Getpid(), c.Peer.Pid)); err != nil {
		return err
	}
	rings := [...]**ring{&c.requests, &c.responses, &c.events}
	for i, kind := range [...]string{"request", "response", "event"} {
		name := filepath.Join(c.dir, "qb-"+kind)
		copy(names[i*pathSize:], name)
		if *rings[i], err = createRing(name, c.Peer); err != nil {
			return err
		}
	}
	return os.Chmod(c.dir, 0o711)
}
