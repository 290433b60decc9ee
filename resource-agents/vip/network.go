package vip

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"

	"github.com/mdlayher/packet"
	"github.com/vishvananda/netlink"
	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// probes is how often the agent asks the network during the check.
const probes = 3

// wire gives access to the frames about neighbours on an interface. It is nil for an interface without hardware addresses,
// because there are no neighbours to ask or to tell.
type wire struct {
	conn *packet.Conn
	mac  net.HardwareAddr
	ifi  *net.Interface
	// everybody finds the broadcast address of an InfiniBand network; nil on Ethernet. The kernel makes the headers there.
	everybody func() (net.HardwareAddr, error)
}

// open gets access to the frames about neighbours for one address family.
func open(l link, v6 bool) (*wire, error) {
	a := l.Attrs()
	ifi := &net.Interface{Index: a.Index, Name: a.Name, MTU: a.MTU, HardwareAddr: a.HardwareAddr, Flags: a.Flags}
	switch {
	case a.Flags&net.FlagLoopback != 0 || a.RawFlags&unix.IFF_NOARP != 0:
		return nil, nil
	case len(a.HardwareAddr) == infinibandLen:
		return openDatagram(ifi, func() (net.HardwareAddr, error) { return broadcastOf(a.Name) })
	case len(a.HardwareAddr) != 6:
		return nil, nil
	}
	proto, cfg := etherARP, &packet.Config{}
	if v6 {
		proto = etherIPv6
		filter, err := bpf.Assemble([]bpf.Instruction{
			bpf.LoadAbsolute{Off: 14 + 6, Size: 1}, // next header
			bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: 58, SkipTrue: 4},
			bpf.LoadAbsolute{Off: 14 + 40, Size: 1}, // ICMPv6 type
			bpf.JumpIf{Cond: bpf.JumpEqual, Val: icmpAdvertise, SkipTrue: 1},
			bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: icmpSolicit, SkipTrue: 1},
			bpf.RetConstant{Val: 1500},
			bpf.RetConstant{Val: 0},
		})
		if err != nil {
			return nil, err
		}
		cfg.Filter = filter
	}
	conn, err := packet.Listen(ifi, packet.Raw, proto, cfg)
	if err != nil {
		return nil, fmt.Errorf("cannot open a packet socket on %s: %w", a.Name, err)
	}
	return &wire{conn: conn, mac: a.HardwareAddr, ifi: ifi}, nil
}

func (w *wire) close() {
	if w != nil {
		w.conn.Close()
	}
}

func (w *wire) send(frame []byte) error {
	if _, err := w.conn.WriteTo(frame, &packet.Addr{HardwareAddr: net.HardwareAddr(frame[:6])}); err != nil {
		return fmt.Errorf("cannot send on %s: %w", w.ifi.Name, err)
	}
	return nil
}

// announce tells the neighbours where the address is.
func (w *wire) announce(ip netip.Addr) error {
	if w == nil {
		return nil
	}
	if w.everybody != nil {
		return w.tellAll(ip)
	}
	for _, frame := range announcements(w.mac, ip) {
		if err := w.send(frame); err != nil {
			return err
		}
	}
	return nil
}

// file returns a second descriptor for the socket.
func (w *wire) file() (*os.File, error) {
	raw, err := w.conn.SyscallConn()
	if err != nil {
		return nil, err
	}
	var dup int
	var derr error
	if err := raw.Control(func(fd uintptr) { dup, derr = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0) }); err != nil {
		return nil, err
	}
	if derr != nil {
		return nil, derr
	}
	return os.NewFile(uintptr(dup), "packet socket"), nil
}

// AnnounceFlag makes this program announce an address to the neighbours. Announce reads the arguments after it.
const AnnounceFlag = "--announce"

// announceLater continues the announcements in a separate process, so that the start does not have to wait for them.
func announceLater(w *wire, l link, ip netip.Addr, n int, gap time.Duration) error {
	return w.startBackground(nil, strconv.Itoa(l.Attrs().Index), ip.String(), strconv.Itoa(n), gap.String())
}

// startBackground runs Announce in a process that outlives the action. That process also gets the socket. So it is the
// last one to close it, which takes the kernel about 10 ms.
func (w *wire) startBackground(stdin io.Reader, args ...string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	socket, err := w.file()
	if err != nil {
		return err
	}
	defer socket.Close()
	cmd := exec.Command(self, append([]string{AnnounceFlag}, args...)...)
	cmd.Stdin = stdin
	cmd.Dir, cmd.Env, cmd.ExtraFiles = "/", []string{}, []*os.File{socket}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return err
	}
	return cmd.Process.Release()
}

// maxAnnouncing bounds how long the process that announces may run.
const maxAnnouncing = time.Minute

// Announce is the work of that process. It ends at once when the address is gone. If it announced an address that is
// already on another node, the traffic would come here.
func Announce(args []string) error {
	if len(args) != 4 {
		return errors.New("announce: want interface index, address, count and gap")
	}
	if args[0] == handoverArg {
		return serveHandover(args[1], args[2], args[3])
	}
	index, err1 := strconv.Atoi(args[0])
	ip, err2 := netip.ParseAddr(args[1])
	n, err3 := strconv.Atoi(args[2])
	gap, err4 := time.ParseDuration(args[3])
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return fmt.Errorf("announce: %w", err)
	}
	end := time.Now().Add(maxAnnouncing)
	for i := 0; i < n && time.Now().Add(gap).Before(end); i++ {
		time.Sleep(gap)
		l, err := netlink.LinkByIndex(index)
		if err != nil {
			return nil
		}
		at, err := find(settings{ip: ip, nic: l.Attrs().Name})
		if err != nil || at == nil {
			return err
		}
		w, err := open(at, ip.Is6())
		if err != nil {
			return err
		}
		err = w.announce(ip)
		w.close()
		if err != nil {
			return err
		}
	}
	return nil
}

// probe asks the network who has the address, for the given time. It returns at the first answer, or nil if there is none.
// A release message of the previous holder ends the check early. An InfiniBand network is not asked.
func (w *wire) probe(ctx context.Context, ip netip.Addr, within time.Duration) (net.HardwareAddr, error) {
	if w == nil || w.everybody != nil || within == 0 {
		return nil, nil
	}
	end := time.Now().Add(within)
	buf := make([]byte, 2048)
	released := false
	for i := 0; i < probes && !released; i++ {
		if err := w.send(question(w.mac, ip)); err != nil {
			return nil, err
		}
		// The last question gets the same time for its answers as the others.
		if err := w.conn.SetReadDeadline(end.Add(-within * time.Duration(probes-1-i) / probes)); err != nil {
			return nil, err
		}
		for {
			n, _, err := w.conn.ReadFrom(buf)
			if errors.Is(err, os.ErrDeadlineExceeded) {
				break
			}
			if err != nil {
				return nil, err
			}
			if who := claims(buf[:n], w.mac, ip); who != nil {
				return who, nil
			}
			if !released && isRelease(buf[:n], w.mac, ip, within) {
				released = true
				if err := w.conn.SetReadDeadline(time.Now().Add(handoverGrace)); err != nil {
					return nil, err
				}
			}
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}
	return nil, nil
}
