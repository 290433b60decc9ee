package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os/exec"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	cluster "github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

// keepalivedConfig takes a priority and an address. A backup takes over after three advertisement intervals and a
// skew of (256 - priority) / 256 intervals. At priority 150 that is 102 ms, the closest to vrrpToken that VRRP allows.
const keepalivedConfig = `global_defs {
	vrrp_version 3
}
vrrp_instance bench {
	interface eth0
	virtual_router_id 1
	priority %d
	advert_int 0.03
	virtual_ipaddress {
		%s/24
	}
}
`

// measureKeepalived measures the same faults as measureVIP. VRRP has no DC, so one power cut counts for both cases.
func measureKeepalived(ctx context.Context, nodes, repeats int, into *samples, log *slog.Logger) (err error) {
	if _, err := exec.LookPath("keepalived"); err != nil {
		log.Warn("measuring without the peer", "why", err)
		return nil
	}
	c, err := cluster.New(cluster.Options{Options: lab.Options{Nodes: nodes, Log: log}, Daemons: []string{"corosyncd"}})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	if err := c.PowerOnAll(ctx); err != nil {
		return err
	}
	vip, master := c.Net.Float(0), c.Nodes()[0]
	start := func(n *lab.Node, priority int) error {
		if err := n.WriteFile("/run/vrrp.conf", fmt.Appendf(nil, keepalivedConfig, priority, vip), 0o600); err != nil {
			return err
		}
		_, err := n.Exec(ctx, "sh", "-c",
			"keepalived --vrrp -f /run/vrrp.conf -p /run/bench.pid </dev/null >/dev/null 2>&1")
		return err
	}
	for i, n := range c.Nodes()[1:] {
		if err := start(n, 150-50*i); err != nil {
			return err
		}
	}
	disrupt := func(fault func() error, names ...string) error {
		if err := start(master, 200); err != nil {
			return err
		}
		err := poll(ctx, "keepalived has the address on "+master.Name, moveTimeout, 200*time.Millisecond,
			func() (bool, error) {
				out, err := master.Exec(ctx, "ip", "-o", "addr")
				return strings.Contains(out, " "+vip.String()+"/"), err
			})
		if err != nil {
			return err
		}
		p, err := measurePause(ctx, c.Cluster, vip, master.Name, fault)
		if err != nil {
			return fmt.Errorf("keepalived: %w", err)
		}
		for _, name := range names {
			into.add(vrrpName(name, nodes), "ms", since(p.from, p.to))
		}
		return nil
	}
	stop := func() error {
		_, err := master.Exec(ctx, "timeout", "60", "sh", "-c",
			"kill $(cat /run/bench.pid); while [ -e /run/bench.pid ]; do sleep 0.2; done")
		return err
	}
	for range repeats {
		if err := disrupt(stop, "move"); err != nil {
			return err
		}
		if err := disrupt(master.PowerOff, "cut-dc", "cut-other"); err != nil {
			return err
		}
		if err := master.PowerOn(ctx); err != nil {
			return err
		}
	}
	return nil
}
