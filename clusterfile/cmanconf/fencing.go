package cmanconf

import (
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/corosyncconf"
)

// renamed are parameters of fence agents that have another name since.
var renamed = map[string]string{"ipaddr": "ip", "login": "username", "passwd": "password", "passwd_script": "password_script", "port": "plug", "secure": "ssh"}

// fencing makes a device for each device of each node, and the levels of nodes that have several.
func (c *converter) fencing(root *cibxml.Element) {
	devices := map[string]*cibxml.Element{}
	for d := range root.Child("fencedevices").Tags("fencedevice") {
		devices[d.Get("name")] = d
	}
	for n := range members(root).Tags("clusternode") {
		levels, all := [][]string{}, 0
		for m := range n.Child("fence").Tags("method") {
			ids := c.method(n, m, devices)
			if len(ids) > 0 {
				levels = append(levels, ids)
				all += len(ids)
			}
		}
		if len(levels) == 0 {
			if !c.pacemaker {
				c.report(n, corosyncconf.Left,
					"this node has no fence device that can be imported; create one: hcs stonith create")
			}
			continue
		}
		if all > 1 {
			for i, ids := range levels {
				c.append("fencing-topology", build.FencingLevel{Index: i + 1, Target: n.Get("name"), Devices: ids}.Element(c.ids))
			}
		}
	}
	if d := root.Child("fence_daemon"); d != nil {
		c.report(d, corosyncconf.NoMeaning, "a node is fenced as soon as it is lost; startup-fencing and pcmk_delay_base change that")
	}
}

// method makes the devices of one method. A device that is there twice, to switch two power supplies off and then on, is one.
func (c *converter) method(n, m *cibxml.Element, devices map[string]*cibxml.Element) []string {
	for d := range m.Tags("device") {
		if devices[d.Get("name")] == nil { // cman went on with the next method then
			c.report(d, corosyncconf.Left, "no fencedevice has this name, so this fence method never worked")
			return nil
		}
	}
	var ids []string
	made := map[string]*cibxml.Element{}
	for d := range m.Tags("device") {
		device := devices[d.Get("name")]
		c.used[device] = true
		if device.Get("agent") == "fence_manual" {
			c.report(d, corosyncconf.Left,
				"there is no manual fence agent; use hcs stonith confirm to report that a node is off")
			continue
		}
		if device.Get("agent") == "fence_pcmk" {
			c.pacemaker = true
			c.report(d, corosyncconf.NoMeaning,
				"it redirects to Pacemaker, whose fence devices are in the CIB; import the CIB too")
			continue
		}
		params := map[string]string{"pcmk_host_list": n.Get("name")}
		for _, a := range append(append([]cibxml.Attr(nil), device.Attrs...), d.Attrs...) {
			name := a.Name
			if renamed[name] != "" {
				name = renamed[name]
			}
			if name != "name" && name != "agent" && name != "action" && name != "option" && a.Value != "" {
				params[name] = a.Value
			}
		}
		action := d.Get("action") + d.Get("option")
		key := d.Get("name") + " " + params["plug"]
		if e := made[key]; e != nil {
			if action == "on" { // off and on are a reboot
				e.Children = dropReboot(e.Children)
			}
			continue
		}
		if action == "off" {
			params["pcmk_reboot_action"] = "off"
		}
		id := c.ids.New(d.Get("name") + "-" + n.Get("name"))
		p := build.Primitive{ID: id, Class: "stonith", Type: device.Get("agent"), Params: build.Pairs(params)}
		for u := range n.Child("unfence").Tags("device") {
			if u.Get("name") == d.Get("name") {
				p.Meta = []build.Pair{{Name: "provides", Value: "unfencing"}}
			}
		}
		made[key] = p.Element()
		c.append("resources", made[key])
		c.report(d, corosyncconf.Mapped, "[[stonith]] "+id)
		ids = append(ids, id)
	}
	return ids
}

// dropReboot takes pcmk_reboot_action out of a device's parameters.
func dropReboot(sets []*cibxml.Element) []*cibxml.Element {
	for i, set := range sets {
		for p := range set.Tags("nvpair") {
			if p.Get("name") == "pcmk_reboot_action" {
				sets[i] = set.WithChild(p, nil)
			}
		}
	}
	return sets
}

// append puts an element into a section of the configuration.
func (c *converter) append(section string, e *cibxml.Element) {
	s := c.conf.Child(section)
	if s == nil {
		s = cibxml.New(section)
		c.conf.Append(s)
	}
	c.ids.Add(e)
	s.Append(e)
}

// domain makes the constraints of a service from its failover domain, and says how much it wants to stay where it is.
func (c *converter) domain(rm, service *cibxml.Element, id string) (stickiness string) {
	name := service.Get("domain")
	if name == "" {
		return "1" // rgmanager moves nothing without a reason
	}
	var d *cibxml.Element
	for x := range rm.Child("failoverdomains").Tags("failoverdomain") {
		if strings.EqualFold(x.Get("name"), name) {
			d = x
		}
	}
	if d == nil { // rgmanager started the service on any node then
		c.attribute(service, "domain", corosyncconf.Left,
			"no failoverdomain has this name, so the service may run on any node")
		return "1"
	}
	c.used[d] = true
	scores := map[string]int{}
	for n := range d.Tags("failoverdomainnode") {
		scores[n.Get("name")] = 1000
		if p, err := strconv.Atoi(n.Get("priority")); d.Get("ordered") == "1" && err == nil {
			scores[n.Get("name")] = 1000 * max(1, 101-p) // 1 is the highest priority, 100 the lowest
		}
	}
	for _, node := range c.nodes {
		score := "-INFINITY"
		switch s, member := scores[node]; {
		case member:
			score = strconv.Itoa(s)
		case d.Get("restricted") != "1":
			continue
		}
		c.append("constraints", build.Location{Rsc: id, Node: node, Score: score}.Element(c.ids))
	}
	c.attribute(service, "domain", corosyncconf.Mapped, "[[constraint.location]] of "+id)
	if d.Get("nofailback") == "1" {
		return "INFINITY"
	}
	return "1"
}

func isTrue(v string) bool {
	return v == "1" || strings.EqualFold(v, "yes") || strings.EqualFold(v, "on") || strings.EqualFold(v, "true")
}
