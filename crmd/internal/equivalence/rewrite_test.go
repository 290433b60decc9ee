package equivalence

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/clusteropt"
	"github.com/holdfast-ha/holdfast/tests/peers/simfuzz/gen"
)

// rewriter changes a configuration in place without changing its meaning.
type rewriter struct {
	rand  *gen.Rand
	conf  *cibxml.Element
	count int
}

var setTags = []string{"cluster_property_set", "instance_attributes", "meta_attributes"}

func (w *rewriter) newElement(tag string, attrs ...string) *cibxml.Element {
	w.count++
	return cibxml.New(tag, append([]string{"id", fmt.Sprint("rewritten-", w.count)}, attrs...)...)
}

// pickElements returns about half of the elements with one of the tags. It leaves out references, and the resources
// that define nodes, which Pacemaker recognizes only by their literal XML.
func (w *rewriter) pickElements(tags ...string) (list []*cibxml.Element) {
	w.conf.Walk(func(e *cibxml.Element) bool {
		if e.IsTag("primitive") && (e.Get("type") == "remote" || strings.Contains(e.Compact(), "remote-node")) {
			return false
		}
		if slices.Contains(tags, e.Name) && e.Get("id-ref") == "" && w.rand.Chance(50) {
			list = append(list, e)
		}
		return true
	})
	return list
}

// moveToDefaults needs a configuration without defaults, in which no two resources have the same agent.
func (w *rewriter) moveToDefaults() {
	for _, p := range w.pickElements("primitive") {
		newRule := func() *cibxml.Element {
			return w.newElement("rule", "score", "0").Append(w.newElement("rsc_expression", "type", p.Get("type")))
		}
		if set := p.Child("meta_attributes"); set != nil {
			*p = *p.WithChild(set, nil)
			w.conf.Child("rsc_defaults").Append(set.Append(newRule()))
		}
		if stop := p.Child("operations").Find("op", p.ID()+"-stop"); stop != nil {
			w.conf.Child("op_defaults").Append(w.newElement("meta_attributes").Append(
				newRule().Append(w.newElement("op_expression", "name", "stop")),
				w.newElement("nvpair", "name", "timeout", "value", stop.Get("timeout"))))
			stop.Unset("timeout")
		}
	}
}

func (w *rewriter) writeOptionDefaults() {
	section, set := w.conf.Child("crm_config"), w.newElement("cluster_property_set")
	text := section.Compact()
	for _, o := range clusteropt.All {
		if o.Default != "" && !strings.Contains(text, `"`+o.Name+`"`) && w.rand.Chance(30) {
			set.Append(w.newElement("nvpair", "name", o.Name, "value", o.Default))
		}
	}
	section.Append(set)
}

func (w *rewriter) usePacemaker3Names() {
	for set := range w.conf.Child("crm_config").Tags() {
		for pair := range set.Tags("nvpair") {
			if o := clusteropt.Find(pair.Get("name")); o != nil && o.Alias != "" {
				pair.Set("name", o.Alias)
			}
			if pair.Get("value") == "suicide" {
				pair.Set("value", "fence")
			}
		}
	}
}

func (w *rewriter) extractTemplates() {
	for _, p := range w.pickElements("primitive") {
		if p.Get("template") == "" {
			template := p.WithAttr("id", p.ID()+"-template")
			template.Name = "template"
			*p = *cibxml.New("primitive", "id", p.ID(), "template", template.ID())
			w.conf.Child("resources").Append(template)
		}
	}
}

// addRules puts sets behind a true rule, and adds sets with other values behind an expired one.
func (w *rewriter) addRules() {
	newRule := func(operation, limit string) *cibxml.Element {
		date := w.newElement("date_expression", "operation", operation, limit, "2001-01-01")
		return w.newElement("rule", "score", "0").Append(date)
	}
	for _, e := range w.pickElements("crm_config", "node", "template", "primitive", "clone", "alert", "recipient") {
		for _, set := range slices.Collect(e.Tags(setTags...)) {
			if set.Child("rule") != nil || set.Get("id-ref") != "" {
				continue
			}
			expired := w.newElement(set.Name, "score", "INFINITY").Append(newRule("lt", "end"))
			for pair := range set.Tags("nvpair") {
				expired.Append(w.newElement("nvpair", "name", pair.Get("name"), "value", "0"))
			}
			set.Children = slices.Insert(set.Children, 0, newRule("gt", "start"))
			e.Append(expired)
		}
	}
}

// addReferences moves pairs and sets to a template that no resource uses.
func (w *rewriter) addReferences() {
	pool := w.newElement("template", "class", "lsb", "type", "unused")
	pairs := w.newElement("meta_attributes")
	move := func(e, to *cibxml.Element) {
		to.Append(e.Clone())
		*e = *cibxml.New(e.Name, "id-ref", e.ID())
	}
	for _, pair := range w.pickElements("nvpair") {
		move(pair, pairs)
	}
	for _, set := range w.pickElements("instance_attributes", "meta_attributes") {
		move(set, pool)
	}
	w.conf.Child("resources").Append(pool.Append(pairs))
}
