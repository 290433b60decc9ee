package crm

import (
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/metadata"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
)

// device is a [[stonith]] section, for the advice about which nodes can be fenced.
type device struct {
	id      string
	section *clusterfile.Section
	params  map[string]string
}

// resources reads the sections that define resources. A group has the position of its first member.
func (r *reader) resources() *cibxml.Element {
	list := cibxml.New("resources")
	for _, s := range r.root.Tables("stonith") {
		list.Append(r.from(s, r.stonith(s)))
	}
	r.readRemoteNodes(list)
	r.readBundles(list)
	r.readGroups()
	for _, s := range r.root.Tables("resource") {
		if e := r.resource(s); e != nil {
			list.Append(r.from(s, e))
		}
	}
	for _, g := range r.groups {
		r.finishGroup(g)
	}
	r.readDatabases(list)
	return list
}

// resource reads one [[resource]]. If it is a member of a group, it is added to the group, and only the first member
// returns a result.
func (r *reader) resource(s *clusterfile.Section) *cibxml.Element {
	if slices.Contains(s.Keys(), "xml") {
		return r.xmlMember(s)
	}
	p := build.Primitive{ID: s.Str("id", ""), Description: s.Str("description", "")}
	r.identify(s, p.ID, kindResource)
	ref, a := r.agent(s, p.ID)
	p.Class, p.Provider, p.Type = ref.Class, ref.Provider, ref.Type
	p.Params = r.params(s, p.ID, ref, a)
	bundle, known := s.Str("bundle", ""), option.Resource
	if bundle != "" {
		known = option.Clone
	}
	p.Meta = r.options(s, "meta", known)
	p.Meta = append(p.Meta, r.readGuest(s, &p)...)
	p.Ops = r.operations(s, ref, a)
	p.Utilities = r.utilization(s)
	group := s.Str("group", "")
	meta, clone := r.clone(s, p.ID)
	s.Done()
	e := p.Element()
	r.ids.Add(e)
	if clone != "" && group != "" {
		s.Problem("clone", "a group member cannot be a clone; set clone in the [[group]] %q instead", group)
		clone = ""
	}
	switch {
	case bundle != "":
		r.joinBundle(s, bundle, e)
		return nil
	case group != "":
		return r.join(s, group, e)
	case clone != "":
		return build.Clone(clone, meta, e)
	}
	return e
}

// identify checks and records the id of a section.
func (r *reader) identify(s *clusterfile.Section, id, kind string) {
	if !s.Has("id") {
		s.Problem("id", "is missing")
		return
	}
	r.define(id, kind, s, "id")
}

// agent reads and checks the agent of a resource. The metadata is nil when nothing is known about the agent.
func (r *reader) agent(s *clusterfile.Section, id string) (agent.Ref, *metadata.Agent) {
	text := s.Str("agent", "")
	if !s.Has("agent") {
		s.Problem("agent", "is missing; write for example agent = \"ocf:heartbeat:IPaddr2\"")
		return agent.Ref{}, nil
	}
	ref, err := agent.ParseRef(text)
	if err != nil {
		if found, ferr := agent.Find(r.src.Agents, text); ferr == nil {
			s.Problem("agent", "%v; did you mean %q?", err, found)
		} else {
			s.Problem("agent", "%v", err)
		}
		return agent.Ref{}, nil
	}
	if ref.Class == "stonith" {
		s.Problem("agent", "%s is a fence agent; write it in a section [[stonith]] with agent = %q", ref, ref.Type)
		return ref, nil
	}
	return ref, r.describe(s, ref)
}

func (r *reader) describe(s *clusterfile.Section, ref agent.Ref) *metadata.Agent {
	a, known := r.src.Agents.Describe(ref)
	if known && a == nil && !s.Has("bundle") { // the agent may be in the image
		r.objection(s, "agent", agent.Missing(r.src.Agents, ref), r.liveResource(s.Str("id", ""), ref) != nil)
	}
	return a
}

