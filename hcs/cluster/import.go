package cluster

import (
	"context"
	"fmt"
	"os"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/foreign"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// corosyncConf is where Corosync has its configuration.
const corosyncConf = "/etc/corosync/corosync.conf"

func importCommand(s *session.Session) *cobra.Command {
	out, force := "", false
	return verb.New(verb.Verb{
		Use: "import [COROSYNC.CONF] [CIB.XML]", Short: "Write a cluster file that describes a Corosync and Pacemaker cluster", Min: 0, Max: 2,
		Long: `Takes corosync.conf, a CIB, or both; the default is ` + corosyncConf + `. The output of "crm configure show" can
replace the CIB. A cluster.conf of cman and rgmanager is imported alone; if Pacemaker ran on cman, it replaces
corosync.conf. A "pcs config backup" archive, or a report directory or archive, contains both files. The old cluster
is not changed, and nothing is started.

Every option of corosync.conf is reported with its line: it keeps its name, maps to another setting, or has no
meaning in Holdfast, with the reason. Where Corosync's default differs from Holdfast's, Corosync's is written to the
file. An option that cannot be converted without changing the cluster's behavior is an error, reported with file and
line, and nothing is written. Host names are replaced by their current addresses. Parts of the CIB that the cluster
file has no notation for become [[xml]], so nothing is lost. Passwords in the CIB are copied to the cluster file.

If corosync.conf has no node names or no nodelist, they are taken from the CIB. Ids that are invalid in a cluster
file are replaced, and reported. Node names and addresses that are in neither file, or that this machine cannot
resolve, are left empty for you to fill in. Files may be compressed with bzip2 or gzip, like Pacemaker's scheduler
inputs.`,
		Examples: `  hcs cluster import /etc/corosync/corosync.conf /var/lib/pacemaker/cib/cib.xml -o cluster.toml
  hcs cluster import backup.tar.bz2 -o cluster.toml
  hcs cluster init -f cluster.toml`,
		Flags: func(f *pflag.FlagSet) {
			f.StringVarP(&out, "output", "o", "", "write the cluster file to this `file` instead of standard output")
			f.BoolVar(&force, "force", false, "replace FILE when it exists")
		},
		Run: func(ctx context.Context, args []string) error {
			if out != "" && !force {
				if _, err := os.Stat(out); err == nil {
					return session.Fail(api.CodeCantCreate, "%s exists; --force replaces it", out)
				}
			}
			if len(args) == 0 {
				args = []string{corosyncConf}
			}
			result, err := foreign.Import(ctx, args)
			if err != nil {
				return err
			}
			return deliver(s, result, out)
		},
	})
}

// deliver writes the file and tells what became of each option.
func deliver(s *session.Session, r *foreign.Imported, out string) error {
	if out != "" {
		// Passwords of fence devices may be in it.
		if err := atomicfile.Write(out, []byte(r.Text), 0o600); err != nil {
			return session.Fail(api.CodeCantCreate, "%v", err)
		}
		r.File, r.Text = out, ""
	}
	if s.JSON {
		return s.PrintJSON(r)
	}
	report := s.Out
	if out == "" {
		fmt.Fprint(s.Out, r.Text)
		report = s.Err // the file alone goes to standard output
	}
	t := render.NewTable(s, "line", "option", "value", "", "")
	for _, o := range r.Options {
		t.Text(strconv.Itoa(o.Line), o.Key, o.Value, string(o.Fate), o.Why)
	}
	if len(r.Options) > 0 {
		t.Write(report)
	}
	for _, n := range r.Notes {
		fmt.Fprintln(s.Err, n)
	}
	if out != "" {
		s.Say("\nWrote %s. Review it, then create the cluster: hcs cluster init -f %s", out, out)
	}
	return nil
}
