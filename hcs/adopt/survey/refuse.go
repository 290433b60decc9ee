package survey

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/clusterfile/corosyncconf"
	"github.com/holdfast-ha/holdfast/clusterfile/export"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// locking are agents whose programs use Corosync's own libraries, and end with it.
var locking = []string{"ocf:pacemaker:o2cb", "ocf:ocfs2:o2cb", "ocf:heartbeat:clvm", "ocf:lvm2:clvmd", "ocf:lvm2:clvm"}

// resources finds those that Holdfast cannot run.
func (s *surveyor) resources() {
	for _, r := range s.model.All {
		if r.Internal || r.Orphan || !firstInstance(r) {
			continue
		}
		if r.Kind != model.Primitive {
			continue
		}
		agent := strings.Join(words(r.XML.Get("class"), r.XML.Get("provider"), r.XML.Get("type")), ":")
		switch class := r.XML.Get("class"); {
		case agent == "ocf:pacemaker:controld":
			s.refuse(r.XMLID, "stop and delete it and what uses DLM, adopt the cluster, then create them again",
				"%s runs dlm_controld, which cannot reconnect when Holdfast replaces Corosync", agent)
		case slices.Contains(locking, agent):
			s.refuse(r.XMLID, "keep this cluster on Pacemaker, or remove the resources that need a cluster file "+
				"system or shared locking",
				"%s belongs to the distributed lock manager, which needs Corosync itself", agent)
		case class == "upstart" || class == "nagios" || class == "heartbeat":
			s.refuse(r.XMLID, "use an agent of class systemd, lsb or ocf",
				"Holdfast does not support resources of class %s", class)
		}
	}
}

// options finds settings that cannot go over while services run.
func (s *surveyor) options() {
	if s.File == nil {
		named := false
		for _, o := range s.Conf {
			if o.Fate == corosyncconf.Missing && o.Value != "" { // else it is a name, which the CIB has
				named = true
				s.refuse(o.Value, fmt.Sprintf("write the address into corosync.conf, line %d", o.Line),
					"the address cannot be resolved on this machine")
			}
		}
		if !named {
			s.refuse("addresses", "pass both files: corosync.conf and the CIB",
				"the addresses of the nodes are not known")
		}
		return
	}
	for _, n := range export.Members(s.CIB.Child("configuration")) {
		if is := s.File.Node(n.Get("uname")); is != nil && is.ID.String() != n.ID() {
			s.refuse(is.Name, "docs/from-pacemaker.md describes a manual migration, in which the node gets a new id",
				"the node has id %s, but Holdfast's highest node id is 65535", n.ID())
		}
	}
}

// present finds what keeps a running cluster from being taken over now.
func (s *surveyor) present() {
	for _, n := range s.state.Nodes {
		if n.Kind == "member" && n.State != "online" && n.State != "standby" {
			s.refuse(n.Name, "wait until the node is online, or remove it from the cluster", "the node is %s", n.State)
		}
	}
	if !s.state.Quorate {
		s.refuse("quorum", "start the missing nodes", "the cluster has no quorum")
	}
	if s.state.Maintenance {
		s.refuse("maintenance-mode", "disable it: pcs property set maintenance-mode=false",
			"the cluster is in maintenance mode, so the state of its services is unknown")
	}
	for _, r := range s.model.All {
		switch {
		case r.Orphan && s.model.State.Active(r, false):
			s.refuse(r.XMLID, "stop it", "it is running, but is no longer configured")
		case s.model.State.Rsc(r).Blocked && r.Kind == model.Primitive:
			s.refuse(r.XMLID, "after fixing the cause: crm_resource --cleanup --resource "+r.XMLID,
				"it is blocked, because it has failed")
		}
	}
}

func words(all ...string) []string {
	var list []string
	for _, w := range all {
		if w != "" {
			list = append(list, w)
		}
	}
	return list
}
