package service

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/hcs/internal/web/broker"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/site"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

const (
	brokerSocket = "broker.sock"
	listenerFD   = 3
	nobody       = 65534
	startTimeout = 20 * time.Second
)

// jailDir is the root directory of the web server. It holds only the broker's socket.
func jailDir(dirs paths.Dirs) string { return filepath.Join(dirs.Run, "web", "jail") }

// makeJail closes the jail's parent, so that only root and the process inside reach the socket.
func makeJail(dirs paths.Dirs) error {
	jail := jailDir(dirs)
	return errors.Join(os.MkdirAll(jail, 0o755), os.Chmod(jail, 0o755), os.Chmod(filepath.Dir(jail), 0o700))
}

// serverConfig is the standard input of the web server. The server exits when that is closed.
type serverConfig struct {
	Cluster, Node, Address, Jail string
	Certificate                  certificate
}

// server is the process of the web server.
type server struct {
	config  serverConfig
	started time.Time
	process *os.Process
	exited  chan struct{}
	err     error // set when exited is closed
}

// openPort also binds an address that the node does not have yet, such as a floating one.
func openPort(address string) (*os.File, error) {
	config := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.SOL_IP, unix.IP_FREEBIND, 1) // else bind reports a missing address
		})
	}}
	listener, err := config.Listen(context.Background(), "tcp", address)
	if err != nil {
		return nil, err
	}
	defer listener.Close()
	return listener.(*net.TCPListener).File()
}

// startServer returns when the web server has given up its privileges.
func startServer(program string, config serverConfig) (*server, error) {
	port, err := openPort(config.Address)
	if err != nil {
		return nil, err
	}
	defer port.Close()
	cmd := exec.Command(program, "web", "https")
	cmd.Env, cmd.Stderr, cmd.ExtraFiles = broker.FilterEnv(os.Environ()), os.Stderr, []*os.File{port}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("cannot start the web server: %w", err)
	}
	s := &server{config: config, started: time.Now(), process: cmd.Process, exited: make(chan struct{})}
	timeout := time.AfterFunc(startTimeout, func() { _ = s.process.Kill() })
	if err = json.NewEncoder(stdin).Encode(config); err == nil {
		_, err = bufio.NewReader(stdout).ReadString('\n')
	}
	timeout.Stop()
	go func() {
		s.err = cmd.Wait()
		close(s.exited)
	}()
	if err != nil {
		s.stop()
		return nil, fmt.Errorf("cannot start the web server: %v; see the log", s.err)
	}
	return s, nil
}

// stop needs no grace period: the server has no state, and the broker runs the actions.
func (s *server) stop() {
	_ = s.process.Kill() // it may have exited
	<-s.exited
}

// ServeHTTPS is the process of the web server. It enters the jail before it reads from the network.
func ServeHTTPS(ctx context.Context, stdin io.Reader, stdout io.Writer, log *slog.Logger) error {
	var config serverConfig
	if err := json.NewDecoder(stdin).Decode(&config); err != nil {
		return fmt.Errorf("cannot read the configuration from hcs web serve: %w", err)
	}
	pair, err := tls.X509KeyPair(config.Certificate.Chain, config.Certificate.Key)
	if err != nil {
		return err
	}
	port := os.NewFile(listenerFD, "listener")
	listener, err := net.FileListener(port)
	if err != nil {
		return err
	}
	port.Close()
	activity := newActivity()
	socket, err := enterJail(config.Jail, log)
	if err != nil {
		return fmt.Errorf("cannot drop the privileges of the web server: %w", err)
	}
	fmt.Fprintln(stdout, "ready")
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() { // ends with the process
		_, _ = io.Copy(io.Discard, stdin)
		cancel()
	}()
	go activity.releaseWhenIdle(ctx, func() {})
	handler := site.NewHandler(site.Config{Broker: socket, Instance: "cluster " + config.Cluster,
		FormerInstance: config.Node, Secure: true})
	return site.Serve(ctx, listener, activity.track(handler), &pair, log)
}

// enterJail changes the root directory and becomes nobody, and returns the path of the broker's socket from there.
// Changing the uid without an exec also keeps other processes of nobody from reading this one's memory.
func enterJail(jail string, log *slog.Logger) (socket string, err error) {
	if os.Geteuid() != 0 {
		return filepath.Join(jail, brokerSocket), nil
	}
	_ = time.Local.String() // loads the time zone while its file can be read
	if err := errors.Join(syscall.Chroot(jail), os.Chdir("/")); err != nil {
		return "", err
	}
	if err = syscall.Setgid(nobody); errors.Is(err, syscall.EINVAL) {
		log.Warn("the web server keeps its uid: this user namespace maps no other user")
		return "/" + brokerSocket, nil
	}
	return "/" + brokerSocket, errors.Join(err, syscall.Setgroups(nil), syscall.Setuid(nobody))
}
