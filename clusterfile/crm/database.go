package crm

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/internal/pgsettings"
)

// readDatabases reads the [[database]] sections. They have the same effect as hcs database create.
func (r *reader) readDatabases(list *cibxml.Element) {
	for _, s := range r.root.Tables("database") {
		id := s.Str("id", "")
		r.identify(s, id, kindResource)
		a, known := r.src.Agents.Describe(agent.Server)
		if known && a == nil {
			s.Problem("", "%s", agent.Missing(r.src.Agents, agent.Server))
		}
		params := withSettings(s, r.params(s, id, agent.Server, a))
		d := agent.Database(r.src.Agents, id, params, ipAddress(s, "ip"), ipAddress(s, "read_ip"))
		d.Server.Description = s.Str("description", "")
		d.Meta = r.options(s, "meta", option.Clone)
		for _, op := range r.operations(s, agent.Server, a) {
			if i := slices.IndexFunc(d.Server.Ops, func(o build.Op) bool { return o.Name == op.Name && sameRole(o, op) }); i >= 0 {
				d.Server.Ops[i] = op
			} else {
				d.Server.Ops = append(d.Server.Ops, op)
			}
		}
		s.Done()
		if id == "" {
			continue
		}
		for _, x := range []struct{ id, key string }{{d.Clone(), "id"}, {d.Write.ID, "ip"}, {d.Read.ID, "read_ip"}} {
			if x.id != "" {
				r.define(x.id, kindResource, s, x.key)
			}
		}
		o := r.objects[id]
		o.clone = d.Clone()
		r.objects[id] = o
		for _, e := range d.Resources() {
			r.ids.Add(e)
			list.Append(r.from(s, e))
		}
		r.databases = append(r.databases, d)
	}
}

// withSettings adds the table settings to the parameters, as hcs database config set stores it.
func withSettings(s *clusterfile.Section, params []build.Pair) []build.Pair {
	if !s.Has("settings") {
		return params
	}
	settings := pgsettings.Settings{}
	var read func(table *clusterfile.Section, prefix string)
	read = func(table *clusterfile.Section, prefix string) {
		for _, key := range table.Keys() {
			if table.IsTable(key) { // TOML reads auto_explain.log_format as a table
				read(table.Table(key), prefix+key+".")
			} else if text, ok := table.Scalar(key); ok {
				if err := settings.Add(prefix+key, text); err != nil {
					table.Problem(key, "%v", err)
				}
			}
		}
	}
	read(s.Table("settings"), "")
	if build.Get(params, "settings") != "" {
		s.Problem("settings", "is also in params; keep one of them")
	}
	if len(settings) == 0 {
		return params
	}
	params = append(params, build.Pair{Name: "settings", Value: settings.String()})
	slices.SortFunc(params, func(a, b build.Pair) int { return cmp.Compare(a.Name, b.Name) })
	return params
}

func sameRole(a, b build.Op) bool { return build.Get(a.Attrs, "role") == build.Get(b.Attrs, "role") }

func ipAddress(s *clusterfile.Section, key string) string {
	text := s.Str(key, "")
	if _, err := netip.ParseAddr(text); err != nil && text != "" {
		if _, err := netip.ParsePrefix(text); err != nil {
			s.Problem(key, "%q is not an IP address", text)
			return ""
		}
	}
	return text
}
