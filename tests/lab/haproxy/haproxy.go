// Package haproxy runs HAProxy on a machine of the lab, with the configuration that the manual recommends.
package haproxy

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// The ports of the manual's configuration.
const (
	WritePort = 5000
	ReadPort  = 5001
)

const (
	program = "/usr/sbin/haproxy"
	manual  = "docs/load-balancers.md"
)

// Missing says why HAProxy cannot run on this machine. It is "" if it can.
func Missing() string {
	if _, err := os.Stat(program); err != nil {
		return "HAProxy is not installed (apt-get install haproxy)"
	}
	return ""
}

// Start runs HAProxy on a machine until that is switched off. The configuration is for three nodes.
func Start(ctx context.Context, machine *lab.Node, nodes []*lab.Node) error {
	root, err := room.Root()
	if err != nil {
		return err
	}
	page, err := os.ReadFile(filepath.Join(root, manual))
	if err != nil {
		return err
	}
	_, config, found := strings.Cut(string(page), "```haproxy\n")
	if !found {
		return fmt.Errorf("%s has no configuration for HAProxy", manual)
	}
	config, _, _ = strings.Cut(config, "```")
	for _, n := range nodes {
		config = strings.ReplaceAll(config, fmt.Sprintf(" 10.0.0.%d:", n.ID), fmt.Sprintf(" %s:", n.Addr(0)))
	}
	if err := machine.PowerOn(ctx); err != nil {
		return err
	}
	if err := machine.WriteFile("/etc/haproxy/lab.cfg", []byte("global\n    maxconn 400\n"+config), 0o644); err != nil {
		return err
	}
	_, err = machine.Exec(ctx, program, "-D", "-f", "/etc/haproxy/lab.cfg")
	return err
}
