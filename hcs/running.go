package hcs

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// onlyRunning are the commands that do something to the running cluster, to its nodes or to this machine, and know no other place. Who
// tries a change in a file first must not fence a node with it.
var onlyRunning = []string{
	"cluster start", "cluster stop", "cluster enable", "cluster disable",
	"cluster join", "cluster destroy", "cluster renew", "cluster authkey",
	"stonith fence", "stonith confirm", "stonith history cleanup",
	"stonith sbd enable", "stonith sbd disable", "stonith sbd device setup", "stonith sbd device message", "stonith sbd watchdog test",
	"quorum expected-votes", "quorum votes", "quorum unblock", "database reinit", "database failover", "node give-up",
}

// refuseFiles has these commands refuse --cib.
func refuseFiles(s *session.Session, root *cobra.Command) {
	for _, words := range onlyRunning {
		c, _, _ := root.Find(strings.Fields(words)) // a test looks for them
		run := c.RunE
		c.RunE = func(cmd *cobra.Command, args []string) error {
			if s.CIBFile != "" {
				return session.Fail(api.CodeUsage, "%s works on the running cluster, not on a file; omit --cib",
					cmd.CommandPath())
			}
			return run(cmd, args)
		}
	}
}
