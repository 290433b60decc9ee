package holdfast

import (
	"context"
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/tests/lab"
)

// RemoteHalted is a file that keeps holdfast-remote from being started again on a machine, until its next boot.
const RemoteHalted = "/run/lab-halted"

// remoteBoot keeps holdfast-remote running once the machine has joined, as its unit does.
const remoteBoot = `#!/bin/sh
while :; do
	[ -e ` + RemoteHalted + ` ] || [ ! -e /etc/holdfast/remote/node.crt ] ||
		{ holdfast-remote; echo "holdfast-remote ended with $?"; }
	sleep 0.2
done
`

// JoinRemote sets a bare machine up as the remote node of its own name, with the command that the cluster prints. The
// machine is rebooted. The connection resource is left to the caller.
func JoinRemote(ctx context.Context, member, machine *lab.Node) error {
	if err := machine.WriteFile("/etc/lab-boot", []byte(remoteBoot), 0o755); err != nil {
		return err
	}
	if err := machine.PowerOff(); err != nil {
		return err
	}
	if err := machine.PowerOn(ctx); err != nil {
		return err
	}
	command, err := member.Exec(ctx, "hcs", "cluster", "token", "--remote", machine.Name)
	if err == nil {
		_, err = machine.Exec(ctx, strings.Fields(command)...)
	}
	return err
}

// ConnectionXML returns the connection resource of such a machine, with the operations that pcs writes.
func ConnectionXML(machine *lab.Node) string {
	return fmt.Sprintf(`<primitive id="%[1]s" class="ocf" provider="pacemaker" type="remote">
<instance_attributes id="%[1]s-params"><nvpair id="%[1]s-server" name="server" value="%[2]s"/></instance_attributes>
<operations><op id="%[1]s-monitor" name="monitor" interval="60s" timeout="30s"/>
<op id="%[1]s-start" name="start" interval="0s" timeout="60s"/></operations></primitive>`, machine.Name,
		machine.Addr(0))
}