// params reads the parameters of an agent and checks them against its metadata.
func (r *reader) params(s *clusterfile.Section, id string, ref agent.Ref, a *metadata.Agent) []build.Pair {
	values := map[string]string{}
	sub := s
	if s.Has("params") {
		sub = s.Table("params")
		for _, name := range sub.Keys() {
			if text, ok := r.param(sub, id, name); ok {
				values[name] = text
			}
		}
	}
	if a != nil {
		for _, f := range agent.CheckParams(ref, a, values) {
			live := r.liveResource(id, ref)
			inLive := live != nil && slices.Contains(agent.CheckParams(ref, a, liveParams(live)), f)
			if f.Name == "" {
				r.objection(s, "", f.Message, inLive)
				continue
			}
			r.objection(sub, f.Name, f.Message, inLive)
		}
	}
	return build.Pairs(values)
}

// param reads a value, or the file that contains it.
func (r *reader) param(s *clusterfile.Section, id, name string) (string, bool) {
	if _, isTable := s.Raw(name).(map[string]any); !isTable {
		return s.Scalar(name)
	}
	sub := s.Table(name)
	path := sub.Str("file", "")
	if !sub.Has("file") {
		s.Problem(name, "must be a value, or { file = \"PATH\" } for a secret")
	}
	sub.Done()
	if path != "" && path[0] != '/' {
		s.Problem(name, "%q must be an absolute path, because the cluster file is copied to every node", path)
		return "", false
	}
	r.out.Secrets = append(r.out.Secrets, Secret{id, name, path})
	if r.src.Secret == nil || path == "" {
		return path, path != ""
	}
	text, err := r.src.Secret(path)
	if err != nil {
		s.Problem(name, "cannot read the secret: %v", err)
		return "", false
	}
	text = strings.TrimRight(text, "\r\n")
	if text == "" || strings.ContainsAny(text, "\r\n") {
		s.Problem(name, "%s must contain exactly one line", path)
		return "", false
	}
	return text, true
}

// provides is a meta attribute. It tells the cluster that nodes have to be unfenced with a device when they join.
const provides = "provides"

// stonith reads a fence device.
func (r *reader) stonith(s *clusterfile.Section) *cibxml.Element {
	p := build.Primitive{ID: s.Str("id", ""), Class: "stonith", Description: s.Str("description", "")}
	r.identify(s, p.ID, kindDevice)
	p.Type = strings.TrimPrefix(s.Str("agent", ""), "stonith:")
	ref := agent.Ref{Class: "stonith", Type: p.Type}
	var a *metadata.Agent
	switch {
	case !s.Has("agent"):
		s.Problem("agent", "is missing; write for example agent = \"fence_ipmilan\"")
	case strings.Contains(p.Type, ":"):
		s.Problem("agent", "%q is not a fence agent; resource agents belong in [[resource]]", p.Type)
	default:
		a = r.describe(s, ref)
	}
	p.Params = r.params(s, p.ID, ref, a)
	p.Meta = r.options(s, "meta", option.Stonith)
	if s.Has("driver") {
		p.Meta = append(p.Meta, build.Pair{Name: "driver", Value: s.Word("driver", "legacy", "legacy", "native")})
	}
	if agent.Unfences(a) && !r.src.Exported && build.Get(p.Meta, provides) == "" && build.Get(p.Params, provides) == "" {
		p.Meta = append(p.Meta, build.Pair{Name: provides, Value: "unfencing"})
	}
	p.Ops = r.operations(s, ref, a)
	s.Done()
	d := &device{id: p.ID, section: s, params: map[string]string{}}
	for _, x := range p.Params {
		d.params[x.Name] = x.Value
	}
	r.devices = append(r.devices, d)
	e := p.Element()
	r.ids.Add(e)
	return e
}

func itoa(n int) string { return strconv.Itoa(n) }
