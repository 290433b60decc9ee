package tasks

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// findAddressHolders returns the resources that manage the address by which the page is loaded.
func (h *helper) findAddressHolders() (ids []string) {
	for _, r := range effective.New(h.secrets.doc, h.s.Now()).Primitives() {
		ip, _, _ := strings.Cut(r.Param("ip"), "/")
		if ip != "" && strings.EqualFold(ip, h.via.Address) && !r.IsFenceDevice() {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// describeInterruption says how a plan takes the page away, or returns "".
func describeInterruption(via protocol.Via, holders []string, effects []session.Effect,
	changes []outline.Change) string {
	for _, e := range effects {
		if e.Verb == "Fence" && e.From == via.Node {
			return via.Node + " serves this page, which stops working when the node is fenced."
		}
	}
	for _, c := range changes {
		for _, s := range c.Settings {
			switch {
			case c.Kind != clusterFileKind:
			case s.Key == "web.listen" && s.New == "":
				return "This switches the web interface off on all nodes, and revokes all logins."
			case strings.HasPrefix(s.Key, "web."):
				return "This restarts the web interface on all nodes with other settings, so its address may change."
			case strings.HasPrefix(s.Key, "node "+via.Node+".") && s.Old != "":
				return "This changes or removes " + via.Node + ", which serves this page, so the page may stop working."
			}
		}
	}
	for _, e := range effects {
		switch {
		case !slices.Contains(holders, e.Resource), e.Verb == "Start", e.Verb == "Reload":
		case e.Verb == "Stop":
			return "This page is loaded from " + via.Address + ", and stops working when " + e.Resource + " is stopped."
		default:
			return "This page is loaded from " + via.Address + ", and is interrupted until " + e.Resource +
				" runs again."
		}
	}
	return ""
}
