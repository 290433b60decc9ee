// Package systemd runs systemd units as cluster resources, over D-Bus.
package systemd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	godbus "github.com/godbus/dbus/v5"
	"golang.org/x/sync/singleflight"

	"github.com/holdfast-ha/holdfast/internal/unitname"
)

// Options say how to reach systemd. The zero value means the machine's own.
type Options struct {
	// Dial connects to systemd; nil is the machine's own. The connection must end with the context.
	Dial func(context.Context) (*godbus.Conn, error)
	// DropIns is the directory for run-time drop-ins of units; "" is /run/systemd/system.
	DropIns string
	// Before names the units of this cluster stack. When the machine shuts down, systemd stops the units that the cluster
	// runs only after these. So the cluster can stop its resources in its own order.
	Before []string
	Log    *slog.Logger
}

// Client talks to systemd. It connects when it is first needed, and connects again after the bus was restarted.
type Client struct {
	o      Options
	open   context.Context // the lifetime of connections, which is longer than that of the operation that opened them
	cancel context.CancelFunc
	dials  singleflight.Group
	events atomic.Pointer[unitEvents]

	mu   sync.Mutex
	conn *connection

	crashes   crashLoops
	sightings sync.Map // the main process, as a proc.Process, of each unit that its last monitor has found running

	removals     removals
	removalDelay time.Duration // tests change it

	reloads   atomic.Uint64 // number of reloads that have begun
	reloading chan struct{} // capacity 1: the goroutine that reloads has put a value in
	reloadErr error         // result of the last reload; only the goroutine that reloads may use it
}

// New makes a client, without a connection.
func New(o Options) *Client {
	if o.DropIns == "" {
		o.DropIns = "/run/systemd/system"
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Dial == nil {
		o.Dial = dialSystemd
	}
	c := &Client{o: o, reloading: make(chan struct{}, 1), removalDelay: removalDelay}
	c.open, c.cancel = context.WithCancel(context.Background())
	return c
}

// Close removes the drop-ins of stopped units, and ends the connection.
func (c *Client) Close() {
	c.removals.flush()
	c.cancel()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}

// UnitName returns the unit's name for a resource type, which may lack the suffix.
func UnitName(typ string) string { return unitname.Complete(typ) }

// Description is the unit's description of itself. The error wraps os.ErrNotExist when there is no such unit.
func (c *Client) Description(ctx context.Context, typ string) (string, error) {
	conn, err := c.connect(ctx)
	if err != nil {
		return "", err
	}
	unit := UnitName(typ)
	load, err := property(ctx, conn, unit, "LoadState")
	if err != nil || load == "not-found" {
		return "", errors.Join(err, fmt.Errorf("systemd unit %s: %w", unit, os.ErrNotExist))
	}
	return property(ctx, conn, unit, "Description")
}

// Known reports whether systemd has loaded the unit, or knows that it is masked.
func (c *Client) Known(ctx context.Context, typ string) bool {
	conn, err := c.connect(ctx)
	if err != nil {
		return false
	}
	load, err := property(ctx, conn, UnitName(typ), "LoadState")
	return err == nil && (load == "loaded" || load == "masked")
}

// IsInit reports whether systemd is this machine's init. Like sd_booted(3), it does not depend on D-Bus.
func (c *Client) IsInit() bool {
	_, err := os.Stat(c.o.DropIns)
	return err == nil
}

// List names the installed units that can be resources. Services are listed without their suffix. The order ignores case.
func (c *Client) List(ctx context.Context) ([]string, error) {
	conn, err := c.connect(ctx)
	if err != nil {
		return nil, err
	}
	files, err := conn.ListUnitFilesContext(ctx)
	if err != nil {
		return nil, fmt.Errorf("cannot list systemd unit files: %w", err)
	}
	var names []string
	for _, f := range files {
		name := f.Path[strings.LastIndexByte(f.Path, '/')+1:]
		if unitname.HasSuffix(name) {
			names = append(names, strings.TrimSuffix(name, ".service"))
		}
	}
	slices.SortFunc(names, func(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) })
	return slices.Compact(names), nil
}

// property reads a textual property of a unit. systemd loads the unit to answer.
func property(ctx context.Context, conn *connection, unit, name string) (string, error) {
	p, err := conn.GetUnitPropertyContext(ctx, unit, name)
	if err != nil {
		return "", err
	}
	s, ok := p.Value.Value().(string)
	if !ok {
		return "", fmt.Errorf("systemd unit %s: property %s is a %s, not a string", unit, name, p.Value.Signature())
	}
	return s, nil
}

// IsBusError reports whether an operation has failed because D-Bus is not available.
func IsBusError(err error) bool { return errors.Is(err, errNoBus) }
