package operate

import (
	"context"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/sched/opconf"
)

// monitorsOf are the recurring monitors of a resource and of what is in it, by the id of the primitive that has them.
func monitorsOf(conf *cibxml.Element, id string) (owners []string, monitors map[string][]*cibxml.Element) {
	monitors = map[string][]*cibxml.Element{}
	edit.Find(conf, id).Walk(func(e *cibxml.Element) bool {
		if e.Name != "primitive" {
			return true
		}
		owners = append(owners, e.ID())
		for op := range e.Child("operations").Tags("op") {
			if op.Get("name") == "monitor" && opconf.Interval(op) > 0 {
				monitors[e.ID()] = append(monitors[e.ID()], op)
			}
		}
		return false
	})
	return owners, monitors
}

// switchMonitors switches the monitors of a resource, and of what is in it, on or off.
func switchMonitors(conf *cibxml.Element, id string, on bool) *cibxml.Element {
	owners, monitors := monitorsOf(conf, id)
	for _, owner := range owners {
		for _, op := range monitors[owner] {
			switch {
			case on && !opconf.Enabled(op):
				conf = edit.Replace(conf, op, op.WithoutAttr("enabled"))
			case !on && opconf.Enabled(op):
				conf = edit.Replace(conf, op, op.WithAttr("enabled", "false"))
			}
		}
	}
	return conf
}

// warnOfUnwatched warns of resources that the cluster manages again, but whose failures it would not see.
func warnOfUnwatched(ctx context.Context, s *session.Session, names []string) error {
	doc, err := s.Document(ctx)
	if err != nil {
		return err
	}
	conf := doc.Child("configuration")
	for _, name := range edit.Untagged(conf, names) {
		owners, monitors := monitorsOf(conf, name)
		for _, id := range owners {
			on := len(monitors[id]) == 0
			for _, op := range monitors[id] {
				on = on || opconf.Enabled(op)
			}
			if !on {
				s.Warn("all monitors of %s are disabled, so its failures go unnoticed; to enable them: hcs resource "+
					"manage %s --monitor", id, id)
			}
		}
	}
	return nil
}
