package describe

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/tools/cli"
	"github.com/holdfast-ha/holdfast/tools/output"
	"github.com/holdfast-ha/holdfast/tools/program"
)

// list is what --list-options can show.
type list struct {
	value, name, title, where string
	table                     option.Table
}

var lists = []list{
	{"cluster", "cluster-options", "Cluster options", "They concern the whole cluster and are in a cluster_property_set of the section crm_config.", option.Cluster},
	{"primitive", "primitive-meta", "Meta attributes of primitives", "They tell the cluster how to treat a resource.", option.Resource},
	{"fencing", "fence-attributes", "Parameters that every fence device has", "The cluster heeds them itself and does not pass them on to the agent.", option.Fence},
}

// Options shows the options of a kind, which must be one of those that are allowed. Text leaves out those for experts unless all is
// set; XML has the form of an agent's metadata and always has everything.
func Options(out *output.Out, kind string, all bool, allowed ...string) error {
	i := slices.IndexFunc(lists, func(l list) bool { return l.value == kind && slices.Contains(allowed, kind) })
	if i < 0 {
		return program.Faultf(api.CodeUsage, "Invalid --list-options value '%s'. Allowed values: %s", kind, strings.Join(allowed, ", "))
	}
	l := &lists[i]
	if out.IsXML() {
		out.Add(l.xml())
		return nil
	}
	out.Printf("%s\n\n%s\n", l.title, l.where)
	l.text(out, "  ", false)
	if all && slices.ContainsFunc(l.table, func(o option.Option) bool { return o.Advanced }) {
		out.Printf("\n  * ADVANCED OPTIONS:\n")
		l.text(out, "    ", true)
	}
	return nil
}

func (l *list) text(out *output.Out, indent string, advanced bool) {
	for i := range l.table {
		o := &l.table[i]
		if o.Advanced != advanced {
			continue
		}
		by := ""
		if o.Own {
			by = " (set by the cluster)"
		}
		short := shortHelp(o)
		out.Printf("\n%s* %s: %s\n", indent, o.Name, short)
		if long := strings.TrimSpace(strings.TrimPrefix(strings.TrimPrefix(o.Help, short), ".")); long != "" {
			out.Printf("%s  * %s\n", indent, long)
		}
		out.Printf("%s  * Possible values%s: %s\n", indent, by, values(o))
	}
}

// values says what an option can be.
func values(o *option.Option) string {
	if o.Kind == option.Word {
		words := make([]string, len(o.Values))
		for i, v := range o.Values {
			words[i] = fmt.Sprintf("%q", v)
			if v == o.Default {
				words[i] += " (default)"
			}
		}
		return strings.Join(words, ", ")
	}
	if o.Default == "" {
		return listedTypes[o.Kind] + " (no default)"
	}
	return fmt.Sprintf("%s (default: %s)", listedTypes[o.Kind], o.Default)
}

// listedTypes are the words that Pacemaker 3 has in text for kinds of options.
var listedTypes = map[option.Kind]string{option.Text: "string", option.Boolean: "boolean", option.Integer: "integer", option.Score: "score",
	option.Span: "duration", option.Percentage: "percentage", option.Word: "select"}

// schemaType is the word for a kind of option in XML. pcs checks that against Pacemaker's schema, which has fewer than text has.
func schemaType(k option.Kind) string {
	if k == option.Word {
		return "select"
	}
	return types[k]
}

func (l *list) xml() *cibxml.Element {
	params := cibxml.New("parameters")
	for i := range l.table {
		o := &l.table[i]
		content := cibxml.New("content", "type", schemaType(o.Kind))
		if o.Default != "" {
			content.Set("default", o.Default)
		}
		if o.Kind == option.Word {
			for _, v := range o.Values {
				content.Append(cibxml.New("option", "value", v))
			}
		}
		params.Append(cibxml.New("parameter", "name", o.Name, "advanced", digit(o.Advanced), "generated", digit(o.Own)).
			Append(explained(o, "")...).Append(content))
	}
	return cibxml.New("resource-agent", "name", l.name, "version", cli.PacemakerVersion).Append(
		output.TextElement("version", "1.1"), said("longdesc", l.where), said("shortdesc", l.title), params)
}

func digit(yes bool) string {
	if yes {
		return "1"
	}
	return "0"
}
