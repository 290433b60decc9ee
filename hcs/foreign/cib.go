package foreign

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/schema"
	"github.com/holdfast-ha/holdfast/cib/upgrade"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/export"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/redact"
)

// newest brings a CIB to the schema that a cluster file is made from. It may come from Pacemaker 3.
func newest(path, text string, doc *cibxml.Element) (*cibxml.Element, error) {
	switch {
	case doc.Name == "configuration": // as "cibadmin --query --scope configuration" prints it
		doc = cibxml.New("cib").Append(doc)
	case cib.Section(cibxml.New("cib").Append(cibxml.New("configuration").Append(doc)), doc.Name) == doc:
		return nil, session.Fail(api.CodeBadData, "%s contains only the <%s> section of a CIB, which is not the "+
			"whole cluster. Import the full output of \"cibadmin --query\".", path, doc.Name)
	case doc.Name != "cib" || doc.Child("configuration") == nil:
		return nil, session.Fail(api.CodeBadData, "%s is not a CIB: its root element is <%s>", path, doc.Name)
	}
	line := lines(text)
	doc = identified(completed(doc))
	upgraded, err := upgrade.To(doc, schema.Newest)
	if err == nil {
		return upgraded, checkNodes(path, line, upgraded)
	}
	if _, claimed := doc.Lookup("validate-with"); !claimed { // then it fits no schema at all
		doc = doc.WithAttr("validate-with", schema.Newest)
	}
	problems := schema.Check(nil, doc)
	if len(problems) == 0 {
		return nil, session.Fail(api.CodeConfig, "%s: %v", path, err)
	}
	var list []string
	for _, p := range problems {
		list = append(list, fmt.Sprintf("%s:%d: %v", path, line(p.Path), p))
	}
	return nil, session.Fail(api.CodeConfig, "%s\nNothing was written.", strings.Join(list, "\n"))
}

// lines finds the line of an element by its location in the CIB, of which the text may have only the configuration.
func lines(text string) func(location string) int {
	at := sync.OnceValue(func() map[string]int { return cibxml.Lines(text) })
	return func(location string) int { return cmp.Or(at()[location], at()[strings.TrimPrefix(location, "/cib")]) }
}

// completed adds what people leave out of a CIB that they write or publish, and what says nothing of the configuration.
func completed(doc *cibxml.Element) *cibxml.Element {
	for _, counter := range []string{"admin_epoch", "epoch", "num_updates"} {
		if _, there := doc.Lookup(counter); !there {
			doc = doc.WithAttr(counter, "0")
		}
	}
	conf := doc.Child("configuration")
	var sections []*cibxml.Element
	for _, name := range []string{"crm_config", "nodes", "resources", "constraints"} {
		if conf.Child(name) == nil {
			sections = append(sections, cibxml.New(name))
		}
	}
	if len(sections) == 0 {
		return doc
	}
	return doc.WithChild(conf, conf.WithChildren(append(slices.Clone(conf.Children), sections...)))
}

// details are the elements whose ids nothing but Pacemaker reads.
var details = []string{"cluster_property_set", "instance_attributes", "meta_attributes", "utilization", "nvpair", "op", "resource_set", "rule", "expression"}

// identified gives the details ids that somebody who writes by hand has left out.
func identified(doc *cibxml.Element) *cibxml.Element {
	missing := func(e *cibxml.Element) bool {
		return slices.Contains(details, e.Name) && e.ID() == "" && e.Get("id-ref") == ""
	}
	lacking := false
	doc.Child("configuration").Walk(func(e *cibxml.Element) bool {
		lacking = lacking || missing(e)
		return !lacking
	})
	if !lacking {
		return doc
	}
	doc = doc.Clone()
	ids := build.NewIDs(doc)
	var within func(e *cibxml.Element)
	within = func(e *cibxml.Element) {
		for c := range e.Tags() {
			if missing(c) {
				c.Set("id", ids.New(cmp.Or(e.ID(), e.Name)+"-"+cmp.Or(c.Get("name"), c.Name)))
			}
			within(c)
		}
	}
	within(doc.Child("configuration"))
	return doc
}

// checkNodes finds nodes whose names cannot be kept.
func checkNodes(path string, line func(location string) int, doc *cibxml.Element) error {
	for _, n := range export.Members(doc.Child("configuration")) {
		if !clusterfile.PlainName(n.Get("uname")) {
			where := cibxml.Location([]*cibxml.Element{doc, doc.Child("configuration"), doc.Child("configuration").Child("nodes"), n})
			return session.Fail(api.CodeConfig, "%s:%d: invalid node name %q: use only letters, digits, dots, "+
				"dashes and underscores\nNothing was written.",
				path, line(where), n.Get("uname"))
		}
	}
	return nil
}

// recorded are properties that an old cluster has written by itself.
var recorded = []string{"cluster-infrastructure", "expected-quorum-votes"}

// obsolete names the settings that are gone with the upgrade to the newest schema.
func obsolete(path, text string, doc, upgraded *cibxml.Element) (notes []string) {
	kept := map[string]bool{"": true}
	upgraded.Child("configuration").Walk(func(e *cibxml.Element) bool {
		kept[e.ID()] = true
		return true
	})
	line := lines(text)
	var visit func(at []*cibxml.Element)
	visit = func(at []*cibxml.Element) {
		for e := range at[len(at)-1].Tags() {
			switch here := append(at, e); {
			case e.Name == "status":
			case e.Name != "nvpair":
				visit(here)
			case !kept[e.ID()] && e.Get("name") != "" && !slices.Contains(recorded, e.Get("name")):
				notes = append(notes, fmt.Sprintf("%s:%d: %s=%s is left out. It has had no effect since Pacemaker 2.0.", path, line(cibxml.Location(here)), e.Get("name"), e.Get("value")))
			}
		}
	}
	visit([]*cibxml.Element{doc})
	return notes
}

// masked names the parameters that a report or a support bundle has masked, because they are secret.
func masked(conf *cibxml.Element) (notes []string) {
	resource := ""
	conf.Child("resources").Walk(func(e *cibxml.Element) bool {
		if e.IsTag("primitive") || e.IsTag("template") {
			resource = e.ID()
		}
		if e.IsTag("nvpair") && redact.IsMasked(e.Get("value")) {
			notes = append(notes, fmt.Sprintf("A secret is masked in the file: %s of %s. Fill it in.",
				e.Get("name"), resource))
		}
		return true
	})
	return notes
}
