// Package manual writes the man pages. The pages of the commands come from their help texts; the page of the cluster file
// comes from a text of its own and the table of options.
package manual

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/hcs/pcs"
)

// date stands on every page; it changes with the contents, not with every build.
const date = "November 2026"

// Pages are the man pages by file name: hcs.8, one for each command of hcs that has commands below it, cluster.toml.5 and
// sbd.8. root is the command hcs.
func Pages(root *cobra.Command) map[string]string {
	pages := map[string]string{"hcs.8": overview(root), "cluster.toml.5": clusterFile(), "sbd.8": sbd()}
	pages["holdfast-remote.8"] = remoteDaemon()
	for _, c := range root.Commands() {
		if documented(c) {
			pages["hcs-"+c.Name()+".8"] = page(root, c)
		}
	}
	return pages
}

// documented leaves out what cobra adds by itself.
func documented(c *cobra.Command) bool {
	return c.IsAvailableCommand() && c.Name() != "help" && c.Name() != "completion"
}

// roff collects a page.
type roff struct{ b strings.Builder }

func newPage(title string, section int, name, short string) *roff {
	r := &roff{}
	fmt.Fprintf(&r.b, ".TH %s %d %q \"Holdfast\" \"Holdfast\"\n", strings.ToUpper(title), section, date)
	r.heading("NAME")
	r.line(name + " \\- " + escape(lower(short)))
	return r
}

func (r *roff) heading(text string) { r.b.WriteString(".SH " + text + "\n") }
func (r *roff) sub(text string)     { r.b.WriteString(".SS " + quote(text) + "\n") }

// line writes a line of ready markup.
func (r *roff) line(text string) { r.b.WriteString(text + "\n") }

// text writes paragraphs; lines that begin with a blank keep their form.
func (r *roff) text(text string) {
	literal := false
	for _, l := range strings.Split(strings.Trim(text, "\n"), "\n") {
		indented := strings.HasPrefix(l, " ")
		if indented != literal {
			literal = indented
			r.line(map[bool]string{true: ".nf", false: ".fi"}[literal])
		}
		switch {
		case strings.TrimSpace(l) == "":
			r.line(".PP")
		default:
			r.line(escape(l))
		}
	}
	if literal {
		r.line(".fi")
	}
}

// item writes a term with its explanation.
func (r *roff) item(term, text string) {
	r.line(".TP")
	r.line("\\fB" + escape(term) + "\\fR")
	r.text(text)
}

func (r *roff) String() string { return r.b.String() }

