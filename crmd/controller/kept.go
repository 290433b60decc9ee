package controller

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// tendConfiguration writes the parts of the configuration that the cluster itself maintains: the entries of its nodes, and
// a few properties. A write that was refused is repeated only when something else is missing.
func (m *Machine) tendConfiguration(now time.Time) {
	if !m.rewrite.After(now) {
		m.rewrite = time.Time{}
	}
	if m.role.acting || m.head == nil || !m.settledOnce || !m.rewrite.IsZero() {
		return
	}
	doc := m.completed(m.head, m.knownNodes(true))
	if doc == m.head {
		m.written = ""
		return
	}
	what := shorten(differences(m.head, doc))
	if what == m.written {
		return
	}
	m.written = what
	var c docCache
	res, err := cib.Apply(m.assemble(&c, m.head), cib.Command{Op: cib.OpReplace, Section: "configuration", Input: doc.Child("configuration"),
		Client: "crmd", User: "hacluster", Origin: m.cfg.Node, Now: now.Unix()})
	if err != nil {
		m.warn("configuration", m.cfg.Node, fmt.Sprintf(
			"cannot write the CIB entries that the cluster maintains (%s): %v", what, err))
		return
	}
	m.propose(res.Doc, CIBCommand{})
}

// knownNodes returns the nodes that must have an entry in the configuration: the members, and the nodes that have an entry
// already and that the status knows. The latter are left out for a command that removes entries. A new member gets one when
// its crmd has answered: before that a clone would have an instance more than there are nodes for, and stop others for it.
func (m *Machine) knownNodes(members bool) []status.Node {
	var out []status.Node
	nodes := m.head.Child("configuration").Child("nodes")
	for _, name := range m.memberNames() {
		x := m.members[name]
		node := status.NodeOf(x.ID, name)
		if x.seen || nodes.Find("node", node.ID) != nil {
			out = append(out, node)
		}
	}
	if members {
		return out
	}
	for n := range m.head.Child("configuration").Child("nodes").Tags("node") {
		node := status.Node{ID: n.ID(), Name: n.Get("uname")}
		if m.members[node.Name] == nil && n.Get("type") != "remote" && status.Find(m.status, node) != nil {
			out = append(out, node)
		}
	}
	return out
}

// completed returns a document with everything that the cluster itself maintains in the configuration, or the same document
// when nothing is missing. Without the entry of a node, a plan would not see what runs there.
func (m *Machine) completed(doc *cibxml.Element, known []status.Node) *cibxml.Element {
	conf := doc.Child("configuration")
	if conf == nil {
		return doc
	}
	nodes, options := conf.Child("nodes"), conf.Child("crm_config")
	next := conf
	if n := withNodes(nodes, known); n != nodes {
		next = next.WithChild(nodes, n)
	}
	if o := m.withProperties(doc, options); o != options {
		next = next.WithChild(options, o)
	}
	if next == conf {
		return doc
	}
	return cib.WithConfiguration(doc, next)
}

// withNodes returns the section with an entry for each known node. If there is an entry of the same name with another id,
// it comes from another cluster, or from before the node was set up again. Its settings are kept.
func withNodes(section *cibxml.Element, known []status.Node) *cibxml.Element {
	if section == nil {
		section = cibxml.New("nodes")
	}
	list, differs := slices.Clone(section.Children), false
	named := func(name string) int {
		return slices.IndexFunc(list, func(e *cibxml.Element) bool {
			return e.IsTag("node") && e.Get("type") != "remote" && strings.EqualFold(e.Get("uname"), name)
		})
	}
	for _, k := range known {
		at := named(k.Name)
		if at < 0 { // a node that was renamed keeps its settings
			at = slices.IndexFunc(list, func(e *cibxml.Element) bool {
				return e.IsTag("node") && e.ID() == k.ID && !slices.ContainsFunc(known, func(o status.Node) bool { return strings.EqualFold(o.Name, e.Get("uname")) })
			})
		}
		switch {
		case at < 0:
			list = append(list, cibxml.New("node", "id", k.ID, "uname", k.Name))
		case list[at].ID() != k.ID || list[at].Get("uname") != k.Name:
			list[at] = list[at].WithAttr("id", k.ID).WithAttr("uname", k.Name)
		default:
			continue
		}
		differs = true
	}
	if !differs {
		return section
	}
	// Two nodes cannot have one id.
	list = slices.DeleteFunc(list, func(e *cibxml.Element) bool {
		return e.IsTag("node") && slices.ContainsFunc(known, func(k status.Node) bool { return k.ID == e.ID() && k.Name != e.Get("uname") })
	})
	return section.WithChildren(list)
}

