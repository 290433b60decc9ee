package cmanconf

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/corosyncconf"
)

// settings are attributes that no parameter of an agent stands for.
var settings = map[string]struct {
	fate corosyncconf.Fate
	why  string
}{
	"force_unmount": {corosyncconf.NoMeaning, "the agent kills the processes that use the file system"},
	"self_fence":    {corosyncconf.NoMeaning, "a node is fenced if a stop fails on it"},
	"sleeptime":     {corosyncconf.NoMeaning, "the agent does not wait"},
	"family":        {corosyncconf.NoMeaning, "it is derived from the address"},
	"fsid":          {corosyncconf.NoMeaning, "it applies only to an export"},
	"shutdown_wait": {corosyncconf.NoMeaning, "set the timeout in op.stop instead"},
	"lockfile":      {corosyncconf.NoMeaning, "the agent does not need it"},
	"listeners":     {corosyncconf.Left, "the agent starts no listener; ocf:heartbeat:oralsnr does"},
	"monitor_link":  {corosyncconf.Left, "the agent does not monitor the link; use ocf:heartbeat:ethmonitor"},
	"nfslock":       {corosyncconf.Left, "NFS client locks do not fail over; use ocf:heartbeat:nfsserver for that"},

	"status_poll_interval": {corosyncconf.NoMeaning, "set the interval in op.monitor instead"},
	"status_child_max":     {corosyncconf.NoMeaning, "the throttle derives it from the node's load"},
	"log_level":            {corosyncconf.NoMeaning, "logs go to the journal"},
	"log_facility":         {corosyncconf.NoMeaning, "logs go to the journal"},
}

// ofService are the attributes of a service that service and services read.
var ofService = []string{"domain", "autostart", "recovery", "max_restarts", "restart_expire_time", "exclusive", "depend", "depend_mode"}

// others reports the attributes of an element that nothing has read. What is switched off does not count.
func (c *converter) others(e *cibxml.Element, read ...string) {
	if e == nil || c.told[e] {
		return
	}
	c.told[e] = true
	for _, a := range e.Attrs {
		if a.Name == "name" || a.Name == "ref" || slices.Contains(read, a.Name) || a.Value == "" || a.Value == "0" || a.Value == "off" || a.Value == "no" {
			continue
		}
		s, known := settings[a.Name]
		if !known {
			s.fate, s.why = corosyncconf.Left, "Holdfast has no such setting"
		}
		c.attribute(e, a.Name, s.fate, s.why)
	}
}

// unused reports what is defined, and nothing refers to.
func (c *converter) unused(root *cibxml.Element) {
	rm := root.Child("rm")
	for _, section := range []*cibxml.Element{root.Child("fencedevices"), rm.Child("failoverdomains"), rm.Child("resources")} {
		for e := range section.Tags() {
			if !c.used[e] {
				c.report(e, corosyncconf.NoMeaning, "nothing uses it")
			}
		}
	}
	for _, section := range []*cibxml.Element{root.Child("totem"), root.Child("cman")} {
		for e := range section.Tags() {
			c.report(e, corosyncconf.NoMeaning, "links are the addresses in [[node]] links")
		}
	}
}
