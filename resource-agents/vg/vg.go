// Package vg is the resource agent ocf:holdfast:vg: an LVM volume group that is active on one node.
package vg

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/retry"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// Agent describes the agent.
func Agent() *ocf.Agent {
	return &ocf.Agent{
		Name: "vg", Version: "1.0",
		Short: "Activates an LVM volume group on one node",
		Long: `This agent activates the logical volumes of an LVM volume group on shared storage on the node where the resource
runs, and keeps the other nodes from activating them.

With vg_access_mode=system_id, the default, the volume group carries the system ID of the node that may use it, and a start
writes that node's own into it. Every node needs a system ID of its own: set system_id_source = "uname" in the section global
of /etc/lvm/lvm.conf. With vg_access_mode=tagging the volume group carries a tag while it is active, and volume_list in the
section activation of /etc/lvm/lvm.conf has to leave it out on every node, or the start fails.
In both modes the agent disables LVM's autoactivation of the volume group, and a start fails unless all logical volumes
become active, except those with the activation skip flag. A probe fails for a volume group that is active under another
node's system ID. At depth 10 the monitor checks that too, and that all volumes are still active and readable.
With vg_access_mode=lvmlockd a shared volume group is activated with shared locks, after DLM and lvmlockd; only then can
the resource be cloned. No mode protects against a node that only seems to be dead: fencing does.`,
		Params: []ocf.Param{
			{Name: "vgname", Type: ocf.Text, Required: true, UniqueGroup: "vgname", Check: checkName, Short: "Name of the volume group",
				Long: "The name of the volume group."},
			{Name: "vg_access_mode", Type: ocf.Select, Values: []string{systemID, tagging, lvmlockd},
				Default: systemID, Short: "Access mode",
				Long: "How the other nodes are kept from activating the volume group: system_id, tagging or lvmlockd."},
			{Name: "tag", Type: ocf.Text, Default: "pacemaker", Check: checkTag, Short: "Tag of the active volume group",
				Long: "The tag that the volume group carries while it is active. It is used only with " +
					"vg_access_mode=tagging."},
			{Name: "partial_activation", Type: ocf.Boolean, Default: "false", Short: "Activate although physical volumes are missing",
				Long: `Whether to activate the volume group although some of its physical volumes are missing. Data
on them cannot be read; mirrored logical volumes keep working. Without this setting, a start fails if physical
volumes are missing.`},
		},
		Actions: []ocf.Action{
			{Name: "start", Timeout: "90s", Run: start},
			{Name: "stop", Timeout: "90s", Run: stop},
			{Name: "monitor", Timeout: "90s", Interval: "30s", Depth: "0", Run: monitor},
			{Name: "monitor", Timeout: "90s", Interval: "60s", Depth: "10"},
			{Name: "status", Timeout: "90s", Interval: "30s", Run: monitor},
		},
		Validate:  validate,
		CheckHost: func(ctx context.Context, c *ocf.Call) error { _, err := findUsable(ctx, c); return err },
	}
}

const (
	systemID = "system_id"
	tagging  = "tagging"
)

// checkName accepts the names that LVM accepts.
func checkName(s string) error {
	if strings.Trim(s, nameBytes) != "" || strings.HasPrefix(s, "-") || s == "." || s == ".." || len(s) > 127 {
		return errors.New("invalid volume group name")
	}
	return nil
}

func checkTag(s string) error {
	if strings.Trim(s, nameBytes+"/=!:&#") != "" || strings.HasPrefix(s, "-") || len(s) > 1024 {
		return errors.New("invalid tag")
	}
	return nil
}

const nameBytes = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+_.-"

func validate(c *ocf.Call) error {
	if n, _ := strconv.Atoi(c.Meta("clone_max")); n > 1 && !isShared(c) {
		// Not ErrConfigured, which would also stop an instance that was running before the resource was cloned.
		return ocf.Errorf(ocf.ErrArgs, "cannot run as a clone: %s may be active on one node only", c.Text("vgname"))
	}
	for _, name := range []string{"lvm", "vgs", "vgchange", "dmsetup"} {
		if _, err := exec.LookPath(name); err != nil {
			return ocf.Errorf(ocf.ErrInstalled, "the command %s is not installed (package lvm2)", name)
		}
	}
	return nil
}

// findUsable returns the volume group, or why this node cannot activate it.
func findUsable(ctx context.Context, c *ocf.Call) (*group, error) {
	l := lvm{c}
	name := c.Text("vgname")
	g, err := l.inspect(ctx, name)
	if err != nil {
		return nil, err
	}
	partial := c.Bool("partial_activation")
	switch {
	case g == nil:
		return nil, ocf.Errorf(ocf.ErrGeneric, // its disks may appear later
			"this node sees no volume group %s; if its disks are there, add them to LVM's devices file "+
				"(/etc/lvm/devices/system.devices) with: lvmdevices --adddev DISK, or check the filter in lvm.conf", name)
	case g.shared && !isShared(c):
		return nil, ocf.Errorf(ocf.ErrConfigured,
			"%s is a shared volume group; set vg_access_mode=lvmlockd", name)
	case !g.shared && isShared(c):
		return nil, ocf.Errorf(ocf.ErrConfigured,
			"invalid vg_access_mode=lvmlockd: %s is not a shared volume group", name)
	case g.exported:
		return nil, ocf.Errorf(ocf.ErrGeneric, "the volume group %s is exported; run vgimport %s", name, name)
	case g.missing > 0 && !partial:
		return nil, ocf.Errorf(ocf.ErrGeneric,
			"%d physical volumes of %s are missing; repair it or set partial_activation=true", g.missing, name)
	case g.volumes == 0:
		return nil, ocf.Errorf(ocf.ErrGeneric,
			"the volume group %s has no logical volumes that could be activated", name)
	}
	return g, nil
}

