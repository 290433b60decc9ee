package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// nodeMain is process 1 of a node. It gets its orders through a pipe: first a line that describes the node, and then an
// empty line when the network is ready. When the pipe is closed, the node ends.
func nodeMain([]string) int {
	unix.CloseOnExec(room.LifeFD)
	unix.CloseOnExec(room.ReadyFD)
	ready := os.NewFile(room.ReadyFD, "ready")
	orders := bufio.NewReader(os.NewFile(room.LifeFD, "orders"))
	ended := children()
	if err := bootNode(orders, ready); err != nil {
		fmt.Fprintln(ready, err)
		return 1
	}
	ready.Close()
	go func() {
		orders.ReadByte()
		os.Exit(137)
	}()
	reapUntil(0, ended)
	return 0
}

// bootNode builds the node and starts its command.
func bootNode(orders *bufio.Reader, ready *os.File) error {
	line, err := orders.ReadBytes('\n')
	if err != nil {
		return fmt.Errorf("read the node's description: %w", err)
	}
	var n room.Machine
	if err := json.Unmarshal(line, &n); err != nil {
		return fmt.Errorf("read the node's description: %w", err)
	}
	if err := unix.Sethostname([]byte(n.Name)); err != nil {
		return fmt.Errorf("set the host name: %w", err)
	}
	console, err := os.OpenFile(n.Console, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer console.Close()
	if n.Cgroup != "" {
		if err := enterCgroup(n.Cgroup); err != nil {
			return err
		}
	}
	if err := buildRoot(n); err != nil {
		return fmt.Errorf("build the root of %s: %w", n.Name, err)
	}
	if err := os.WriteFile("/run/lab-boot", fmt.Appendln(nil, n.Boot), 0o644); err != nil {
		return err
	}
	if err := freezeVmstat(); err != nil {
		return err
	}
	if n.Cgroup != "" {
		err = prepareSystemd(n)
	} else {
		err = watchSysrq()
	}
	if err != nil {
		return err
	}
	if err := loopbackUp(); err != nil {
		return err
	}
	fmt.Fprintln(ready, "built")
	if _, err := orders.ReadBytes('\n'); err != nil {
		return fmt.Errorf("wait for the network: %w", err)
	}
	null, err := os.Open("/dev/null")
	if err != nil {
		return err
	}
	for fd, f := range map[int]*os.File{0: null, 1: console, 2: console} {
		if err := unix.Dup2(int(f.Fd()), fd); err != nil {
			return err
		}
	}
	if n.Cgroup != "" {
		fmt.Fprintln(ready, "ok")
		return execSystemd(n)
	}
	if len(n.Command) > 0 {
		if _, err := start(n.Command[0], n.Command[1:], n.Env); err != nil {
			return err
		}
	}
	fmt.Fprintln(ready, "ok")
	return nil
}

// freezeVmstat replaces the machine's memory counters with a copy. Otherwise a node would report the OOM kills and
// allocation stalls of other tests as its own, and its incidents would name them as the cause.
func freezeVmstat() error {
	const vmstat, frozen = "/proc/vmstat", "/run/lab-vmstat"
	counters, err := os.ReadFile(vmstat)
	if err != nil {
		return err
	}
	if err := os.WriteFile(frozen, counters, 0o444); err != nil {
		return err
	}
	if err := unix.Mount(frozen, vmstat, "", unix.MS_BIND, ""); err != nil {
		return fmt.Errorf("cannot cover %s: %w", vmstat, err)
	}
	return nil
}

// sysrq takes the place of /proc/sysrq-trigger, through which a node resets itself.
const sysrq = "/run/lab-sysrq"

// watchSysrq makes a write to /proc/sysrq-trigger end this node, and not the real machine.
func watchSysrq() error {
	const trigger = "/proc/sysrq-trigger"
	if !exists(trigger) {
		return nil // the kernel does not have it
	}
	if err := unix.Mkfifo(sysrq, 0o600); err != nil {
		return fmt.Errorf("make %s: %w", sysrq, err)
	}
	// It is opened for reading and writing. So opening does not wait for a writer, and reading does not end with the first
	// one.
	fifo, err := os.OpenFile(sysrq, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	if err := unix.Mount(sysrq, trigger, "", unix.MS_BIND, ""); err != nil {
		return fmt.Errorf("cover %s: %w", trigger, err)
	}
	go func() {
		var buf [1]byte
		for {
			n, err := fifo.Read(buf[:])
			if err != nil {
				return
			}
			switch buf[0] {
			case 'b', 'o', 'c':
				if n == 1 {
					syscall.Exit(138)
				}
			}
		}
	}()
	return nil
}
