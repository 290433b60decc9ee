package cmanconf

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/corosyncconf"
)

// startOrder is the order in which a service starts what stands directly in it. Other kinds follow as they are in the file.
var startOrder = []string{"lvm", "fs", "clusterfs", "netfs", "nfsexport", "nfsclient", "ip", "smb", "script"}

// services makes a group of each service.
func (c *converter) services(rm *cibxml.Element) {
	groups := map[string]string{} // by the name that depend uses
	for s := range rm.Tags("service", "vm") {
		name := s.Get("name")
		if ref := s.Get("ref"); ref != "" {
			name = ref
		}
		id := c.ids.New(name)
		groups[s.Name+":"+name] = id
		c.service(rm, s, id)
	}
	for s := range rm.Tags("service", "vm") {
		depend := s.Get("depend")
		if depend == "" {
			continue
		}
		first, then := groups[depend], groups[s.Name+":"+s.Get("name")]
		if first == "" || then == "" {
			c.problem(s, "depends on %q, which is not a service", depend)
			continue
		}
		kind := "Mandatory"
		if s.Get("depend_mode") == "soft" {
			kind = "Optional"
		}
		c.append("constraints", build.Order{First: first, Then: then, Kind: kind}.Element(c.ids))
		c.attribute(s, "depend", corosyncconf.Mapped, "[[constraint.order]]")
	}
	for e := range rm.Tags() {
		if !slices.Contains([]string{"service", "vm", "resources", "failoverdomains"}, e.Name) {
			c.report(e, corosyncconf.Left, "Holdfast has no equivalent for this part of a service")
		}
	}
}

// service makes the group. Groups start one member after the other, which is the order of the service's tree.
func (c *converter) service(rm, s *cibxml.Element, id string) {
	var members []*cibxml.Element
	if s.Name == "vm" {
		members = c.resource(rm, s, nil)
	}
	children := slices.Collect(s.Tags())
	place := func(e *cibxml.Element) int {
		if i := slices.Index(startOrder, e.Name); i >= 0 {
			return i
		}
		return len(startOrder)
	}
	slices.SortStableFunc(children, func(a, b *cibxml.Element) int { return place(a) - place(b) })
	for _, e := range children {
		members = append(members, c.resource(rm, e, nil)...)
	}
	if len(members) == 0 {
		c.report(s, corosyncconf.Left, "nothing in it can be imported")
		return
	}
	meta := []build.Pair{}
	set := func(name, value string) { meta = append(meta, build.Pair{Name: name, Value: value}) }
	if stay := c.domain(rm, s, id); stay != "" {
		set("resource-stickiness", stay)
	}
	if v, ok := s.Lookup("autostart"); ok && !isTrue(v) {
		set("target-role", "Stopped")
		c.attribute(s, "autostart", corosyncconf.Mapped, "it stays stopped until: hcs resource enable "+id)
	}
	switch s.Get("recovery") {
	case "relocate":
		set("migration-threshold", "1")
		c.attribute(s, "recovery", corosyncconf.Mapped, "migration-threshold = 1")
	case "disable":
		c.attribute(s, "recovery", corosyncconf.Left,
			`a failure restarts the service; set on-fail = "block" on its operations to prevent that`)
	}
	if n, err := strconv.Atoi(s.Get("max_restarts")); err == nil && n > 0 && s.Get("recovery") != "relocate" {
		set("migration-threshold", strconv.Itoa(n+1))
		c.attribute(s, "max_restarts", corosyncconf.Mapped, "migration-threshold")
	}
	if v := s.Get("restart_expire_time"); v != "" && v != "0" {
		set("failure-timeout", v)
		c.attribute(s, "restart_expire_time", corosyncconf.Mapped, "failure-timeout")
	}
	if isTrue(s.Get("exclusive")) {
		c.attribute(s, "exclusive", corosyncconf.Left,
			"exclusive services are not supported; use colocation constraints with a negative score")
	}
	if s.Name == "service" {
		c.others(s, ofService...)
	}
	c.report(s, corosyncconf.Mapped, "the group "+id)
	c.append("resources", build.Group(id, "", meta, members...))
}