// recall puts configured nodes that are certainly off back into the status section. That is needed when a command has
// deleted their state there, or when their entries have come back into the configuration. Otherwise they would be fenced,
// as every node is of which nothing is known.
func (m *Machine) recall() {
	nodes := m.configSection("nodes")
	for _, d := range m.view.Departed {
		node := status.NodeOf(d.ID, d.Name)
		proven := m.fencing.proven[d.Name]
		if nodes.Find("node", node.ID) != nil && status.Find(m.status, node) == nil && proven != 0 && proven == d.Incarnation {
			st := status.Down
			st.Origin = "recalled"
			m.status = status.SetState(m.status, node, st)
		}
	}
}

// withoutStrangers leaves out the nodes of a saved configuration that do not belong, or no longer belong, to this cluster.
// They would count as lost, and everything would wait until they are fenced.
func (m *Machine) withoutStrangers(doc *cibxml.Element) *cibxml.Element {
	conf := doc.Child("configuration")
	nodes, had := conf.Child("nodes"), m.head.Child("configuration").Child("nodes")
	for e := range nodes.Tags("node") {
		name := e.Get("uname")
		same := func(n *cibxml.Element) bool { return strings.EqualFold(n.Get("uname"), name) }
		if e.Get("type") == "remote" || m.configured(name) || m.memberNamed(name) != nil || slices.ContainsFunc(slices.Collect(had.Tags("node")), same) {
			continue
		}
		m.warn("configuration", name,
			name+" is not a node of this cluster: its entry in the new configuration is ignored")
		next := nodes.WithChild(e, nil)
		conf, nodes = conf.WithChild(nodes, next), next
	}
	return cib.WithConfiguration(doc, conf)
}

// withAgreements returns a document with what the replicated services have agreed up to now. By an older agreement a server could
// be promoted that lacks acknowledged commits.
func (m *Machine) withAgreements(doc *cibxml.Element) *cibxml.Element {
	conf := doc.Child("configuration")
	old := conf.Child("crm_config")
	section := old
	if section == nil {
		section = cibxml.New("crm_config")
	}
	now := cib.Values(cib.Section(m.head, "crm_config"), cib.OptionSet)
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if strings.HasPrefix(name, cib.Agreement) && cib.Option(section, name) != now[name] {
			section = withProperty(section, name, now[name])
		}
	}
	if section == old {
		return doc
	}
	return cib.WithConfiguration(doc, conf.WithChild(old, section))
}

// withProperties returns a document whose crm_config has the properties that describe the cluster itself.
func (m *Machine) withProperties(doc, section *cibxml.Element) *cibxml.Element {
	if section == nil {
		section = cibxml.New("crm_config")
	}
	properties := [][2]string{{"have-watchdog", strconv.FormatBool(m.cfg.Watchdog)}, {"dc-version", m.cfg.Version}, {"cluster-infrastructure", "corosync"}}
	if cib.Option(cib.Section(doc, "crm_config"), "cluster-name") == "" {
		properties = append(properties, [2]string{"cluster-name", m.view.Cluster})
	}
	for _, p := range properties {
		if p[1] != "" && cib.Option(cib.Section(doc, "crm_config"), p[0]) != p[1] {
			section = withProperty(section, p[0], p[1])
		}
	}
	return section
}

// withProperty sets a property, in the property set that has precedence over the others.
func withProperty(section *cibxml.Element, name, value string) *cibxml.Element {
	const id = cib.BootstrapOptions
	old := section.Find(cib.OptionSet, id)
	set := old
	if set == nil {
		set = cibxml.New(cib.OptionSet, "id", id)
	}
	for nv := range set.Tags("nvpair") {
		if nv.Get("name") == name {
			return section.WithChild(old, set.WithChild(nv, nv.WithAttr("value", value)))
		}
	}
	return section.WithChild(old, set.WithChild(nil, cibxml.New("nvpair", "id", id+"-"+name, "name", name, "value", value)))
}