// escape protects what roff would read as markup.
func escape(s string) string {
	s = strings.NewReplacer(`\`, `\e`, "-", `\-`, "…", "...").Replace(s)
	if strings.HasPrefix(s, ".") || strings.HasPrefix(s, "'") {
		s = `\&` + s
	}
	return s
}

func quote(s string) string { return `"` + strings.ReplaceAll(escape(s), `"`, `""`) + `"` }

func lower(s string) string {
	if len(s) > 1 && s[1] >= 'a' {
		return strings.ToLower(s[:1]) + s[1:]
	}
	return s
}

// overview is hcs.8.
func overview(root *cobra.Command) string {
	r := newPage("hcs", 8, "hcs", root.Short)
	r.heading("SYNOPSIS")
	r.line("\\fBhcs\\fR \\fICOMMAND\\fR [\\fIOPERANDS\\fR] [\\fIOPTIONS\\fR]")
	r.heading("DESCRIPTION")
	r.text(root.Long)
	r.heading("COMMANDS")
	for _, g := range root.Groups() {
		r.sub(strings.TrimSuffix(g.Title, ":"))
		for _, c := range root.Commands() {
			if c.GroupID == g.ID && documented(c) {
				r.item("hcs "+c.Name(), c.Short+". See hcs-"+c.Name()+"(8).")
			}
		}
	}
	r.heading("OPTIONS")
	flags(r, root.PersistentFlags())
	r.heading("EXIT STATUS")
	for _, s := range [][2]string{{"0", "The command succeeded."}, {"1", "The command failed; the message says why. hcs diff: there is a difference. hcs status --check: something does not work."},
		{"4", "Permission denied."}, {"64", "The command line is " +
			"invalid."}, {"65", "A file or XML cannot be parsed."}, {"66", "A file does not exist."},
		{"78", "A configuration is not valid."}, {"102", "A daemon that the command needs is not running."}, {"103",
			"The configuration was changed concurrently."},
		{"105", "An object does not exist."}, {"106", "The configuration cannot be changed, because there is no quorum."}, {"107", "The command was refused because it is not safe."},
		{"108", "An object already exists."}, {"124", "The command timed out."}} {
		r.item(s[0], s[1])
	}
	r.heading("ENVIRONMENT")
	r.item("NO_COLOR", "If set, the output has no colors. Output that does not go to a terminal is never colored.")
	r.item("HOLDFAST_ETC_DIR, HOLDFAST_VAR_DIR, HOLDFAST_RUN_DIR", "Directories to use in place of /etc/holdfast, /var/lib/holdfast and /run/holdfast.")
	files(r)
	r.heading("EXAMPLES")
	r.line("Create a cluster of three nodes:")
	r.line(".PP")
	r.text("  n1# hcs cluster init -f cluster.toml\n  n2# hcs cluster join 10.0.0.1 --token ... --ca-hash ...\n  n1# hcs cluster token\n  n3# hcs cluster join 10.0.0.1 --token ... --ca-hash ...\n  n1# hcs status")
	comingFromPcs(r)
	r.heading("SEE ALSO")
	r.line("\\fBcluster.toml\\fR(5)")
	return r.String()
}

// comingFromPcs says where commands of pcs went; those with the same answer stand together.
func comingFromPcs(r *roff) {
	r.heading("COMING FROM PCS")
	r.line("Most commands have the same names and operands as in pcs, including \\-f FILE. The following commands of pcs have another name here. hcs tells you so when you type them.")
	said := map[string]bool{}
	for _, w := range pcs.Table {
		answer := w.Answer
		if w.Hcs != "" {
			answer = "Does what hcs " + w.Hcs + " does."
		}
		if said[answer] {
			continue
		}
		said[answer] = true
		var words []string
		for _, other := range pcs.Table {
			if other.Answer == w.Answer && other.Hcs == w.Hcs {
				words = append(words, other.Pcs)
			}
		}
		r.item(strings.Join(words, ", "), answer)
	}
}

func files(r *roff) {
	r.heading("FILES")
	r.item("/etc/holdfast/cluster.toml", "The cluster file; see cluster.toml(5).")
	r.item("/etc/holdfast/cluster.toml.last-good", "The copy with which the daemons start if that file is invalid.")
	r.item("/etc/holdfast/cluster.toml.unapplied", "The last local edit that the cluster's file has replaced.")
	r.item("/etc/holdfast/pki, /etc/holdfast/gossip.key",
		"The cluster's CA, this node's certificate, and the heartbeat key.")
	r.item("/etc/default/holdfast, /etc/sysconfig/holdfast", "NAME=VALUE lines for the environment of resource, "+
		"fence and alert agents. They override the files named pacemaker in these directories, which are read too. "+
		"Restart holdfast-crmd and holdfast-fenced after a change.")
	r.item("/var/lib/holdfast", "The node's copy of the configuration, and the state of the daemons.")
	r.item("/run/holdfast", "The sockets of the daemons.")
}

// page is the page of a command.
func page(root, c *cobra.Command) string {
	r := newPage("hcs-"+c.Name(), 8, "hcs-"+c.Name(), c.Short)
	r.heading("SYNOPSIS")
	for i, l := range leaves(c) {
		if i > 0 {
			r.line(".br")
		}
		r.line("\\fB" + escape(l.CommandPath()) + "\\fR" + escape(strings.TrimPrefix(usage(l), l.CommandPath())))
	}
	r.heading("DESCRIPTION")
	r.text(c.Long)
	if c.HasAvailableSubCommands() {
		r.heading("COMMANDS")
		for _, l := range leaves(c) {
			r.sub(usage(l))
			r.text(l.Long)
			if len(l.Aliases) > 0 {
				r.line(".PP")
				r.line("Also: " + escape(strings.Join(l.Aliases, ", ")) + ".")
			}
			if l.HasLocalFlags() {
				flags(r, l.LocalFlags())
			}
			examples(r, l)
		}
	} else {
		r.heading("OPTIONS")
		flags(r, c.LocalFlags())
		examples(r, c)
	}
	r.heading("OPTIONS OF EVERY COMMAND")
	flags(r, root.PersistentFlags())
	r.heading("SEE ALSO")
	r.line("\\fBhcs\\fR(8), \\fBcluster.toml\\fR(5)")
	return r.String()
}

// usage is the command with its operands.
func usage(c *cobra.Command) string {
	_, operands, _ := strings.Cut(c.Use, " ")
	return strings.TrimSpace(c.CommandPath() + " " + operands)
}

// leaves are the commands that do something, at and below c. One that has commands below it does something itself
// when it takes operands.
func leaves(c *cobra.Command) []*cobra.Command {
	if !c.HasAvailableSubCommands() {
		return []*cobra.Command{c}
	}
	var list []*cobra.Command
	if strings.Contains(c.Use, " ") {
		list = append(list, c)
	}
	for _, sub := range c.Commands() {
		if documented(sub) {
			list = append(list, leaves(sub)...)
		}
	}
	return list
}

func examples(r *roff, c *cobra.Command) {
	if c.Example == "" {
		return
	}
	r.line(".PP")
	r.text(c.Example)
}

func flags(r *roff, set *pflag.FlagSet) {
	set.VisitAll(func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" || f.Name == "version" {
			return
		}
		name, text := pflag.UnquoteUsage(f)
		if name == "duration" {
			name = "time"
		}
		term := "--" + f.Name
		switch {
		case f.NoOptDefVal != "" && f.Value.Type() != "bool":
			term += "[=" + strings.ToUpper(name) + "]"
		case f.Value.Type() != "bool":
			term += " " + strings.ToUpper(name)
		}
		if f.Shorthand != "" {
			term = "-" + f.Shorthand + ", " + term
		}
		if f.DefValue != "" && f.DefValue != "false" && f.DefValue != "0s" && f.DefValue != "[]" {
			text += " (default: " + f.DefValue + ")"
		}
		r.item(term, sentence(text))
	})
}

func sentence(s string) string {
	s = strings.ToUpper(s[:1]) + s[1:]
	if strings.HasSuffix(s, ".") {
		return s
	}
	return s + "."
}