// resource makes a resource, and those in it, which start after it. in is what it stands in.
func (c *converter) resource(rm, e *cibxml.Element, in []*cibxml.Element) []*cibxml.Element {
	whole := c.resolved(rm, e)
	if whole == nil {
		c.report(e, corosyncconf.Left,
			"no resource has this name; rgmanager ran the service without it and its children")
		return nil
	}
	var list []*cibxml.Element
	a, known := agents[e.Name]
	switch {
	case e.Name == "nfsexport":
		c.report(e, corosyncconf.NoMeaning, "the export is imported through its client entries")
	case e.Name == "action":
		c.report(e, corosyncconf.Left, "set intervals and timeouts in the resource's op.monitor, op.start and op.stop")
	case e.Name == "clusterfs":
		c.report(e, corosyncconf.Left, "GFS needs a lock manager (DLM), which is not imported")
	case e.Name == "drbd":
		c.report(e, corosyncconf.Left, "create a promotable clone of ocf:linbit:drbd, and colocate and order the "+
			"service with its promoted instance")
	case !known:
		c.report(e, corosyncconf.Left, "there is no agent for it; hcs resource agents lists those that are installed")
	default:
		p, why := a.make(whole, in)
		if why != "" {
			c.report(e, corosyncconf.Left, why)
			break
		}
		p.ID = c.ids.New(e.Name + "-" + strings.Trim(strings.ReplaceAll(label(whole), "/", "-"), "-"))
		p.Ops = []build.Op{{Name: "monitor", Attrs: []build.Pair{{Name: "interval", Value: "30s"}}}}
		c.report(e, corosyncconf.Mapped, "[[resource]] "+p.ID)
		if a.needs != "" && build.Get(p.Params, a.needs) == "" {
			c.report(e, corosyncconf.Missing, fmt.Sprintf("the agent needs %s, which is not in the file; fill it in at params of %s", a.needs, p.ID))
		}
		list = append(list, p.Element())
		read := append(slices.Clone(a.reads), ofService...)
		for _, n := range a.params {
			read = append(read, n[0])
		}
		c.others(e, read...)
		c.others(c.definition(rm, e), read...)
	}
	if e.Name == "vm" {
		return list
	}
	for child := range e.Tags() {
		list = append(list, c.resource(rm, child, append(slices.Clone(in), whole))...)
	}
	return list
}

// definition is the element in <resources> to which one refers; nil when there is none.
func (c *converter) definition(rm, e *cibxml.Element) *cibxml.Element {
	for r := range rm.Child("resources").Tags(e.Name) {
		if ref := e.Get("ref"); ref != "" && label(r) == ref {
			return r
		}
	}
	return nil
}

// resolved is an element with the attributes of the one that it refers to; nil when that is missing.
func (c *converter) resolved(rm, e *cibxml.Element) *cibxml.Element {
	if e.Get("ref") == "" {
		return e
	}
	r := c.definition(rm, e)
	if r == nil {
		return nil
	}
	c.used[r] = true
	whole := r.WithChildren(nil)
	for _, a := range e.Attrs {
		if a.Name != "ref" {
			whole = whole.WithAttr(a.Name, a.Value)
		}
	}
	return whole
}

// agent says which agent does the work of a kind of resource, and what its parameters are called.
type agent struct {
	class, provider, kind string
	params                [][2]string // old and new name
	fixed                 []build.Pair
	more                  func(e *cibxml.Element, in []*cibxml.Element, p *build.Primitive) (why string)
	reads                 []string // attributes that more looks at
	needs                 string   // a parameter that the old agent did not need
}

