package alert

import (
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// RemoteNodes returns the events for the remote nodes that were connected or lost between two status sections.
func RemoteNodes(old, next *cibxml.Element, now time.Time) (events []Event) {
	isConnected := func(e *cibxml.Element) bool {
		return e.Get(lrm.AttrRemoteNode) == "true" &&
			e.Get("in_ccm") == "true"
	}
	was := make(map[string]bool)
	for e := range old.Tags("node_state") {
		was[e.Get("uname")] = isConnected(e)
	}
	for e := range next.Tags("node_state") {
		switch name := e.Get("uname"); {
		case isConnected(e) && !was[name]:
			events = append(events, Event{Kind: Node, At: now, Node: name, Desc: "member"})
		case !isConnected(e) && was[name]:
			events = append(events, Event{Kind: Node, At: now, Node: name, Desc: "lost"})
		}
	}
	return events
}
