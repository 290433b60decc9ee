package session

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// Unprotected warns when a change leaves a node without fencing. Nobody notices that otherwise before it is lost.
func (s *Session) Unprotected(e *Edited) {
	for _, text := range s.ListFencingLosses(e.Before, e.After) {
		s.Warn("%s", text)
	}
}

// ListFencingLosses names the nodes that can be fenced with one configuration, but not with the next.
func (s *Session) ListFencingLosses(before, after *cibxml.Element) (losses []string) {
	was := devices.Coverage{Config: devices.Read(before, s.Now())}
	is := devices.Coverage{Config: devices.Read(after, s.Now())}
	switch {
	case !is.Config.Enabled:
		return nil
	case is.Config.WatchdogTimeout == 0 && len(was.Config.Devices) > 0 && len(is.Config.Devices) == 0:
		return []string{
			"no fence device is in use any more: a lost node cannot be fenced, so its resources would not be recovered"}
	}
	members, remotes := listFenceTargets(effective.New(after, s.Now()))
	for _, node := range slices.Concat(members, remotes) {
		// Without the facts of fenced, any other member stands for all of them.
		at := slices.IndexFunc(members, func(name string) bool { return name != node })
		if at < 0 {
			continue
		}
		route := is.Route(node, members[at:at+1], true)
		if route.Problem != "" && was.Route(node, members[at:at+1], true).Problem == "" {
			losses = append(losses, node+" can no longer be fenced, so its resources would not be recovered: "+
				route.Problem)
		}
	}
	return losses
}

func listFenceTargets(config *effective.Config) (members, remotes []string) {
	for n := range config.Section("nodes").Tags("node") {
		if n.Get("type") != "remote" {
			members = append(members, n.Get("uname"))
		}
	}
	for _, r := range config.Primitives() {
		if lrm.IsConnectionAgent(r.Agent.Class, r.Agent.Provider, r.Agent.Type) {
			remotes = append(remotes, r.ID)
		}
	}
	return members, remotes
}
