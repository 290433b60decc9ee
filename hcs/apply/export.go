package apply

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/upgrade"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/clusterfile/crm"
	"github.com/holdfast-ha/holdfast/clusterfile/export"
	"github.com/holdfast-ha/holdfast/clusterfile/merge"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

func painter(s *session.Session) render.Painter { return render.NewPainter(s) }

// Config is "config".
func Config(s *session.Session) *cobra.Command {
	return verb.Default(verb.Noun("config", "Export, back up and roll back the cluster's configuration", "",
		exportCommand(s), historyCommand(s), revisionDiffCommand(s), viewCommand(s), rollbackCommand(s),
		checkpointCommand(s), backupCommand(s), restoreCommand(s)), "export")
}

func exportCommand(s *session.Session) *cobra.Command {
	force, schema := false, ""
	return verb.New(verb.Verb{
		Use: "export [FILE]", Aliases: []string{"show"}, Short: "Write a cluster file that describes the running cluster", Min: 0, Max: 1,
		Long: `Sections about nodes, links and quorum are copied from the cluster file with their comments.
Resources, constraints and everything else in the CIB are generated from the CIB. Parts of the CIB that the cluster
file has no notation for become [[xml]], so nothing is lost. If the cluster file takes a secret from a file, the
output does too; other secrets are in the output. Without FILE the text is printed.

State that agents keep with crm_attribute, in properties or permanent node attributes, is left out, and hcs apply
never changes it. The property set holdfast-agent-state lists its names; delete an entry there to make a name
configuration again.

The last line is a checksum. While it matches, hcs apply and hcs cluster init only warn about what agents object to.

With --schema, the output is a CIB for a cluster with Pacemaker: pacemaker-3.9 for version 2.1.5 and later,
pacemaker-4.0 for version 3.`,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&force, "force", false, "replace FILE when it exists")
			f.StringVar(&schema, "schema", "", "write a CIB with this `schema`")
		},
		Run: func(ctx context.Context, args []string) error {
			write := exported
			if schema != "" {
				write = func(ctx context.Context, s *session.Session) (string, error) { return exportedCIB(ctx, s, schema) }
			}
			text, err := write(ctx, s)
			if err != nil {
				return err
			}
			if len(args) == 0 {
				if s.JSON {
					return s.PrintJSON(map[string]string{"text": text})
				}
				fmt.Fprint(s.Out, text)
				return nil
			}
			if _, err := os.Stat(args[0]); err == nil && !force {
				return session.Fail(api.CodeCantCreate, "%s exists; --force replaces it", args[0])
			}
			if err := atomicfile.Write(args[0], []byte(text), 0o640); err != nil {
				return session.Fail(api.CodeCantCreate, "%v", err)
			}
			s.Say("Wrote %s.", args[0])
			if s.JSON {
				return s.PrintJSON(map[string]string{"file": args[0]})
			}
			return nil
		},
	})
}

// exportedCIB writes the configuration as a CIB for Pacemaker.
func exportedCIB(ctx context.Context, s *session.Session, name string) (string, error) {
	doc, err := s.Configuration(ctx)
	if err != nil {
		return "", err
	}
	out, err := upgrade.To(doc, name)
	if err != nil {
		return "", session.Fail(api.CodeConfig, "%v", err)
	}
	return cib.WithStatus(out, cibxml.New("status")).String(), nil
}

