package stonith

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// forDevices has a command that stops what it is given warn of services: who types stonith means a fence device. Scripts for pcs may rely on it.
func forDevices(s *session.Session, c *cobra.Command) *cobra.Command {
	run := c.RunE
	c.RunE = func(cmd *cobra.Command, args []string) error {
		doc, err := s.Document(cmd.Context())
		if err != nil {
			return err
		}
		for _, id := range args {
			if e := edit.Find(doc.Child("configuration"), id); e != nil && service(e) {
				s.Warn("%s is not a fence device; for resources use: hcs resource %s %s", id, cmd.Name(), id)
			}
		}
		return run(cmd, args)
	}
	return c
}

// service reports whether a resource is, or has in it, something else than fence devices.
func service(e *cibxml.Element) bool {
	found := false
	e.Walk(func(x *cibxml.Element) bool {
		found = found || x.Name == "primitive" && x.Get("class") != "stonith"
		return !found
	})
	return found
}
