package option

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/cib/acl"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/internal/clusteropt"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// Finding is a cluster property that does not take effect as it is written.
type Finding struct {
	Name string
	// Problem continues a sentence that begins with the name.
	Problem string
	// Unknown is set for a name that is not an option. An agent may keep its state there.
	Unknown bool
}

// ReviewCluster finds the properties of a CIB that Holdfast ignores, cuts or replaces by their default.
func ReviewCluster(doc *cibxml.Element, now time.Time) (found []Finding) {
	options := effective.New(doc, now).Options()
	for _, p := range options.Properties.Sorted() {
		if o := Cluster.Find(p.Name); o == nil {
			found = append(found, Finding{p.Name, "is not a cluster option, so only agents can use it", true})
		} else if problem := reviewProperty(doc, options, o, p); problem != "" {
			found = append(found, Finding{Name: p.Name, Problem: problem})
		}
	}
	return found
}

func reviewProperty(doc *cibxml.Element, options *effective.Options, o *Option, p cibxml.Attr) string {
	if o.Own {
		return ""
	}
	switch err := o.Check(p.Value); {
	case options.Configured(p.Name) != p.Value:
		return "has no effect: " + clusteropt.Find(p.Name).Alias + " overrides it"
	case err != nil:
		return err.Error()
	case !options.Has(p.Name):
		return fmt.Sprintf("is %q, which is invalid, so %s applies", p.Value, options.Text(p.Name))
	case p.Name == "enable-acl" && value.IsTrue(p.Value) != acl.Enabled(doc):
		return "has no effect behind a rule or an id-ref"
	}
	return clusteropt.ExplainIgnored(p.Name, p.Value)
}
