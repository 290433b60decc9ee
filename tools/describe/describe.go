// Package describe prints the metadata of the cluster's options and of the parameters that every fence device has. pcs and
// crmsh ask Pacemaker's daemons for it, so the commands have the names of these daemons.
package describe

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/internal/clusteropt"
	"github.com/holdfast-ha/holdfast/tools/cli"
	"github.com/holdfast-ha/holdfast/tools/output"
	"github.com/holdfast-ha/holdfast/tools/program"
)

// description is what one of Pacemaker's daemons says of its options.
type description struct {
	name, title string
	table       option.Table
	// options are the names of the table's rows that belong here, in Pacemaker's order: crmsh shows them in it.
	options []string
	// prefix adds the other rows whose names begin with it.
	prefix string
}

var descriptions = []description{
	{"pacemaker-based", "Options of the cluster's configuration", option.Cluster, []string{"enable-acl", "cluster-ipc-limit"}, ""},
	{"pacemaker-controld", "Options of the cluster's controller", option.Cluster, []string{"dc-version", "cluster-infrastructure", "cluster-name",
		"dc-deadtime", "cluster-recheck-interval", "load-threshold", "node-action-limit", "fence-reaction", "election-timeout",
		"shutdown-escalation", "join-integration-timeout", "join-finalization-timeout", "transition-delay", "stonith-watchdog-timeout",
		"stonith-max-attempts", "no-quorum-policy", "shutdown-lock"}, ""},
	{"pacemaker-schedulerd", "Options of the cluster's scheduler", option.Cluster, clusteropt.Scheduler, ""},
	{"pacemaker-fenced", "Parameters that every fence device has", option.Fence, []string{"pcmk_host_argument", "pcmk_host_map",
		"pcmk_host_list", "pcmk_host_check", "pcmk_delay_max", "pcmk_delay_base"}, "pcmk_"},
}

// Commands are the commands of this package. They are linked in the directory of Pacemaker's daemons.
func Commands() []cli.Command {
	var list []cli.Command
	for _, d := range descriptions {
		list = append(list, cli.Command{Name: d.name, Help: "options, as XML", Run: func(_ context.Context, env *cli.Env) int {
			return d.run(env)
		}})
	}
	return list
}

func (d *description) run(env *cli.Env) int {
	word := ""
	if len(env.Args) == 1 {
		word = env.Args[0]
	}
	switch word {
	case "metadata":
		fmt.Fprint(env.Stdout, "<?xml version=\"1.0\"?>\n"+output.Document(d.xml()))
		return 0
	case "version":
		fmt.Fprintf(env.Stdout, "CRM Version: %s (%s)\n", cli.PacemakerVersion, program.Build)
		return 0
	}
	fmt.Fprintf(env.Stderr, "usage: %s metadata|version\nThe daemon itself is crmd or fenced; systemctl or hcs node run starts it.\n", env.Name)
	return api.CodeUsage
}

// xml is the description in the form of an agent's metadata.
func (d *description) xml() *cibxml.Element {
	params := cibxml.New("parameters")
	for _, name := range d.options {
		params.Append(parameter(d.table.Find(name)))
	}
	for i := range d.table {
		o := &d.table[i]
		if d.prefix != "" && strings.HasPrefix(o.Name, d.prefix) && !slices.Contains(d.options, o.Name) {
			params.Append(parameter(o))
		}
	}
	return cibxml.New("resource-agent", "name", d.name, "version", cli.PacemakerVersion).Append(
		output.TextElement("version", "1.1"), said("longdesc", d.title), said("shortdesc", d.title), params)
}

// said is a text in English.
func said(name, text string) *cibxml.Element { return output.TextElement(name, text, "lang", "en") }

// types are the words for kinds of options in an agent's metadata.
var types = map[option.Kind]string{option.Text: "string", option.Boolean: "boolean", option.Integer: "integer", option.Score: "integer",
	option.Span: "time", option.Percentage: "percentage", option.Word: "string"}

func parameter(o *option.Option) *cibxml.Element {
	// pcs tells by these words which options it only shows when all are wanted.
	mark := ""
	if o.Advanced {
		mark = "*** Advanced Use Only *** "
	}
	content := cibxml.New("content", "type", types[o.Kind])
	if o.Kind == option.Word && o.Default != "" {
		content.Set("type", "select")
		for _, v := range o.Values {
			content.Append(cibxml.New("option", "value", v))
		}
	}
	if o.Default != "" {
		content.Set("default", o.Default)
	}
	return cibxml.New("parameter", "name", o.Name).Append(explained(o, mark)...).Append(content)
}

// explained divides an option's help after its first sentence. pcs prints both parts one after the other, unless they are the same.
func explained(o *option.Option, mark string) []*cibxml.Element {
	short := mark + shortHelp(o)
	_, rest, _ := strings.Cut(o.Help, ". ")
	return []*cibxml.Element{said("longdesc", cmp.Or(rest, short)), said("shortdesc", short)}
}

// shortHelp is the first sentence of an option's help.
func shortHelp(o *option.Option) string {
	short, _, _ := strings.Cut(o.Help, ". ")
	return strings.TrimSuffix(short, ".")
}
