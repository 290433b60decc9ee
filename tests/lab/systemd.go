package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// SystemdMissing says why nodes cannot run systemd on this machine, or returns "".
func SystemdMissing() string {
	if why := room.Missing(); why != "" {
		return "no lab on this machine: " + why
	}
	if room.Mapped() {
		return "nodes with systemd need root"
	}
	if _, err := os.Stat(room.Systemd); err != nil {
		return "systemd is not installed"
	}
	if _, err := room.Cgroup(); err != nil {
		return "nodes with systemd need a cgroup: " + err.Error()
	}
	return ""
}

// bootTimeout bounds the boot and the shutdown of a node with systemd, which take about a second each.
const bootTimeout = 3 * time.Minute

// WaitBooted waits until the node's systemd has run all jobs of the boot.
func (n *Node) WaitBooted(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, bootTimeout)
	defer cancel()
	for {
		r, err := n.Run(ctx, "systemctl", "is-system-running")
		state := strings.TrimSpace(r.Stdout)
		if state == "running" || state == "degraded" {
			return nil
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
			return errors.Join(fmt.Errorf("%s has not booted: %s %s", n.Name, state, r.Stderr), err)
		}
	}
}

// Reboot has systemd shut the node down, powers it on again, and waits for the boot.
func (n *Node) Reboot(ctx context.Context) error {
	n.mu.Lock()
	l := n.life
	n.mu.Unlock()
	if l == nil {
		return fmt.Errorf("cannot reboot %s: %w", n.Name, ErrOff)
	}
	// The shutdown may kill the command before it exits.
	_, err := n.Exec(ctx, "systemctl", "start", "--no-block", "--job-mode=replace-irreversibly", "reboot.target")
	select {
	case <-l.dead:
	case <-time.After(bootTimeout):
		return errors.Join(fmt.Errorf("%s has not shut down within %s", n.Name, bootTimeout), err)
	}
	if err := n.PowerOn(ctx); err != nil {
		return err
	}
	return n.WaitBooted(ctx)
}

// readJournal returns the end of systemd's journal, or "" for a node that is off or has no systemd.
func (n *Node) readJournal() string {
	if n.machine.Cgroup == "" {
		return ""
	}
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	r, _ := n.Run(ctx, "journalctl", "--no-pager", "--merge", "--output=short-precise", "--lines=200")
	return r.Stdout
}
