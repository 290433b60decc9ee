package survey

import (
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// listRemoteSteps says what has to be done on each remote and guest node, and what becomes of bundles.
func (s *surveyor) listRemoteSteps() {
	for _, n := range outline.ListRemoteNodes(s.CIB.Child("configuration")) {
		swap := "on " + n.Name + ", replace the package pacemaker-remote with holdfast-remote, and run there the " +
			"command that hcs cluster token --remote " + n.Name + " prints"
		switch n.Kind {
		case outline.KindRemote:
			s.do(n.Name, "before the switch: pcs resource disable "+n.Name+". After it: "+swap+"; then: hcs resource "+
				"enable "+n.Name, "Holdfast cannot connect to pacemaker-remoted on this remote node. Its services "+
				"move to other nodes, or stop, until it is enabled again")
		case outline.KindGuest:
			s.do(n.Name, "before the switch: pcs cluster node remove-guest "+n.Name+". After it: "+swap+"; then: "+
				describeAddGuest(n),
				"Holdfast cannot connect to pacemaker-remoted in this guest node. %s keeps running, "+
					"but the guest's services move to other nodes, or stop, until it is added again", n.Resource)
		}
	}
	for _, r := range s.model.Resources {
		switch {
		case r.Bundle == nil:
		case r.Bundle.Child == nil:
			s.same(r.ID, "the containers of this bundle keep running")
		default:
			s.listBundleSteps(r)
		}
	}
}

func describeAddGuest(n outline.RemoteNode) string {
	command := "hcs node add-guest " + n.Name + " " + n.Resource + " remote-addr=" + n.Address
	if n.Port != outline.DefaultRemotePort {
		command += " remote-port=" + n.Port
	}
	return command
}

func (s *surveyor) listBundleSteps(r *model.Resource) {
	s.do(r.ID, "before the switch: pcs resource disable "+r.ID+". After it: hcs resource enable "+r.ID,
		"the containers of this bundle run pacemaker-remoted, so they must be restarted once. The image can stay: "+
			"Holdfast mounts its own programs into the containers")
	if r.Bundle.RunCommand != "" {
		s.differ(r.ID, "check that it starts /usr/sbin/pacemaker-remoted by that path",
			"the bundle has its own run-command, which must start the daemon that Holdfast mounts")
	}
}

// CheckRemoteNodes finds the remote, guest and bundle nodes that are online. Neither stack can take over the other's
// connections, and would fence or restart these nodes.
func CheckRemoteNodes(cluster *state.Cluster, command string) (found []Finding) {
	bundles := map[string]bool{}
	for _, n := range cluster.Nodes {
		switch {
		case n.Remote == nil || !n.Online || bundles[n.Remote.Bundle]:
		case n.Kind == "bundle":
			bundles[n.Remote.Bundle] = true
			found = append(found, Finding{n.Remote.Bundle, "the connections to its containers cannot be taken over",
				command + " resource disable " + n.Remote.Bundle})
		case n.Kind == "guest":
			found = append(found, Finding{n.Name, "the connection to this guest node cannot be taken over",
				command + " cluster node remove-guest " + n.Name})
		default:
			found = append(found, Finding{n.Name, "the connection to this remote node cannot be taken over",
				command + " resource disable " + n.Name})
		}
	}
	return found
}
