package fabric

import (
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/tests/lab/enter"
)

// ethtoolValue is struct ethtool_value of linux/ethtool.h.
type ethtoolValue struct{ cmd, data uint32 }

// disableOffloads makes a sender complete its frames if a rule needs that. A relayed copy would be broken otherwise,
// and an MTU would drop whole batches of TCP segments that each fit it.
func (f *Fabric) disableOffloads(at cable) error {
	for d, how := range f.rules {
		if d.from == at.node && d.link == at.link && (how.Delay > 0 || how.Jitter > 0 || how.MTU > 0) {
			return enter.Do(f.plugged[at.node], enter.Net, func() error { return plainFrames(f.NIC(at.link)) })
		}
	}
	return nil
}

// plainFrames switches off the features that leave checksums and segmentation to the receiver's interface.
func plainFrames(nic string) error {
	s, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(s)
	for _, cmd := range []uint32{unix.ETHTOOL_STSO, unix.ETHTOOL_SGSO, unix.ETHTOOL_STXCSUM} {
		value := ethtoolValue{cmd: cmd}
		// struct ifreq with a pointer in its union, which x/sys/unix keeps to itself.
		var req struct {
			name [unix.IFNAMSIZ]byte
			data unsafe.Pointer
			_    [16]byte
		}
		copy(req.name[:unix.IFNAMSIZ-1], nic)
		req.data = unsafe.Pointer(&value)
		if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(s), unix.SIOCETHTOOL, uintptr(unsafe.Pointer(&req))); errno != 0 {
			return fmt.Errorf("ethtool %#x on %s: %w", cmd, nic, errno)
		}
	}
	return nil
}
