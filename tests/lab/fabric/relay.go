package fabric

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/mdlayher/packet"
	"golang.org/x/sys/unix"
)

// relayQueue bounds the frames that wait for one receiver. If there are more, they are lost, as in a router.
const relayQueue = 8192

// relay delays the frames of one sender. The filters drop these frames. The relay takes a copy where they come in, and
// sends it to the receiver later.
type relay struct {
	in   *packet.Conn
	work sync.WaitGroup

	mu    sync.Mutex    // guards the lanes, and their fields how and last
	lanes map[int]*lane // by receiver
}

// lane is the way to one receiver.
type lane struct {
	out   *packet.Conn
	pid   int // of the receiver, which gets a new port at each boot
	mac   net.HardwareAddr
	how   Impairment
	queue chan late
	last  time.Time // when the previous frame is due
}

type late struct {
	due   time.Time
	frame []byte
}

// tendRelay adapts the relay for the frames that a node sends on a link. Closing a packet socket can take a second,
// which would be an outage, so the relay and its lanes stay open until their nodes are unplugged.
func (f *Fabric) tendRelay(at cable) error {
	var errs []error
	for to, pid := range f.plugged {
		how := f.rules[direction{at.node, to, at.link}]
		if f.relays[at] == nil && how.delays() {
			in, err := listen(f.port(at.node, at.link))
			if err != nil {
				return err
			}
			r, own := &relay{in: in, lanes: map[int]*lane{}}, f.mac(at.node, at.link)
			f.relays[at] = r
			r.work.Go(func() { r.run(own) })
		}
		if r := f.relays[at]; r != nil {
			l := &lane{pid: pid, mac: f.mac(to, at.link), how: how}
			errs = append(errs, f.unlessDead(to, r.setLane(to, f.port(to, at.link), l)))
		}
	}
	return errors.Join(errs...)
}

func (how Impairment) delays() bool { return how.Delay > 0 || how.Jitter > 0 }

// setLane changes the lane to a receiver, or opens a new one on its port.
func (r *relay) setLane(to int, port string, l *lane) (err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	old := r.lanes[to]
	if old != nil {
		old.how = l.how
	}
	if old != nil && old.pid == l.pid || !l.how.delays() {
		return nil
	}
	if l.out, err = listen(port); err != nil {
		return err
	}
	if old != nil {
		close(old.queue)
	}
	r.lanes[to], l.queue = l, make(chan late, relayQueue)
	r.work.Go(l.run)
	return nil
}

func (f *Fabric) stopRelay(at cable) {
	if r := f.relays[at]; r != nil {
		delete(f.relays, at)
		r.in.Close()
		r.mu.Lock()
		for _, l := range r.lanes {
			close(l.queue)
		}
		clear(r.lanes)
		r.mu.Unlock()
		r.work.Wait()
	}
}

// run reads until the connection is closed.
func (r *relay) run(own net.HardwareAddr) {
	buf := make([]byte, 1<<16)
	for {
		n, _, err := r.in.ReadFrom(buf)
		if errors.Is(err, unix.ENETDOWN) { // the cable was pulled
			continue
		} else if err != nil {
			return
		}
		frame := buf[:n]
		// The socket also receives the frames that go to the node.
		if n < 14 || !bytes.Equal(frame[6:12], own) {
			continue
		}
		r.mu.Lock()
		for _, l := range r.lanes {
			if l.how.delays() && (frame[0]&1 == 1 || bytes.Equal(frame[:6], l.mac)) {
				l.put(bytes.Clone(frame))
			}
		}
		r.mu.Unlock()
	}
}

func (l *lane) put(frame []byte) {
	if rand.Float64() < l.how.Loss {
		return
	}
	due := time.Now().Add(l.how.Delay)
	if l.how.Jitter > 0 {
		due = due.Add(rand.N(l.how.Jitter))
	}
	if due.Before(l.last) {
		due = l.last
	}
	l.last = due
	select {
	case l.queue <- late{due, frame}:
	default:
	}
}

// run sends the frames when they are due, until the queue is closed.
func (l *lane) run() {
	defer l.out.Close()
	for f := range l.queue {
		time.Sleep(time.Until(f.due))
		// An error means that the cable is out, or that the relay is ending.
		l.out.WriteTo(f.frame, &packet.Addr{HardwareAddr: f.frame[:6]})
	}
}

// listen opens a port for whole frames. They bypass the filter that drops frames to the node.
func listen(port string) (*packet.Conn, error) {
	nic, err := net.InterfaceByName(port)
	if err != nil {
		return nil, err
	}
	conn, err := packet.Listen(nic, packet.Raw, unix.ETH_P_ALL, nil)
	if err != nil {
		return nil, fmt.Errorf("listen on %s: %w", port, err)
	}
	raw, err := conn.SyscallConn()
	if err == nil {
		err = setBypass(raw)
	}
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("listen on %s: %w", port, err)
	}
	return conn, nil
}

func setBypass(raw syscall.RawConn) error {
	var inner error
	err := raw.Control(func(fd uintptr) {
		inner = unix.SetsockoptInt(int(fd), unix.SOL_PACKET, unix.PACKET_QDISC_BYPASS, 1)
	})
	if err != nil {
		return err
	}
	return inner
}