func start(ctx context.Context, c *ocf.Call) error {
	l, name, partial := lvm{c}, c.Text("vgname"), c.Bool("partial_activation")
	g, err := findUsable(ctx, c)
	if err != nil {
		return err
	}
	config, err := l.acquire(ctx, g)
	if err != nil {
		return err
	}
	mode := "degraded"
	if partial {
		mode = "partial"
	}
	if _, err := l.run(ctx, "vgchange", append(config, "--activationmode", mode, name)...); err != nil {
		return fmt.Errorf("activate %s: %w", name, err)
	}
	devices, err := l.active(ctx, name)
	if err != nil {
		return err
	}
	return l.checkComplete(ctx, g, devices)
}

func stop(ctx context.Context, c *ocf.Call) error {
	retries, cancel := c.WithTimeout(ctx) // a running LVM command is not interrupted
	defer cancel()
	l := lvm{c}
	name := c.Text("vgname")
	if devices, err := l.active(ctx, name); err != nil || len(devices) == 0 {
		if err == nil && isShared(c) { // a failed start may have left the lockspace
			return l.release(ctx, name)
		}
		return err
	}
	told := false
	err := retry.Do(retries, time.Second, retry.Always, func() error {
		left, err := l.deactivate(ctx, name)
		if len(left) == 0 && err == nil {
			return nil
		}
		if users := describeUsers(left); !told && users != "" {
			told = true
			c.Logf("waiting for the users of %s: %s", name, users)
		}
		return stillActive(name, left, err)
	})
	if err != nil {
		return err
	}
	_ = os.Remove(l.borrowedIDFile()) // there is seldom one
	return l.release(ctx, name)
}

// deactivate returns the volumes that stay active. The error says why.
func (l lvm) deactivate(ctx context.Context, name string) ([]device, error) {
	_, why := l.run(ctx, "vgchange", "-an", name)
	left, err := l.active(ctx, name)
	if why != nil && len(left) > 0 && !anyOpen(left) {
		l.removeDevices(ctx, left)
		left, err = l.active(ctx, name)
	}
	switch {
	case err != nil:
		return nil, err
	case len(left) == 0:
		return nil, nil
	}
	return left, why
}

func stillActive(name string, left []device, err error) error {
	if users := describeUsers(left); users != "" {
		return ocf.Errorf(ocf.ErrGeneric, "%s cannot be deactivated: %s", name, users)
	}
	return ocf.Errorf(ocf.ErrGeneric, "%s is still active: %v", name, err)
}

// untag removes the tag. If the disks of a volume group are gone, it keeps the tag. That does no harm, because it is not
// active here.
func (l lvm) untag(ctx context.Context, name string) error {
	if l.call.Text("vg_access_mode") != tagging {
		return nil
	}
	tag := l.call.Text("tag")
	if _, err := l.run(ctx, "vgchange", "--deltag", tag, name); err != nil {
		l.call.Logf("%s still has the tag %s: %v", name, tag, err)
	}
	return nil
}

func monitor(ctx context.Context, c *ocf.Call) error {
	l := lvm{c}
	name := c.Text("vgname")
	devices, err := l.active(ctx, name)
	switch {
	case err != nil:
		return err
	case len(devices) == 0:
		return ocf.ErrNotRunning
	case c.Level < 10 && !c.Probe:
		return nil
	}
	if err := l.checkMetadata(ctx, devices); err != nil || c.Level < 10 {
		return err
	}
	for _, d := range devices {
		if d.top() {
			if err := readable(d); err != nil {
				return ocf.Errorf(ocf.ErrGeneric, "%s/%s cannot be read: %v", name, d.volume, err)
			}
		}
	}
	return nil
}

// checkMetadata compares what is active with what the disks say. A volume group that cannot be read is left to the
// check of the volumes themselves.
func (l lvm) checkMetadata(ctx context.Context, devices []device) error {
	name := l.call.Text("vgname")
	g, err := l.inspect(ctx, name)
	if g == nil {
		l.call.Logf("cannot read the metadata of %s: %v", name, cmp.Or(err, os.ErrNotExist))
		return nil
	}
	if g.shared && isShared(l.call) { // it has no owner, and LVM never activates it by itself
		return l.checkComplete(ctx, g, devices)
	}
	if err := l.checkOwner(ctx, g); err != nil {
		return err
	}
	if !l.call.Probe {
		return l.checkComplete(ctx, g, devices)
	}
	// The cluster will not start what the probe finds, and the volume group still needs the protection.
	if g.autoactivation == enabled {
		if err := l.disableAutoactivation(ctx, g); err != nil {
			l.call.Logf("%v", err)
		}
	}
	return nil
}
