package vip

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// A handover takes the duplicate check out of the pause of a planned move. The stop runs the check while the address
// still answers, removes the address, and leaves a process behind that answers one ARP probe with a release message.
// A start that receives the message ends its own check early. Without the message, the start does the full check.
const (
	// handoverArg follows AnnounceFlag on the command line of that process.
	handoverArg = "release"
	// handoverWindow is how long the result of the stop's check is valid.
	handoverWindow = 500 * time.Millisecond
	// handoverGrace is how long a start still listens for other answers after the release message.
	handoverGrace = 2 * time.Millisecond
	// maxHandoverCheck bounds the time that the check may add to a stop.
	maxHandoverCheck = time.Second

	releaseMagic = "holdfast1"
	arpFrameLen  = 14 + 28 // without padding
)

// releaseFrame tells the sender of a probe that ip was removed, after no other host had answered for it for the
// duration checked. It is a unicast ARP reply from 0.0.0.0, which claims no address and changes no ARP cache.
func releaseFrame(mac, to net.HardwareAddr, ip netip.Addr, checked time.Duration) []byte {
	f := append(ethernet(to, mac, etherARP), arpMessage(arpReply, mac, netip.IPv4Unspecified(), to, ip)...)
	f = binary.BigEndian.AppendUint64(append(f, releaseMagic...), uint64(checked))
	return append(f, make([]byte, 60-len(f))...)
}

// isRelease reports whether a frame releases ip to mac after a check of at least the given duration.
func isRelease(frame []byte, mac net.HardwareAddr, ip netip.Addr, within time.Duration) bool {
	const end = arpFrameLen + len(releaseMagic)
	if !ip.Is4() || len(frame) < end+8 {
		return false
	}
	checked := time.Duration(binary.BigEndian.Uint64(frame[end:]))
	return checked >= within && bytes.Equal(frame[:end], releaseFrame(frame[6:12], mac, ip, checked)[:end])
}

// removeWithHandover removes the address. If the handover cannot be prepared, the next start is only slower.
func removeWithHandover(ctx context.Context, c *ocf.Call, at link, s settings) error {
	within := c.Duration("duplicate_check")
	if !s.ip.Is4() || within <= handoverGrace || within > min(maxHandoverCheck, c.Timeout()/10) || !carrier(at) {
		return remove(at, s)
	}
	w, err := open(at, false)
	if err != nil || w == nil {
		return remove(at, s)
	}
	defer w.close()
	if w.everybody != nil {
		return remove(at, s)
	}
	wait, proceed, err := os.Pipe()
	if err != nil {
		return remove(at, s)
	}
	defer proceed.Close()
	// The process starts during the check, so that it is ready when the address is removed.
	err = w.startBackground(wait, handoverArg, w.mac.String(), s.ip.String(), within.String())
	wait.Close()
	unique := err == nil && conflict(ctx, w, s.ip, within) == nil
	if err := remove(at, s); err != nil {
		return err
	}
	if unique {
		_, _ = proceed.Write([]byte{1}) // fails only if the process is gone
	}
	return nil
}

// serveHandover is the background process of a stop. It has the packet socket as descriptor 3, and exits without
// sending anything unless the stop confirms the removal on stdin.
func serveHandover(macText, ipText, checkedText string) error {
	mac, err1 := net.ParseMAC(macText)
	ip, err2 := netip.ParseAddr(ipText)
	checked, err3 := time.ParseDuration(checkedText)
	if err := errors.Join(err1, err2, err3); err != nil {
		return fmt.Errorf("invalid handover arguments: %w", err)
	}
	// The window is counted from before the check ends, so that a stalled process cannot extend it.
	end := time.Now().Add(checked + handoverWindow)
	if _, err := io.ReadFull(os.Stdin, make([]byte, 1)); err != nil {
		return nil
	}
	socket := os.NewFile(3, "packet socket")
	defer socket.Close()
	if err := socket.SetReadDeadline(end); err != nil {
		return err
	}
	for buf := make([]byte, 2048); ; {
		n, err := socket.Read(buf)
		if err != nil {
			return nil
		}
		who := claims(buf[:n], mac, ip)
		if who == nil {
			continue
		}
		// Only the first prober gets the release, and only if no host has taken the address, this one included.
		if !bytes.HasPrefix(buf[:n], question(who, ip)[:arpFrameLen]) {
			return nil
		}
		if at, err := find(settings{ip: ip}); err != nil || at != nil || time.Now().After(end) {
			return err
		}
		_, err = socket.Write(releaseFrame(mac, who, ip, checked))
		return err
	}
}
