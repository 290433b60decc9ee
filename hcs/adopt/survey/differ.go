package survey

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/corosyncconf"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
)

// membership tells what became of corosync.conf.
func (s *surveyor) membership() {
	if s.File != nil {
		links := 0
		for _, n := range s.File.Nodes {
			links = max(links, len(n.Links))
		}
		s.same("nodes", "%s, with their names, ids and addresses on %s", strings.Join(s.out.Nodes, ", "), count(links, "link"))
	}
	kept := 0
	var reasons []string
	idle := map[string][]string{} // options without meaning, by the reason
	for _, o := range s.Conf {
		subject := fmt.Sprintf("corosync.conf:%d", o.Line)
		option := strings.TrimSuffix(o.Key+": "+o.Value, ": ")
		switch o.Fate {
		case corosyncconf.Used, corosyncconf.Mapped, corosyncconf.Added:
			kept++
		case corosyncconf.Missing:
			s.refuse(subject, "", "%s: %s", option, o.Why)
		case corosyncconf.NoMeaning:
			if idle[o.Why] == nil {
				reasons = append(reasons, o.Why)
			}
			if name := o.Key[strings.LastIndexByte(o.Key, '.')+1:]; !slices.Contains(idle[o.Why], name) {
				idle[o.Why] = append(idle[o.Why], name)
			}
		default:
			s.differ(subject, "", "%s is %s", option, strings.TrimSuffix(string(o.Fate)+": "+o.Why, ": "))
		}
	}
	if kept > 0 {
		s.same("corosync.conf", "%s keep their meaning and Corosync's defaults: token, votes and all quorum options",
			count(kept, "option"))
	}
	for _, why := range reasons {
		s.differ(strings.Join(idle[why], ", "), "", "%s", why)
	}
}

// configuration tells what of the CIB stays.
func (s *surveyor) configuration() {
	devices := 0
	for _, r := range s.model.All {
		if r.FenceDevice && !r.Orphan && firstInstance(r) {
			devices++
		}
	}
	parts := []string{count(s.out.Resources, "resource")}
	for _, p := range []struct {
		section, what string
	}{{"constraints", "constraint"}, {"alerts", "alert"}, {"acls", "access control entry"}} {
		if n := tags(cib.Section(s.CIB, p.section)); n > 0 {
			parts = append(parts, count(n, p.what))
		}
	}
	s.same("CIB", "%s: the CIB is migrated unchanged, with the same agents, parameters, timeouts and scores",
		strings.Join(parts, ", "))
	switch {
	case devices > 0 && s.state.Fencing:
		s.same("fencing", "%s with the same agents and parameters", count(devices, "fence device"))
	case !s.state.Fencing:
		s.same("fencing",
			"it is disabled (stonith-enabled=false), and stays disabled: a lost node's resources may run twice")
	default:
		s.same("fencing", "there is no fence device, so neither stack starts any resource")
	}
	if s.model.Options.Watchdog {
		s.same("sbd",
			"it keeps its settings, disks and watchdogs; the nodes are unprotected for a few seconds during the switch")
	}
	for _, t := range s.state.Tickets {
		s.same("ticket "+t.ID, "it stays %s", map[bool]string{true: "granted", false: "revoked"}[t.Granted])
	}
	if s.File != nil && s.File.Quorum.Device != nil {
		s.same("quorum device", "%s, with the certificate that the nodes have", s.File.Quorum.Device.Net.Host)
	}
	s.reportIgnoredSettings()
	for _, n := range s.Notes {
		s.differ("CIB", "", "%s", strings.TrimSuffix(n, "."))
	}
}

// byHand lists what no command does.
func (s *surveyor) byHand() {
	s.do("software", "install the package holdfast on every node; it can coexist with Pacemaker. Keep "+
		"resource-agents and fence-agents",
		"Holdfast must be installed before the switch")
	if s.File != nil {
		c := s.File.Cluster
		s.do("firewall", "open these ports between the nodes",
			"Holdfast uses %d UDP and TCP, %d TCP and %d TCP, and 5429 TCP to start a stopped node",
			c.Port, c.CRMPort, c.FencedPort)
	}
	for _, r := range s.model.All {
		if strings.HasPrefix(r.XML.Get("type"), "booth") && firstInstance(r) {
			s.do(r.XMLID, "right after the switch: hcs resource restart "+r.XMLID+", and after switching back: "+
				"pcs resource restart "+r.XMLID,
				"booth keeps running, but cannot grant or revoke tickets until it is restarted, because it still "+
					"calls the previous stack's commands")
		}
	}
	s.do("monitoring", "docs/monitoring.md has the metrics and alarms",
		"monitoring that checks the processes corosync and pacemakerd, or /var/log/pacemaker, will no longer find them")
	s.do("scripts", "add /usr/lib/holdfast/sbin to your scripts' PATH, or replace Pacemaker with holdfast-commands "+
		"once you no longer need to switch back",
		"Pacemaker's own crm_mon, cibadmin and crm_resource cannot connect to Holdfast")
}

func count(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	if stem, ok := strings.CutSuffix(what, "y"); ok {
		return fmt.Sprintf("%d %sies", n, stem)
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// tags counts the elements in a section.
func tags(section *cibxml.Element) int {
	n := 0
	for range section.Tags() {
		n++
	}
	return n
}

// reportIgnoredSettings lists what the CIB sets and Holdfast would not apply.
func (s *surveyor) reportIgnoredSettings() {
	for _, f := range option.ReviewCluster(s.CIB, s.Now) {
		s.differ(f.Name, "", "the property %s", f.Problem)
	}
	for n := range s.CIB.Child("status").Tags("node_state") {
		if n.Child("transient_attributes").Child("utilization").Child("nvpair") != nil {
			s.differ(n.Get("uname"), "make it permanent: crm_attribute --utilization --lifetime forever",
				"its transient utilization is not migrated")
		}
	}
}
