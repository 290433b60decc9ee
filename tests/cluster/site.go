package cluster

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/corosyncd/quorum"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

// site is what a cluster consists of.
type site struct {
	nodes     int // that there are
	size      int // of them that are members at first
	resources []*resource
	orders    [][2]*resource // first, then
	reboots   bool           // the power switch can reboot a machine by itself
	harmless  bool           // it has two links, and only faults that must not get a node fenced
	// adaptsRaceDelay has fenced derive the fence-race delay from the latencies that the nodes exchange.
	adaptsRaceDelay bool
	grace           time.Duration // of a silent node
	// fenceable is the host list of the power switch; without one it fences every node.
	fenceable     []string
	followsHealth bool // resources leave a node whose health is red
	remoteSite
}

// resource is a configured primitive.
type resource struct {
	id         string
	clone      bool
	promotable bool   // a clone with one promoted instance
	migrates   bool   // live
	sole       bool   // the only instance of an anonymous clone
	group      string // "" for none
	with       string // the resource on whose node it has to run
	after      []string
	home       string    // the remote node that it prefers
	bundled    bool      // it is the primitive of the bundle
	agent      string    // its type
	removed    bool      // from the configuration
	singleFrom time.Time // when it was a clone before
	reshaped   int       // how many writes have made it a clone, or ended that
}

// fenceDevice is the name of the power switch in the configuration.
const fenceDevice = "power"

func (s *site) quorum(q *quorum.Config) {
	q.TwoNode = q.Expected == 2
	q.WaitForAll = q.TwoNode
}

// device reports whether a resource is the fence device.
func (s *site) device(rsc string) bool { return rsc == fenceDevice }

// resource returns a resource by its name in the history.
func (s *site) resource(id string) *resource {
	for _, r := range s.resources {
		if r.id == id {
			return r
		}
	}
	return &resource{id: id}
}

// cloned reports whether the resource is in a clone.
func (r *resource) cloned() bool { return r.clone || r.sole }

// top is the name by which constraints know a resource.
func (r *resource) top() string {
	switch {
	case r.clone:
		return r.id + "-clone"
	case r.sole:
		return r.id + "-sole"
	case r.group != "":
		return r.group
	}
	return r.id
}

// within is the resource with some XML in its primitive.
func (r *resource) within(xml string) string {
	p := fmt.Sprintf(`<primitive id="%s" type="%s">%s</primitive>`, r.id, r.agent, xml)
	switch {
	case r.clone, r.sole:
		return fmt.Sprintf(`<clone id="%s">%s</clone>`, r.top(), p)
	case r.group != "":
		return fmt.Sprintf(`<group id="%s">%s</group>`, r.group, p)
	}
	return p
}

// newSite makes a cluster.
func newSite(rng *rand.Rand) site {
	s := site{nodes: []int{2, 2, 2, 3, 3, 3, 3, 4, 4, 5, 6, 7}[rng.IntN(12)], reboots: rng.IntN(2) == 0}
	if s.size = s.nodes; s.nodes > 2 && rng.IntN(4) == 0 {
		s.size--
	}
	for i := range 1 + rng.IntN(4) {
		r := &resource{id: fmt.Sprintf("r%d", i+1), agent: "Service"}
		var last *resource
		if i > 0 {
			last = s.resources[i-1]
		}
		switch kind := rng.IntN(10); {
		case kind < 2:
			r.clone = true
		case kind == 2:
			r.clone, r.promotable = true, true
		case kind < 5 && last != nil && !last.clone && last.with == "":
			if last.group == "" {
				last.group, last.migrates, last.sole = "g-"+last.id, false, false
			}
			r.group, r.with, r.after = last.group, last.id, []string{last.id}
		case kind == 5:
			r.migrates, r.sole = true, (s.nodes+i)%2 == 0
		}
		s.resources = append(s.resources, r)
		if i > 0 && r.group == "" && rng.IntN(2) == 0 {
			s.orders = append(s.orders, [2]*resource{s.resources[rng.IntN(i)], r})
		}
		if i > 0 && r.group == "" && !r.clone && !last.clone && rng.IntN(4) == 0 {
			r.with = last.id
		}
	}
	for _, o := range s.orders {
		for _, r := range s.resources {
			if r == o[0] || r.group != "" && r.group == o[0].group {
				o[1].after = append(o[1].after, r.id)
			}
		}
	}
	for _, r := range s.resources { // as in Pacemaker, an instance moves live also while what it needs is restarted
		r.sole = r.sole && len(r.after) == 0
	}
	return s
}