// exported writes the cluster as a file, and makes sure that applying it would change nothing.
func exported(ctx context.Context, s *session.Session) (string, error) {
	doc, err := s.Configuration(ctx)
	if err != nil {
		return "", err
	}
	file, err := agreed(ctx, s)
	if err != nil {
		return "", err
	}
	if s.CIBFile != "" { // a CIB in a file knows nothing of links and votes; this node's file may
		if file.Text, err = readText(s.Dirs.ClusterFile()); err != nil {
			return "", err
		}
	}
	conf := doc.Child("configuration")
	f, err := clusterfile.Parse("the cluster's file", []byte(file.Text))
	if err != nil {
		membership, _ := export.Membership(conf)
		file.Text = "# The CIB has no addresses. Those in 2001:db8::/32 are placeholders: replace them.\n" + membership
		if len(export.Members(conf)) == 0 {
			file.Text = "# The CIB has no nodes. " + export.BlankName(1) + " and " + export.BlankName(2) + " are " +
				"placeholders: replace them, and add any other nodes.\n" + file.Text
		}
		if f, err = clusterfile.Parse("the cluster's file", []byte(file.Text)); err != nil {
			return "", session.Fail(api.CodeConfig, "the nodes of the CIB cannot be written as a cluster file:\n%v", err)
		}
		conf, _ = export.WithNodes(conf, f)
	}
	text := export.File(unseal(file.Text), f, export.Input{Configuration: withoutAgentState(conf), Secret: secretFiles(file.Text)})
	return seal(text), verify(conf, text)
}

// Written is the cluster file of a CIB's configuration and the text of the membership's sections. Without that the nodes are the
// CIB's, with blanks for their addresses (export.LeaveBlank). Notes say what was chosen or left out.
func Written(membership string, conf *cibxml.Element) (text string, notes []string, err error) {
	if membership == "" {
		membership, notes = export.Membership(conf)
	}
	f, err := clusterfile.Parse("the cluster file", []byte(membership))
	if err != nil {
		return "", nil, session.Fail(api.CodeConfig, "the nodes of the CIB cannot be written as a cluster file:\n%v", err)
	}
	conf, dropped := export.WithNodes(conf, f)
	for _, name := range dropped {
		notes = append(notes, fmt.Sprintf("Node %s of the CIB is left out, because corosync.conf does not have it.", name))
	}
	notes = append(notes, export.Unwritten(conf)...)
	text = export.File(membership, f, export.Input{Configuration: conf, Temporary: true, Secret: func(_, _, _ string) string { return "" }})
	return text, notes, verify(conf, text)
}

// secretFiles finds the file from which a secret came, as long as it still holds the same.
func secretFiles(text string) func(resource, param, value string) string {
	c := before(text)
	return func(resource, param, value string) string {
		if c == nil {
			return ""
		}
		for _, x := range c.Secrets {
			if x.Resource != resource || x.Param != param {
				continue
			}
			if v, err := secret(x.File); err == nil && strings.TrimRight(v, "\r\n") == value {
				return x.File
			}
		}
		return ""
	}
}

// verify loads what was written and compares it with the CIB.
func verify(conf *cibxml.Element, text string) error {
	_, c, err := crm.Load("the exported file", []byte(text), crm.Source{Agents: agent.Unknown{}, Secret: nil})
	if err != nil {
		return session.Fail(api.CodeSoftware, "cannot parse the exported file; this is a bug in hcs:\n%v", err)
	}
	files := map[string]string{} // secrets are named here, not read
	for _, x := range c.Secrets {
		files[x.Resource+"/params."+x.Param] = x.File
	}
	merged := merge.Merge(merge.Inputs{Live: conf, File: c.Configuration})
	for _, d := range outline.Diff(conf, merged.Configuration) {
		for _, x := range d.Settings {
			if !sameMode(x.Key, x.Old, x.New) && (files[d.ID+"/"+x.Key] != x.New || x.New == "") {
				return session.Fail(api.CodeSoftware,
					"the export would change %s (%s: %q, not %q); this is a bug in hcs", d.Name(), x.Key, x.New, x.Old)
			}
		}
	}
	return nil
}

// sameMode reports whether a mode of a node is on, or off, in both values: crm_attribute takes true as well as on.
func sameMode(key, a, b string) bool {
	if key != "attributes.standby" && key != "attributes.maintenance" {
		return false
	}
	x, err1 := value.Bool(a)
	y, err2 := value.Bool(b)
	return err1 == nil && err2 == nil && x == y
}
