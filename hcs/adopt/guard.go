package adopt

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/procfs"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/sbd/guard"
	"github.com/holdfast-ha/holdfast/sbd/sbdconf"
	"github.com/holdfast-ha/holdfast/sbd/sbddisk"
	"github.com/holdfast-ha/holdfast/sbd/sbdhost"
)

// Both stacks have sbd with the same settings, disks and watchdog, and only one of the two can have the watchdog. So the old one ends in order with its
// resource manager, and the new one starts with the other stack. A message that was written for this node in between counts.
const (
	ourGuard = "holdfast-sbd.service"
	guardPid = "/run/sbd.pid"
)

// guarded reports whether sbd guards the nodes of a cluster.
func guarded(doc *cibxml.Element) bool {
	on, err := value.Bool(cib.Option(cib.Section(doc, "crm_config"), "have-watchdog"))
	return err == nil && on
}

// guardable finds what would keep this node from being guarded by both.
func guardable(ctx context.Context, s *session.Session, node string) error {
	if peerProgram(s, "sbd") == "" {
		return session.Fail(api.CodeConfig, "sbd is not installed on %s, but the other nodes use it", node)
	}
	if err := sbdhost.This().Change(ctx, node, api.GuardChange{Enable: true, Check: true, AnyWatchdog: true}); err != nil {
		return session.Fail(api.CodeConfig, "cannot read the sbd settings on %s: %v", node, err)
	}
	return nil
}

// isPacemakerSyncedWithSBD reports whether the running pacemakerd waits for sbd at its start and shutdown. That depends
// on its environment, which the settings file may no longer match, and on a default that is set when it is built.
func isPacemakerSyncedWithSBD() bool {
	processes, _ := procfs.AllProcs() // without them there is no pacemakerd to wait for
	for _, p := range processes {
		if name, _ := p.Comm(); name != "pacemakerd" {
			continue
		}
		environment, _ := p.Environ()
		features, _ := exec.Command(fmt.Sprintf("/proc/%d/exe", p.PID), "--features").Output()
		return isSyncConfigured(environment, string(features))
	}
	return false
}

// isSyncConfigured interprets the environment of pacemakerd and the output of "pacemakerd --features".
func isSyncConfigured(environment []string, features string) bool {
	for _, variable := range environment {
		if text, found := strings.CutPrefix(variable, "SBD_SYNC_RESOURCE_STARTUP="); found {
			if on, err := value.Bool(text); err == nil {
				return on
			}
		}
	}
	return slices.Contains(strings.Fields(features), "default-sbd-sync")
}

// guardEnd bounds the orderly end of sbd.
const guardEnd = 20 * time.Second

// unguard ends sbd in order, so that it gives the watchdog back. With mark the file with its process id stays: Holdfast's guard then obeys what was written
// meanwhile.
func unguard(ctx context.Context, mark bool) error {
	raw := readFile(guardPid)
	pid, err := strconv.Atoi(strings.TrimSpace(string(raw)))
	if err == nil && pid > 1 && strings.Contains(string(readFile(fmt.Sprintf("/proc/%d/cmdline", pid))), "sbd") { // the number may be another process's by now
		_ = syscall.Kill(pid, syscall.SIGTERM) // it is waited for
		if !session.Until(ctx, guardEnd, func() bool { return errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) }) {
			return fmt.Errorf("sbd did not stop (process %d)", pid)
		}
		// systemd removes the pid file when it has noticed the exit.
		session.Until(ctx, guardEnd, func() bool {
			state, _ := exec.CommandContext(ctx, "systemctl", "is-active", "sbd.service").Output()
			return !slices.Contains([]string{"active", "deactivating"}, strings.TrimSpace(string(state)))
		})
	}
	if !mark || err != nil {
		return gone(guardPid)
	}
	return os.WriteFile(guardPid, raw, 0o644)
}

// unproven says why a missing node may live although its cluster would count it as fenced, "" when that is not so: only its guard could end it, which had to
// end for the change.
func unproven(ctx context.Context, x stack, doc *cibxml.Element, node string, addresses []string) string {
	config := effective.New(doc, time.Now())
	watchdog := config.Options().WatchdogTimeout != 0
	disk := slices.ContainsFunc(config.FenceDevices(), func(r *effective.Resource) bool {
		return strings.HasSuffix(r.Agent.Type, "sbd") // also external/sbd of cluster-glue
	})
	confirm := confirmation(x, node)
	switch {
	case !disk && !watchdog:
		return ""
	case watchdog && !disk:
		return fmt.Sprintf("%s is missing. Only its watchdog could have fenced it, and that was disarmed for the "+
			"switch. Power it off, then confirm that: %s", node, confirm)
	case alive(ctx, addresses):
		return fmt.Sprintf("%s is reachable but not in the cluster, and may be running without sbd. Bring it back, "+
			"or power it off and confirm that: %s", node, confirm)
	}
	return ""
}

// obey ends this machine if a message on one of its disks says so. The other nodes count it as dead then.
func obey(ctx context.Context, node string) {
	now, err := sbdhost.This().Now()
	if err != nil {
		return
	}
	for _, path := range now.Devices {
		d, err := sbddisk.Open(path, sbddisk.Options{})
		if err != nil {
			continue // its guard will see that too
		}
		e, err := d.Find(ctx, node)
		d.Close()
		if err == nil && e.Mailbox.Message.Ends() {
			guard.EndMachine(sbdconf.Reboot)
		}
	}
}
