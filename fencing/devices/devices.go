// Package devices reads the part of a CIB that fenced needs: fence devices, fencing levels and options.
package devices

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
)

// From reads a CIB. banned says which devices location constraints keep away from this node.
func From(doc *cibxml.Element, banned func(device string) bool) api.FenceConfig {
	conf := doc.Child("configuration")
	option := func(name string) string { return cib.Option(conf.Child("crm_config"), name) }
	c := api.FenceConfig{Version: cib.VersionOf(doc).String(), Enabled: true, Action: "reboot", Timeout: 60000, NodeAttrs: nodeAttrs(conf)}
	if b, err := value.Bool(option("stonith-enabled")); err == nil {
		c.Enabled = b
	}
	if option("stonith-action") == "off" || option("stonith-action") == "poweroff" {
		c.Action = "off"
	}
	if ms, err := value.Duration(option("stonith-timeout")); err == nil && ms > 0 {
		c.Timeout = ms
	}
	if s := option("stonith-watchdog-timeout"); s != "" {
		if ms, err := value.Duration(s); err == nil {
			c.WatchdogTimeout = ms
		} else if strings.HasPrefix(s, "-") {
			c.WatchdogTimeout = -1
		}
	}
	if ms, err := value.Duration(option("priority-fencing-delay")); err == nil && ms > 0 {
		c.PriorityDelay = ms
	}
	r := reader{conf: conf, banned: banned}
	for e := range conf.Child("resources").Tags() {
		r.resource(e, false)
	}
	c.Devices = r.found
	c.Levels = levels(conf.Child("fencing-topology"))
	return c
}

type reader struct {
	conf   *cibxml.Element
	banned func(string) bool
	found  []api.FenceDevice
}

// resource collects the devices of a resource and of what it contains; a target-role of Stopped around a
// device disables it too.
func (r *reader) resource(e *cibxml.Element, stopped bool) {
	stopped = stopped || r.stoppedRole(e)
	switch e.Name {
	case "group", "clone", "master":
		for c := range e.Tags("primitive", "group") {
			r.resource(c, stopped)
		}
	case "primitive":
		template := r.template(e)
		if stopped || cmp.Or(e.Get("class"), template.Get("class")) != "stonith" {
			return
		}
		d := api.FenceDevice{ID: e.ID(), Agent: cmp.Or(e.Get("type"), template.Get("type")), Params: make(map[string]string),
			Banned: r.banned != nil && r.banned(e.ID())}
		for _, from := range []*cibxml.Element{template, e} {
			for n, v := range r.values(from, "instance_attributes") {
				d.Params[n] = v
			}
		}
		meta := r.values(e, "meta_attributes")
		provides := cmp.Or(meta["provides"], d.Params["provides"])
		d.Unfencing = strings.EqualFold(provides, "unfencing")
		d.Driver = cmp.Or(meta["driver"], d.Params["holdfast_driver"])
		delete(d.Params, "holdfast_driver")
		if verify, err := value.Bool(meta["verify-mapping"]); err == nil {
			d.SkipVerify = !verify
		}
		r.found = append(r.found, d)
	}
}

func (r *reader) template(e *cibxml.Element) *cibxml.Element {
	if id := e.Get("template"); id != "" {
		return r.conf.Child("resources").Find("template", id)
	}
	return nil
}

func (r *reader) stoppedRole(e *cibxml.Element) bool {
	return strings.EqualFold(r.values(e, "meta_attributes")["target-role"], "Stopped")
}

// values are the pairs in the sets of an element. A set can be a reference to the set of another resource.
func (r *reader) values(e *cibxml.Element, tag string) map[string]string {
	for set := range e.Tags(tag) {
		if id := set.Get("id-ref"); id != "" {
			e = e.WithChild(set, r.set(tag, id))
		}
	}
	return cib.Values(e, tag)
}

func (r *reader) set(tag, id string) (found *cibxml.Element) {
	r.conf.Child("resources").Walk(func(e *cibxml.Element) bool {
		if e.IsTag(tag) && e.ID() == id {
			found = e
		}
		return found == nil
	})
	return found
}

func levels(topology *cibxml.Element) []api.FenceLevel {
	var out []api.FenceLevel
	for e := range topology.Tags("fencing-level") {
		index, err := strconv.Atoi(e.Get("index"))
		if err != nil || index < 1 || index > 9 {
			continue // the schema refuses it; an old CIB may still hold it, and Pacemaker ignores it then
		}
		var devices []string
		for _, d := range strings.Split(e.Get("devices"), ",") {
			if d = strings.TrimSpace(d); d != "" {
				devices = append(devices, d)
			}
		}
		out = append(out, api.FenceLevel{ID: e.ID(), Index: index, Devices: devices, Target: e.Get("target"),
			Pattern: e.Get("target-pattern"), Attribute: e.Get("target-attribute"), Value: e.Get("target-value")})
	}
	return out
}

func nodeAttrs(conf *cibxml.Element) map[string]map[string]string {
	out := make(map[string]map[string]string)
	for n := range conf.Child("nodes").Tags("node") {
		if attrs := cib.Values(n, "instance_attributes"); len(attrs) > 0 {
			out[n.Get("uname")] = attrs
		}
	}
	return out
}

// HasLocations reports whether there are location constraints, so that the scores of the devices have to be
// computed to know which are banned from a node.
func HasLocations(doc *cibxml.Element) bool {
	return doc.Child("configuration").Child("constraints").Child("rsc_location") != nil
}