func (a agent) make(e *cibxml.Element, in []*cibxml.Element) (build.Primitive, string) {
	p := build.Primitive{Class: a.class, Provider: a.provider, Type: a.kind, Params: slices.Clone(a.fixed)}
	if a.class == "" {
		p.Class, p.Provider = "ocf", "heartbeat"
	}
	for _, n := range a.params {
		if v := e.Get(n[0]); v != "" {
			p.Params = append(p.Params, build.Pair{Name: n[1], Value: v})
		}
	}
	why := ""
	if a.more != nil {
		why = a.more(e, in, &p)
	}
	return p, why
}

var agents = map[string]agent{
	"ip": {kind: "IPaddr2", params: [][2]string{{"prefer_interface", "nic"}}, more: address, reads: []string{"address"}},
	"fs": {kind: "Filesystem", params: [][2]string{{"device", "device"}, {"mountpoint", "directory"}, {"fstype", "fstype"}, {"options", "options"}},
		more: checked, reads: []string{"force_fsck"}, needs: "fstype"},
	"bind-mount": {kind: "Filesystem", params: [][2]string{{"source", "device"}, {"mountpoint", "directory"}},
		fixed: []build.Pair{{Name: "fstype", Value: "none"}, {Name: "options", Value: "bind"}}},
	"netfs":      {kind: "Filesystem", params: [][2]string{{"mountpoint", "directory"}, {"options", "options"}}, more: network, reads: []string{"host", "export", "fstype"}},
	"lvm":        {kind: "LVM-activate", params: [][2]string{{"vg_name", "vgname"}, {"lv_name", "lvname"}}, fixed: []build.Pair{{Name: "vg_access_mode", Value: "tagging"}}},
	"script":     {class: "lsb", more: script, reads: []string{"file"}},
	"nfsserver":  {kind: "nfsserver", params: [][2]string{{"nfspath", "nfs_shared_infodir"}}},
	"nfsclient":  {kind: "exportfs", params: [][2]string{{"target", "clientspec"}, {"options", "options"}, {"path", "directory"}, {"fsid", "fsid"}}, more: exported, needs: "fsid"},
	"apache":     {kind: "apache", params: [][2]string{{"httpd", "httpd"}, {"httpd_options", "options"}}, more: apache, reads: []string{"server_root", "config_file"}},
	"mysql":      {kind: "mysql", params: [][2]string{{"config_file", "config"}, {"mysqld_options", "additional_parameters"}}},
	"postgres-8": {kind: "pgsql", params: [][2]string{{"config_file", "config"}, {"postmaster_user", "pgdba"}, {"postmaster_options", "start_opt"}}},
	"vm":         {kind: "VirtualDomain", params: [][2]string{{"xmlfile", "config"}, {"hypervisor_uri", "hypervisor"}}, more: machine, reads: []string{"path", "migrate"}},

	"SAPInstance": {kind: "SAPInstance", params: same("InstanceName", "DIR_EXECUTABLE", "DIR_PROFILE", "START_PROFILE", "START_WAITTIME", "AUTOMATIC_RECOVER", "MONITOR_SERVICES",
		"PRE_START_USEREXIT", "POST_START_USEREXIT", "PRE_STOP_USEREXIT", "POST_STOP_USEREXIT")},
	"SAPDatabase": {kind: "SAPDatabase", params: same("SID", "DBTYPE", "DIR_EXECUTABLE", "DBJ2EE_ONLY", "JAVA_HOME", "STRICT_MONITORING", "AUTOMATIC_RECOVER", "DIR_BOOTSTRAP", "DIR_SECSTORE", "DB_JARS",
		"PRE_START_USEREXIT", "POST_START_USEREXIT", "PRE_STOP_USEREXIT", "POST_STOP_USEREXIT")},
	"orainstance": {kind: "oracle", params: [][2]string{{"name", "sid"}, {"home", "home"}, {"user", "user"}}},
	"oralistener": {kind: "oralsnr", params: [][2]string{{"name", "listener"}, {"home", "home"}, {"user", "user"}}, needs: "sid"},
	"named":       {kind: "named", params: [][2]string{{"config_file", "named_config"}, {"named_options", "named_options"}}},
	"openldap":    {kind: "slapd", params: [][2]string{{"config_file", "config"}, {"slapd_options", "parameters"}, {"url_list", "services"}}},
}

