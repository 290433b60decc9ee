package stonith

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// forDevices has a command that stops what it is given warn of services: who types stonith means a fence device. Scripts for pcs may rely on it.
func forDevices(s *session.Session, c *cobra.Command) *cobra.Command {
	run := c.RunE
	c.RunE = func(cmd *cobra.Command, args []string) error {
		doc, err := s.Document(cmd.Context())
		if err != nil {
			return err
		}
		config := effective.NewUndated(doc)
		for _, id := range args {
			if r := config.Resource(id); r != nil && service(r) {
				s.Warn("%s is not a fence device; for resources use: hcs resource %s %s", id, cmd.Name(), id)
			}
		}
		return run(cmd, args)
	}
	return c
}

// service reports whether a resource is, or has in it, something else than fence devices.
func service(r *effective.Resource) bool {
	return slices.ContainsFunc(r.Primitives, func(p *effective.Resource) bool { return !p.IsFenceDevice() })
}
