package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/retry"
)

// dropIn is the path of the file that puts a unit under the cluster's control while the cluster runs it.
func (c *Client) dropIn(unit string) string {
	return filepath.Join(c.o.DropIns, unit+".d", "50-holdfast.conf")
}

// pacemakerDropIn is the path of the file with which Pacemaker controls a unit that it has started.
func (c *Client) pacemakerDropIn(unit string) string {
	return filepath.Join(c.o.DropIns, unit+".d", "50-pacemaker.conf")
}

// takeOverFromPacemaker claims a running unit that Pacemaker has started, so that the first shutdown after an adoption
// stops it in the cluster's order. A unit that no cluster has started is left alone, because it may be unmanaged. So is
// every unit when an operation is run by hand, outside a cluster stack.
func (c *Client) takeOverFromPacemaker(ctx context.Context, conn *connection, unit string) {
	if _, err := os.Stat(c.pacemakerDropIn(unit)); err != nil || len(c.o.Before) == 0 {
		return
	}
	if err := c.claim(ctx, conn, unit); err != nil && ctx.Err() == nil {
		c.o.Log.Warn("cannot replace Pacemaker's drop-in for a unit", "unit", unit, "err", err)
	}
}

// claim tells systemd not to restart the unit by itself, and to stop it only after the cluster stack. For that,
// systemd has to reload its whole configuration. This is slow, so it is done only when the file is new.
func (c *Client) claim(ctx context.Context, conn *connection, unit string) error {
	text := "[Unit]\nDescription=Cluster Controlled " + strings.TrimSuffix(unit, ".service") + "\n"
	switch isAfter, err := c.isOrderedAfterStack(ctx, conn, unit); {
	case err != nil:
		return err
	case isAfter:
		c.o.Log.Warn("a unit is ordered after the cluster stack, so a shutdown stops it outside the cluster's order; "+
			"check its After=", "unit", unit)
	case len(c.o.Before) > 0:
		text += "Before=" + strings.Join(c.o.Before, " ") + "\n"
	}
	if strings.HasSuffix(unit, ".service") {
		text += "\n[Service]\nRestart=no\n"
	}
	path := c.dropIn(unit)
	_, foreign := os.Stat(c.pacemakerDropIn(unit))
	if old, err := os.ReadFile(path); err == nil && string(old) == text && foreign != nil {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return fmt.Errorf("put a drop-in: %w", err)
	}
	if err := atomicfile.Write(path, []byte(text), 0o644); err != nil {
		return err
	}
	_, err := removeDropIns(c.pacemakerDropIn(unit))
	return errors.Join(err, c.reload(ctx, conn))
}

// disown ends the cluster's control of the unit.
func (c *Client) disown(ctx context.Context, conn *connection, unit string) error {
	removed, err := removeDropIns(c.dropIn(unit), c.pacemakerDropIn(unit))
	if !removed {
		return err
	}
	_ = os.Remove(filepath.Dir(c.dropIn(unit))) // the directory stays if it contains other drop-ins
	return errors.Join(err, c.reload(ctx, conn))
}

// removeDropIns removes those of the files that exist, and reports whether there was one.
func removeDropIns(paths ...string) (removed bool, err error) {
	for _, path := range paths {
		if failure := os.Remove(path); failure == nil {
			removed = true
		} else if !errors.Is(failure, os.ErrNotExist) {
			err = errors.Join(err, fmt.Errorf("remove a drop-in: %w", failure))
		}
	}
	return removed, err
}

// reload makes systemd read its configuration, which may take a second. Operations that ask during a reload share the
// next one: it only has to begin after their changes.
func (c *Client) reload(ctx context.Context, conn *connection) error {
	seen := c.reloads.Load()
	select {
	case c.reloading <- struct{}{}:
		defer func() { <-c.reloading }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if c.reloads.Load() > seen && c.reloadErr == nil {
		return nil
	}
	c.reloads.Add(1)
	c.reloadErr = retry.Do(ctx, maxPause, isDropped, func() error { return conn.ReloadContext(ctx) })
	if c.reloadErr != nil {
		return fmt.Errorf("cannot reload systemd's configuration: %w", c.reloadErr)
	}
	return nil
}
