package readiness

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/crmd/alert"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/opconf"
	"github.com/holdfast-ha/holdfast/sched/rule"
)

// secretMark is the value of a parameter that each node keeps in a file.
const secretMark = "lrm://"

// Need is a prerequisite with what is needed to check it.
type Need struct {
	api.Prerequisite
	Agent rule.Agent
	// Params are set for api.NeedsSoftware and api.NeedsNoCopy.
	// For api.NeedsImage they have the key runtime.
	Params map[string]string
	// IsActive is set if the resource runs on the node, so that its validate-all only serves for comparison.
	IsActive bool
}

// packagedUnits are the units of the distributions' packages that start the same service as an agent.
var packagedUnits = map[string][]string{
	"nginx": {"nginx"}, "apache": {"apache2", "httpd"}, "haproxy": {"haproxy"}, "mysql": {"mysql", "mysqld", "mariadb"},
	"galera": {"mysql", "mariadb"}, "redis": {"redis", "redis-server"}, "nfsserver": {"nfs-server"},
}

var addressAgents = []string{"vip", "IPaddr", "IPaddr2"}

// deviceAgents make block devices appear, so that a device need not exist before they have started.
var deviceAgents = []string{"vg", "LVM", "LVM-activate", "drbd", "iscsi", "crypt", "mdraid", "Raid1", "rbd", "ZFS"}

// ListNeeds returns what the resources and alerts need on a node, and says what cannot be checked there.
func ListNeeds(m *model.Model, node string) (needs []Need, unchecked []string) {
	n := m.NodeNamed(node)
	if n == nil {
		return nil, nil
	}
	l := &lister{model: m, node: n, conf: opconf.New(m, m.World)}
	all := primitivesOf(m)
	for _, r := range all {
		l.makesDevices = l.makesDevices || slices.Contains(deviceAgents, r.Agent.Type)
		if dir := l.conf.Params(r, n).Get("directory"); r.Agent.Type == "Filesystem" && dir != "" {
			l.mounts = append(l.mounts, strings.TrimSuffix(dir, "/")+"/")
		}
	}
	for _, r := range all {
		isBuiltIn := r.FenceDevice || r.Connection
		params := map[string]string{}
		for _, p := range l.conf.Params(r, n) {
			params[p.Name] = p.Value
		}
		if address := cmp.Or(params["ip"], params["ipaddr"]); r.FenceDevice && address != "" {
			l.add(r, api.NeedsOwnPath, address)
		}
		if isBuiltIn || r.Bundled() {
			continue
		}
		if role, _ := r.Top().TargetRole(); role != model.Stopped {
			l.addResource(r, params)
		}
		l.addStrayChecks(r, params)
	}
	for _, r := range m.Resources {
		if role, _ := r.TargetRole(); r.Bundle != nil && role != model.Stopped {
			l.addBundle(r)
		}
	}
	now := time.Unix(m.NowUnix, 0).In(time.FixedZone("", m.Now.Offset))
	for _, a := range alert.Read(m.Doc, now) {
		need := Need{Prerequisite: api.Prerequisite{Kind: api.NeedsAlert, Owner: "alert " + a.ID, Name: a.Path}}
		if !slices.ContainsFunc(l.needs, func(x Need) bool { return x.Kind == need.Kind && x.Name == need.Name }) {
			l.needs = append(l.needs, need)
		}
	}
	return l.needs, l.unchecked
}

type lister struct {
	model *model.Model
	node  *model.Node
	conf  *opconf.Resolver
	// mounts are the directories that resources mount; makesDevices is set when one activates block devices.
	mounts       []string
	makesDevices bool
	// undiscovered are the resources with resource-discovery in a constraint. It is nil until needed.
	undiscovered map[string]bool
	needs        []Need
	unchecked    []string
}

func (l *lister) add(r *model.Resource, kind api.PrerequisiteKind, name string) {
	l.needs = append(l.needs, Need{Prerequisite: api.Prerequisite{Kind: kind, Owner: r.XMLID, Name: name},
		Agent: r.Agent})
}

func (l *lister) addResource(r *model.Resource, params map[string]string) {
	a := r.Agent
	name := strings.Join(slices.DeleteFunc([]string{a.Class, a.Provider, a.Type},
		func(s string) bool { return s == "" }), ":")
	l.add(r, api.NeedsAgent, name)
	l.addAutostart(r)
	for _, key := range slices.Sorted(maps.Keys(params)) {
		if params[key] == secretMark {
			l.add(r, api.NeedsSecret, key)
		}
	}
	if a.Class != "ocf" {
		return
	}
	isActive := l.isActiveHere(r)
	if !isActive {
		l.addHostNeeds(r, params)
	}
	if !l.usesMount(r, params) {
		l.add(r, api.NeedsSoftware, name)
		l.needs[len(l.needs)-1].Params, l.needs[len(l.needs)-1].IsActive = params, isActive
	} else if !isActive {
		l.unchecked = append(l.unchecked,
			"the software of "+r.XMLID+", which may be on a file system that is not mounted")
	}
}