// constraints name groups, not their members.
func (s *site) constraints() string {
	var b strings.Builder
	b.WriteString("<constraints>")
	for _, o := range s.orders {
		fmt.Fprintf(&b, `<rsc_order id="o-%s-%s" first="%[1]s" then="%[2]s"/>`, o[0].top(), o[1].top())
	}
	for _, r := range s.resources {
		if of := s.resource(r.with); r.with != "" && r.top() != of.top() {
			fmt.Fprintf(&b, `<rsc_colocation id="c-%s" rsc="%[1]s" with-rsc="%s" score="INFINITY"/>`, r.top(), of.top())
		}
	}
	return b.String() + s.remoteConstraints() + "</constraints>"
}

// log is the log with which all nodes begin.
func (s *site) log() replica {
	var names []string
	for i := range s.size {
		names = append(names, fmt.Sprintf("n%d", i+1))
	}
	empty := cib.Empty("")
	doc := empty.WithChild(empty.Child("status"), nil)
	conf := doc.Child("configuration")
	next := conf
	options := `<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="o1" name="stonith-timeout" value="20s"/>`
	if s.followsHealth {
		options += `<nvpair id="o2" name="node-health-strategy" value="migrate-on-red"/>`
	}
	options += `</cluster_property_set></crm_config>`
	for _, section := range []*cibxml.Element{parse(options), parse(s.configuration()), parse(s.constraints())} {
		next = next.WithChild(next.Child(section.Name), section)
	}
	doc = cib.WithVersion(cib.WithConfiguration(doc, next), cib.Version{Epoch: 1})
	r := replica{term: 1}
	all := servers{voters: names}
	r.append(&entry{term: 1, change: content.SetEpoch{Epoch: 1}, servers: all})
	r.append(&entry{term: 1, change: content.Replace{Base: content.NoDocument, Doc: doc}, servers: all})
	r.committed = len(r.entries)
	return r
}

func parse(text string) *cibxml.Element {
	e, err := cibxml.Parse(text)
	if err != nil {
		panic(err)
	}
	return e
}

// configuration is the section of resources.
func (s *site) configuration() string {
	var b strings.Builder
	hosts := ""
	if s.fenceable != nil {
		hosts = fmt.Sprintf(`<instance_attributes id="power-p"><nvpair id="power-h" name="pcmk_host_list" value="%s"/></instance_attributes>`, strings.Join(s.fenceable, " "))
	}
	fmt.Fprintf(&b, `<resources><primitive id="%s" class="stonith" type="fence_sim">%s</primitive>`, fenceDevice, hosts)
	for i, r := range s.resources {
		first := r.group != "" && (i == 0 || s.resources[i-1].group != r.group)
		last := r.group != "" && (i == len(s.resources)-1 || s.resources[i+1].group != r.group)
		switch {
		case r.bundled:
			continue
		case r.clone, r.sole:
			b.WriteString(r.alone())
			continue
		case first:
			fmt.Fprintf(&b, `<group id="%s">`, r.group)
		}
		b.WriteString(r.primitive())
		if last {
			b.WriteString("</group>")
		}
	}
	return b.String() + s.remoteResources() + "</resources>"
}

// alone is the configuration of a resource that is in no group.
func (r *resource) alone() string {
	if r.sole {
		return fmt.Sprintf(`<clone id="%s"><meta_attributes id="%[1]s-m"><nvpair id="%[1]s-p" name="clone-max" value="1"/></meta_attributes>%s</clone>`, r.top(), r.primitive())
	}
	if !r.clone {
		return r.primitive()
	}
	return fmt.Sprintf(`<clone id="%s"><meta_attributes id="%[1]s-m"><nvpair id="%[1]s-p" name="promotable" value="%v"/></meta_attributes>%s</clone>`, r.top(), r.promotable, r.primitive())
}

func (r *resource) primitive() string {
	more, meta := "", ""
	if r.promotable {
		more = fmt.Sprintf(`<op id="%s-n" name="monitor" interval="4s" timeout="5s" role="Promoted"/>`, r.id)
	}
	if r.migrates {
		meta = fmt.Sprintf(`<meta_attributes id="%s-t"><nvpair id="%[1]s-l" name="allow-migrate" value="true"/></meta_attributes>`, r.id)
	}
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="sim" type="%[4]s">%[3]s<instance_attributes id="%[1]s-p"><nvpair id="%[1]s-a" name="address" value="0"/></instance_attributes>`+
		`<operations><op id="%[1]s-m" name="monitor" interval="3s" timeout="5s"/>%[2]s<op id="%[1]s-s" name="start" interval="0" timeout="10s"/><op id="%[1]s-e" name="stop" interval="0" timeout="10s"/></operations></primitive>`,
		r.id, more, meta, r.agent)
}
