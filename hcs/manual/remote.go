package manual

// remoteDaemon is holdfast-remote.8.
func remoteDaemon() string {
	r := newPage("holdfast-remote", 8, "holdfast-remote",
		"Run resources for a cluster on a machine that is not a member")
	r.heading("SYNOPSIS")
	r.text(`  holdfast-remote [--listen ADDRESS:PORT] [--log LEVEL]
  holdfast-remote join ADDRESS[:PORT] --node NAME --token TOKEN --ca-hash HASH
  holdfast-remote reload
  holdfast-remote leave`)
	r.heading("DESCRIPTION")
	r.text(`holdfast-remote makes a machine a remote or guest node. The node runs resources, but has no vote and no copy
of the configuration. A cluster node connects to it on TCP port 3121, with TLS and a certificate on each side. Commands
such as crm_mon and crm_attribute work through that connection, for root only.

It replaces pacemaker-remoted, and does not speak its protocol. It refuses to run on a cluster node or beside
Pacemaker.`)
	r.heading("SETTING UP")
	r.text(`Run this on a cluster node, and then on the new machine the join command that it prints:

  hcs cluster token --remote r1

Make sure that a fence device covers r1. Then create the connection on a cluster node:

  hcs resource create r1 ocf:pacemaker:remote server=192.0.2.21

With firewalld, allow the service holdfast-remote on the new machine.`)
	r.heading("COMMANDS")
	r.item("join", `Fetches the node's certificate, and enables and starts holdfast-remote.service. --no-start leaves
the unit alone. --force replaces an existing certificate.`)
	r.item("reload", `Restarts the running daemon from its program file, and waits for that. Resources keep running.`)
	r.item("leave", `Stops and disables the unit, which drains the node, and deletes the node's certificate and key.
It does not delete the connection resource from the cluster.`)
	r.heading("OPTIONS")
	r.item("--listen ADDRESS:PORT", `Where the daemon listens. The default is PCMK_remote_address and PCMK_remote_port
from the environment, or else port 3121 on all addresses.`)
	r.item("--log LEVEL", `The minimum log level: debug, info, warn or error.`)
	r.item("--version", `Prints the version.`)
	r.heading("SIGNALS AND SYSTEMD")
	r.item("SIGTERM, systemctl stop or restart, shutdown", `Drains the node: the cluster stops or moves its resources,
and then the daemon exits. systemd waits 25 minutes at most. If the node is in maintenance, or no cluster node is
connected, the resources keep running.`)
	r.item("SIGHUP, systemctl reload, package upgrade", `Restarts the daemon with the same pid and environment.
Resources keep running. Changed settings need systemctl restart.`)
	r.text(`After a crash, systemd restarts the daemon, which finds its resources again.`)
	r.heading("FILES")
	r.item("/etc/holdfast/remote", `The node's key and certificate, and the cluster's CA certificate.`)
	r.item("/etc/default/holdfast-remote, /etc/sysconfig/holdfast-remote", `The environment of the daemon and its
agents: PCMK_remote_address, PCMK_remote_port and HOLDFAST_LOG. The unit reads /etc/default/pacemaker and
/etc/sysconfig/pacemaker first.`)
	r.heading("EXIT STATUS")
	r.text(`0 for success, 1 for an error, and 64 for invalid arguments. 78 means that the machine has not joined, is a
cluster node, runs Pacemaker or has an invalid setting; systemd does not restart the daemon then.`)
	r.heading("SEE ALSO")
	r.line(`\fBhcs\-cluster\fR(8), \fBhcs\-resource\fR(8)`)
	return r.String()
}