// addHostNeeds lists what well-known agents need, as far as it can be checked without running them.
func (l *lister) addHostNeeds(r *model.Resource, params map[string]string) {
	a := r.Agent
	switch device := params["device"]; a.Type {
	case "vip", "IPaddr", "IPaddr2":
		ip, _, _ := strings.Cut(params["ip"], "/")
		if params["nic"] != "" {
			l.add(r, api.NeedsInterface, params["nic"])
		} else if ip != "" {
			l.add(r, api.NeedsNetwork, ip)
		}
		if a.Type == "vip" && value.IsTrue(cmp.Or(params["check_link"], "true")) {
			l.add(r, api.NeedsCarrier, cmp.Or(params["nic"], ip))
		}
	case "Filesystem":
		if strings.HasPrefix(device, "/dev/") && l.makesDevices {
			l.unchecked = append(l.unchecked, "the device of "+r.XMLID+", which another resource may activate")
		} else if strings.HasPrefix(device, "/dev/") {
			l.add(r, api.NeedsDevice, device)
		}
	case "script", "anything":
		words := strings.Fields(cmp.Or(params["command"], params["start"], params["binfile"]))
		if len(words) > 0 && isPlainPath(words[0]) && !l.isOnMount(words[0]) {
			l.add(r, api.NeedsProgram, words[0])
		}
		if user := params["user"]; user != "" && user != secretMark {
			l.add(r, api.NeedsUser, user)
		}
		if dir := cmp.Or(params["directory"], params["workdir"]); strings.HasPrefix(dir, "/") && !l.isOnMount(dir) {
			l.add(r, api.NeedsDirectory, dir)
		}
	}
}

// addAutostart lists the services that must not start at boot. A plain clone runs on every node anyway.
func (l *lister) addAutostart(r *model.Resource) {
	if top := r.Top(); top.Kind == model.Clone && !top.Promotable && top.Clone.Max >= len(l.model.Nodes) {
		return
	}
	switch a := r.Agent; a.Class {
	case "systemd", "service", "lsb":
		l.add(r, api.NeedsNoUnit, a.Type)
		if a.Class != "systemd" {
			l.add(r, api.NeedsNoScript, a.Type)
		}
	case "ocf":
		for _, unit := range packagedUnits[a.Type] {
			l.add(r, api.NeedsNoUnit, unit)
		}
	}
}

func (l *lister) isActiveHere(r *model.Resource) bool {
	return slices.ContainsFunc(l.model.State.Node(l.node).Running, func(x *model.Resource) bool {
		return x.XMLID == r.XMLID
	})
}

func isPlainPath(word string) bool {
	return strings.HasPrefix(word, "/") && !strings.ContainsAny(word, "$`*?[\\'\";&|<>(){}")
}

func (l *lister) isOnMount(path string) bool {
	return slices.ContainsFunc(l.mounts, func(dir string) bool { return strings.HasPrefix(path+"/", dir) })
}

// usesMount reports whether a resource may depend on a file system of the cluster, which only its own node has mounted.
// Its default paths are unknown, so every constraint with a file system counts.
func (l *lister) usesMount(r *model.Resource, params map[string]string) bool {
	if r.Agent.Type == "Filesystem" || len(l.mounts) == 0 || slices.Contains(deviceAgents, r.Agent.Type) {
		return r.Agent.Type == "Filesystem" && l.makesDevices
	}
	if slices.Contains(addressAgents, r.Agent.Type) || r.Agent.Type == "ping" {
		return false
	}
	tied := slices.ContainsFunc(slices.Collect(maps.Values(params)), l.isOnMount)
	r.Top().Primitives(func(p *model.Resource) { tied = tied || p.Agent.Type == "Filesystem" })
	return tied || isDependent(l.model, r)
}

// isDependent reports whether an order or a colocation makes a resource follow another one.
func isDependent(m *model.Model, r *model.Resource) (tied bool) {
	for e := range m.Doc.Child("configuration").Child("constraints").Tags("rsc_order", "rsc_colocation") {
		names := []string{e.Get("then"), e.Get("rsc")}
		for set := range e.Tags("resource_set") {
			for ref := range set.Tags("resource_ref") {
				names = append(names, ref.ID())
			}
		}
		tied = tied || slices.Contains(names, r.XMLID) || slices.Contains(names, r.Top().XMLID)
	}
	return tied
}
