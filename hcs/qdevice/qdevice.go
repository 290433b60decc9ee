// Package qdevice is the command "qdevice": a quorum device server on this machine, and certificates for one.
package qdevice

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Command is "qdevice".
func Command(s *session.Session) *cobra.Command {
	return verb.Noun("qdevice", "Run a quorum device server, and get certificates for one", `A quorum device server
runs outside the cluster, and decides which partition gets quorum when the nodes cannot reach each other. It serves
any number of clusters. corosync-qnetd and hcs qdevice serve are such servers; both speak the same protocol.

hcs quorum device add configures a cluster to use a server.`,
		setup(s), serve(s), serverStatus(s), signCommand(s), renew(s), destroy(s), certs(s))
}
