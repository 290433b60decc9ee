// Package connection is the agent file ocf:pacemaker:remote. crmd performs a connection's operations itself, so the
// file only supplies metadata and validates parameters.
package connection

import (
	"context"
	"errors"
	"net/netip"
	"regexp"
	"strconv"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// Name is the agent's type, under the provider pacemaker.
const Name = "remote"

// Agent describes the agent.
func Agent() *ocf.Agent {
	return &ocf.Agent{
		Name: Name, Version: "1.0", Short: "Connects a remote node to the cluster",
		Long: `A resource of this agent makes a machine that runs holdfast-remote a node of the cluster. The resource's
id is the node's name. "hcs cluster token --remote NAME" prints the command that sets the machine up.
crmd performs the operations itself, so they cannot be run by hand.`,
		Params: []ocf.Param{
			{Name: "server", Type: ocf.Text, UniqueGroup: "address", Check: checkHost, Short: "Address of the machine",
				Long: "The host name or IP address of the machine. The default is the resource's id."},
			{Name: "port", Type: ocf.Integer, Default: "3121", Min: 1, UniqueGroup: "address", Check: checkPort,
				Short: "TCP port", Long: "The TCP port on which holdfast-remote listens."},
			{Name: "reconnect_interval", Type: ocf.Text, Default: "0", Reloadable: true, Check: checkInterval,
				Short: "Delay before reconnecting",
				Long: "How long the cluster waits after a failure of the connection before it connects again, " +
					"such as 60s. With 0 there is no delay."},
		},
		Actions: []ocf.Action{
			{Name: "start", Timeout: "60s", Run: refuse},
			{Name: "stop", Timeout: "60s", Run: stop},
			{Name: "monitor", Timeout: "30s", Run: monitor},
			{Name: "migrate_to", Timeout: "60s", Run: refuse},
			{Name: "migrate_from", Timeout: "60s", Run: refuse},
			{Name: "reload", Timeout: "60s", Run: refuse},
			{Name: "reload-agent", Timeout: "60s", Run: refuse},
		},
	}
}

const builtIn = "crmd runs the connections of remote nodes itself, not through this file"

// refuse fails as "not installed", so that a crmd without remote nodes passes the connection on to another node.
func refuse(_ context.Context, c *ocf.Call) error {
	return ocf.Errorf(ocf.ErrInstalled, "cannot run %s: %s. Use hcs resource enable, disable or move; "+
		"if the cluster ran this, upgrade Holdfast on this node", c.Action, builtIn)
}

// stop succeeds, because this file never starts anything, and a failed stop would fence the node.
func stop(_ context.Context, c *ocf.Call) error {
	c.Logf("stopped nothing: %s. Use hcs resource disable", builtIn)
	return nil
}

func monitor(_ context.Context, c *ocf.Call) error {
	c.Logf("checked nothing: %s. Use hcs status", builtIn)
	return ocf.ErrNotRunning
}

var hostName = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_.-]*$`)

func checkHost(value string) error {
	if _, err := netip.ParseAddr(value); err != nil && !hostName.MatchString(value) {
		return errors.New("use a host name or an IP address, without a port")
	}
	return nil
}

func checkPort(value string) error {
	if _, err := strconv.ParseUint(value, 10, 16); err != nil {
		return errors.New("use a port from 1 to 65535")
	}
	return nil
}

// interval matches a number with an optional unit, and an ISO 8601 duration.
var interval = regexp.MustCompile(`^(\d+\s*(?i:us|usec|ms|msec|s|sec|m|min|h|hr)?|P(T?\d+[YMWDHS])+)$`)

func checkInterval(value string) error {
	if !interval.MatchString(value) {
		return errors.New("use a duration such as 60s, 5min or PT1M")
	}
	return nil
}
