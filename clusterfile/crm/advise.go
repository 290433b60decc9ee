package crm

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// advise checks the whole configuration for things that are allowed but are probably mistakes.
func (r *reader) advise(conf *cibxml.Element) {
	r.adviseFencing(conf)
	fallback := int64(defaultTimeout)
	defaults := effective.NewUndated(conf).Attributes(conf.Child("op_defaults"), "meta_attributes")
	if text, set := defaults.Lookup("timeout"); set {
		fallback = milliseconds(text)
	}
	for _, s := range r.root.Tables("resource") {
		r.adviseMissing(s, fallback)
	}
	supervised := r.root.Table("supervise")
	for _, name := range supervised.Keys() {
		_, table := supervised.Raw(name).(map[string]any)
		if _, known := r.objects[name]; table && !known {
			r.advice(supervised, name, fmt.Sprintf(
				"this file has no resource %s; this section has no effect unless the cluster has it", name))
		}
	}
	drivers := r.root.Table("fencing").Table("drivers")
	for _, name := range drivers.Keys() {
		if !slices.ContainsFunc(r.devices, func(d *device) bool { return strings.TrimPrefix(d.section.Str("agent", ""), "stonith:") == name }) {
			r.advice(drivers, name, fmt.Sprintf(
				"this file has no fence device with the agent %s; this has no effect unless the cluster has one", name))
		}
	}
	r.adviseMetrics()
	r.adviseHealthCheck()
}

// adviseHealthCheck says when the address is that of one node, or the resource is unknown.
func (r *reader) adviseHealthCheck() {
	section, h := r.root.Table("health_check"), r.file.HealthCheck
	for _, n := range r.file.Nodes {
		if a, err := netip.ParseAddr(h.Listen); err == nil && slices.Contains(n.Links, a) && len(r.file.Nodes) > 1 {
			r.advice(section, "listen", "only "+n.Name+` has this address; use "node" for each node's own address`)
		}
	}
	if _, known := r.objects[h.Resource]; h.Resource != "" && !known {
		r.advice(section, "resource", "this file has no resource "+h.Resource+
			"; if the cluster has none either, paths such as /primary answer 404")
	}
}

// adviseMetrics says when the address for Prometheus is that of one node.
func (r *reader) adviseMetrics() {
	metrics := r.root.Table("metrics")
	for _, n := range r.file.Nodes {
		if a, err := netip.ParseAddr(r.file.Metrics.Listen); err == nil && slices.Contains(n.Links, a) && len(r.file.Nodes) > 1 {
			r.advice(metrics, "listen", fmt.Sprintf("only %s has this address, so the others do not listen; use "+
				"\"node\" for each node's own address", n.Name))
		}
	}
}

// adviseFencing says when nodes cannot be fenced.
func (r *reader) adviseFencing(conf *cibxml.Element) {
	config := effective.NewUndated(conf)
	if !config.Options().FencingEnabled {
		r.advice(r.root.Table("properties"), "stonith-enabled",
			"without fencing a resource of a lost node may run twice and destroy its data; this is for tests only")
		return
	}
	if len(r.devices) == 0 && len(config.FenceDevices()) == 0 {
		if conf.Child("resources") != nil && len(conf.Child("resources").Children) > 0 {
			r.advice(r.root, "stonith", "there is no fence device, so the cluster will not start any resource; write a [[stonith]] section for each node")
		}
		return
	}
	covered := map[string]bool{}
	for _, d := range r.devices {
		list, mapped := d.params["pcmk_host_list"], d.params["pcmk_host_map"]
		if list == "" && mapped == "" {
			return // the device itself knows the answer
		}
		for _, n := range strings.FieldsFunc(list, func(c rune) bool { return strings.ContainsRune(" ,;\t\n", c) }) {
			covered[strings.ToLower(n)] = true
		}
		for _, m := range strings.FieldsFunc(mapped, func(c rune) bool { return strings.ContainsRune("; \t\n", c) }) {
			name, _, _ := strings.Cut(strings.ReplaceAll(m, "=", ":"), ":")
			covered[strings.ToLower(name)] = true
		}
	}
	r.adviseRemoteFencing(covered)
	for _, n := range r.file.Nodes {
		if !covered[strings.ToLower(n.Name)] {
			r.advice(n.Rest, "name", fmt.Sprintf("no fence device lists node %s in pcmk_host_list or pcmk_host_map: when it is lost its resources stay down", n.Name))
		}
	}
}

// adviseMissing reports operations that are missing, or that have less time than the agent advises.
func (r *reader) adviseMissing(s *clusterfile.Section, fallback int64) {
	ref, err := agent.ParseRef(s.Str("agent", ""))
	if err != nil {
		return
	}
	ops := map[string]bool{} // operations with a timeout of their own
	sub := s.Table("op")
	if !sub.Has("monitor") {
		r.advice(s, "op", fmt.Sprintf("resource %s has no monitor, so a failure will not be noticed; write op.monitor = { interval = \"10s\" }", s.Str("id", "")))
	}
	for _, name := range sub.Keys() {
		if t, ok := sub.Raw(name).(map[string]any); ok && t["timeout"] != nil {
			ops[name] = true
		}
		if list, ok := sub.Raw(name).([]any); ok && len(list) > 0 {
			ops[name] = true
		}
		if _, ok := sub.Raw(name).([]map[string]any); ok {
			ops[name] = true
		}
	}
	a, _ := r.src.Agents.Describe(ref)
	if a = agent.Advice(ref, a); a == nil {
		return
	}
	used := []string{"start", "stop", "monitor"}
	if clone, ok := s.Raw("clone").(map[string]any); ok && clone["promotable"] == true {
		used = append(used, "promote", "demote")
	}
	for _, x := range a.Actions {
		if ops[x.Name] || x.Name == "monitor" && !sub.Has("monitor") || !has(used, x.Name) || x.Depth != "" && x.Depth != "0" {
			continue
		}
		if milliseconds(x.Timeout) > fallback {
			ops[x.Name] = true // one remark for each operation is enough
			r.advice(s, "op", fmt.Sprintf("op.%s has no timeout and gets %s, the agent advises %s", x.Name, value.Span(fallback), withUnit(x.Timeout)))
		}
	}
}
