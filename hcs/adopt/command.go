// Package adopt has the commands "cluster adopt" and "cluster return". They change a cluster from Pacemaker to Holdfast and back while its
// services run.
//
// The command on one node checks everything and gives each node its part. From then on every node acts for itself, as package course
// decides, so that neither the command nor the node on which it runs is needed any more. At the end the command completes what the nodes have done.
package adopt

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/foreign"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// reachFlags are the options that say how the other nodes are reached.
func reachFlags(f *pflag.FlagSet, r *reach) {
	f.StringVar(&r.ssh, "ssh", "ssh", "the ssh `program` that root uses to reach the other nodes")
	f.BoolVar(&r.byHand, "by-hand", false,
		"do not use ssh: print the command to run on each other node, and wait for it")
}

// Command is "cluster adopt".
func Command(s *session.Session) *cobra.Command {
	var check, keeping, surveying bool
	var part string
	var r reach
	return verb.New(verb.Verb{
		Use: "adopt [--check [[COROSYNC.CONF] CIB.XML]]", Short: "Take over a running Pacemaker cluster without stopping its services", Min: 0, Max: 2,
		Long: `Install Holdfast on all nodes of a Corosync and Pacemaker cluster, then run this command on one of
them. It first reports what must be fixed, what stays the same, what will differ and why, and the manual steps, and
asks for confirmation. It compares the plans of Pacemaker's and Holdfast's schedulers for the current state and for
the loss of each node, and lists every difference. Over ssh it surveys each node's environment files, systemd
units and packages. --check stops after this report. The exit status is 1 if something must be fixed first.

The cluster then enters maintenance mode, Pacemaker stops on all nodes at once, and Holdfast starts with the same
configuration, node ids, fail counts and promotion scores. Services keep running. Maintenance mode ends when every
service has been found where it was and nothing would change. If the new cluster does not form with all nodes, every
node returns to Pacemaker automatically. After an interruption, run the command again: it completes the switch or
the rollback.

--check also works on any machine with copies of the files, or with a report or backup that contains them. The
output of "cibadmin --query" includes the current state; with /var/lib/pacemaker/cib/cib.xml the command assumes
that everything is running.`,
		Examples: `  hcs cluster adopt --check
  hcs cluster adopt --check corosync.conf cib.xml
  hcs cluster adopt`,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&check, "check", false, "only report; change nothing")
			reachFlags(f, &r)
			f.StringVar(&part, "part", "",
				"read this node's part from a `file` that the command wrote on another node; - is standard input")
			f.BoolVar(&keeping, "keep", false, "resume this node's part")
			f.BoolVar(&surveying, "survey-host", false, "print this node's part of the report as JSON")
			f.Lookup("keep").Hidden, f.Lookup("survey-host").Hidden = true, true
		},
		Run: func(ctx context.Context, args []string) error {
			switch {
			case keeping:
				return keep(ctx, s)
			case part != "":
				return accept(ctx, s, part)
			case surveying:
				return printHostSurvey(ctx, s)
			case check:
				return checkOnly(ctx, s, r, args)
			case len(args) > 0:
				return session.Fail(api.CodeUsage,
					"hcs cluster adopt acts on this node's cluster; to check files instead, add --check")
			}
			return adopt(ctx, s, r)
		},
	})
}

// Return is "cluster return".
func Return(s *session.Session) *cobra.Command {
	var r reach
	return verb.New(verb.Verb{
		Use: "return", Short: "Return a cluster to the installed Pacemaker without stopping its services",
		Min: 0, Max: 0,
		Long: `This reverses hcs cluster adopt, as long as Corosync and Pacemaker are still installed on every
node. Pacemaker gets the current configuration, fail counts and promotion scores. The nodes must match those in
corosync.conf. Services keep running, and Holdfast's cluster files are removed. After an interruption, run the
command again.`,
		Flags: func(f *pflag.FlagSet) { reachFlags(f, &r) },
		Run:   func(ctx context.Context, _ []string) error { return giveBack(ctx, s, r) },
	})
}

// checkOnly judges the cluster of this node, or the one that the files describe.
func checkOnly(ctx context.Context, s *session.Session, nodes reach, paths []string) error {
	read := func() (*foreign.Imported, error) { return foreign.Import(ctx, paths) }
	if len(paths) == 0 {
		read = func() (*foreign.Imported, error) { return running(ctx, s) }
	}
	in, err := read()
	if err != nil {
		return err
	}
	if in.CIB == nil {
		return session.Fail(api.CodeUsage, "none of the files is a CIB; pass corosync.conf and the CIB")
	}
	r, err := look(ctx, s, in)
	if err != nil {
		return err
	}
	if len(paths) > 0 {
		r.ByHand = append(r.ByHand, uncheckedHosts("nodes", "only copies of the configuration were given"))
	} else if err := surveyHosts(ctx, s, nodes, in.CIB, r); err != nil {
		return err
	}
	if s.JSON {
		err = s.PrintJSON(r)
	} else {
		write(s, r)
	}
	if n := len(r.Refused); err == nil && n > 0 {
		return session.Fail(api.CodeError, "%s to be fixed before this cluster can be adopted", render.Plural(n,
			"problem has",
			"problems have"))
	}
	return err
}