// same is for an agent that calls its parameters what rgmanager's did.
func same(names ...string) [][2]string {
	var list [][2]string
	for _, n := range names {
		list = append(list, [2]string{n, n})
	}
	return list
}

func address(e *cibxml.Element, _ []*cibxml.Element, p *build.Primitive) string {
	ip, mask, masked := strings.Cut(e.Get("address"), "/")
	p.Params = append(p.Params, build.Pair{Name: "ip", Value: ip})
	if masked {
		p.Params = append(p.Params, build.Pair{Name: "cidr_netmask", Value: mask})
	}
	return ""
}

func checked(e *cibxml.Element, _ []*cibxml.Element, p *build.Primitive) string {
	if isTrue(e.Get("force_fsck")) {
		p.Params = append(p.Params, build.Pair{Name: "run_fsck", Value: "force"})
	}
	return ""
}

func network(e *cibxml.Element, _ []*cibxml.Element, p *build.Primitive) string {
	kind, device := e.Get("fstype"), e.Get("host")+":"+e.Get("export")
	switch kind {
	case "", "nfs":
		kind = "nfs"
	case "cifs":
		device = "//" + e.Get("host") + "/" + strings.TrimPrefix(e.Get("export"), "/")
	}
	p.Params = append(p.Params, build.Pair{Name: "fstype", Value: kind}, build.Pair{Name: "device", Value: device})
	return ""
}

// script takes over init scripts. Other files are no agents.
func script(e *cibxml.Element, _ []*cibxml.Element, p *build.Primitive) string {
	dir, name := path.Split(path.Clean(e.Get("file")))
	if dir != "/etc/init.d/" && dir != "/etc/rc.d/init.d/" || name == "" {
		return "an init script must be in /etc/init.d; or convert it to a systemd unit and use the agent systemd:NAME"
	}
	p.Type = name
	return ""
}

// exported finds the directory of an export, which is that of the file system in which it stands.
func exported(e *cibxml.Element, in []*cibxml.Element, p *build.Primitive) string {
	for _, outer := range slices.Backward(in) {
		if dir := outer.Get("mountpoint"); dir != "" && e.Get("path") == "" {
			p.Params = append(p.Params, build.Pair{Name: "directory", Value: dir})
			if id := outer.Get("fsid"); id != "" && e.Get("fsid") == "" {
				p.Params = append(p.Params, build.Pair{Name: "fsid", Value: id})
			}
			break
		}
	}
	if build.Get(p.Params, "directory") == "" {
		return "it is not inside a file system resource, so the directory to export is unknown"
	}
	return ""
}

func apache(e *cibxml.Element, _ []*cibxml.Element, p *build.Primitive) string {
	root, file := e.Get("server_root"), e.Get("config_file")
	if root == "" {
		root = "/etc/httpd"
	}
	if file == "" {
		file = "conf/httpd.conf"
	}
	if !path.IsAbs(file) {
		file = path.Join(root, file)
	}
	p.Params = append(p.Params, build.Pair{Name: "configfile", Value: file})
	return ""
}

func machine(e *cibxml.Element, _ []*cibxml.Element, p *build.Primitive) string {
	if build.Get(p.Params, "config") == "" {
		dir, _, _ := strings.Cut(e.Get("path"), ":")
		if dir == "" {
			return "it has no xmlfile; create an ocf:heartbeat:VirtualDomain resource with the parameter config"
		}
		p.Params = append(p.Params, build.Pair{Name: "config", Value: path.Join(dir, e.Get("name")+".xml")})
	}
	if m := e.Get("migrate"); m == "" || m == "live" {
		p.Meta = []build.Pair{{Name: "allow-migrate", Value: "true"}}
	}
	return ""
}
