// Package hcs is the operator's command line of Holdfast.
package hcs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/acl"
	"github.com/holdfast-ha/holdfast/hcs/alert"
	"github.com/holdfast-ha/holdfast/hcs/apply"
	"github.com/holdfast-ha/holdfast/hcs/cib"
	"github.com/holdfast-ha/holdfast/hcs/cluster"
	"github.com/holdfast-ha/holdfast/hcs/constraint"
	"github.com/holdfast-ha/holdfast/hcs/database"
	"github.com/holdfast-ha/holdfast/hcs/doctor"
	"github.com/holdfast-ha/holdfast/hcs/forecast"
	"github.com/holdfast-ha/holdfast/hcs/giveup"
	"github.com/holdfast-ha/holdfast/hcs/incidents"
	"github.com/holdfast-ha/holdfast/hcs/internal/booth"
	"github.com/holdfast-ha/holdfast/hcs/internal/healthcheck"
	"github.com/holdfast-ha/holdfast/hcs/internal/tuning"
	"github.com/holdfast-ha/holdfast/hcs/internal/web"
	"github.com/holdfast-ha/holdfast/hcs/node"
	"github.com/holdfast-ha/holdfast/hcs/pcs"
	"github.com/holdfast-ha/holdfast/hcs/property"
	"github.com/holdfast-ha/holdfast/hcs/qdevice"
	"github.com/holdfast-ha/holdfast/hcs/quorum"
	"github.com/holdfast-ha/holdfast/hcs/resource"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/setup"
	"github.com/holdfast-ha/holdfast/hcs/status"
	"github.com/holdfast-ha/holdfast/hcs/stonith"
	"github.com/holdfast-ha/holdfast/hcs/supervisor"
	"github.com/holdfast-ha/holdfast/hcs/tag"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/version"
)

// Main runs one command line and returns its exit status.
func Main(ctx context.Context, s *session.Session, args []string) int {
	if s.Schedule == nil {
		s.Schedule = forecast.Schedule
	}
	root := Root(s)
	root.SetArgs(pcs.Anywhere(root, verb.Shield(args)))
	err := root.ExecuteContext(ctx)
	if err == nil {
		if name := verb.Wrapped(args); name != "" {
			s.Warn("%s contains typographic quotes, which became part of the value; the shell recognizes only \" and '",
				name)
		}
		return api.CodeOK
	}
	if hint := verb.Printed(args); hint != "" && slices.Contains([]int{api.CodeUsage, api.CodeNoSuchObject}, session.Code(err)) {
		err = session.Fail(session.Code(err), "%v\n%s", err, hint)
	}
	return report(s, err)
}

// Root is the command hcs with everything below it.
func Root(s *session.Session) *cobra.Command {
	root := &cobra.Command{
		Use: "hcs", DisableFlagsInUseLine: true, SuggestionsMinimumDistance: 2, Short: "Set up and operate a Holdfast cluster", Version: version.Number, SilenceErrors: true, SilenceUsage: true,
		Long: `hcs sets up and operates a Holdfast cluster. Its nodes watch each other. When a node is lost they fence it and start its services elsewhere.

Every command has --help, and --json for programs. A change is carried out by the whole cluster; with --wait the command waits for that.`,
		Example: `  hcs status --watch
  hcs plan cluster.toml
  hcs explain vip`,
		Args: verb.Unknown,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.AddGroup(&cobra.Group{ID: "look", Title: "Status and diagnosis:"}, &cobra.Group{ID: "cluster",
		Title: "Cluster and nodes:"},
		&cobra.Group{ID: "configure", Title: "Resources:"}, &cobra.Group{ID: "file", Title: "The cluster file:"})
	add := func(group string, commands ...*cobra.Command) {
		for _, c := range commands {
			c.GroupID = group
			root.AddCommand(c)
		}
	}
	add("look", status.Status(s), status.Explain(s), status.Simulate(s), incidents.Command(s), quorum.Command(s), status.Links(s), status.Alarms(s),
		tuning.AddThrottleVerbs(s, status.Throttle(s)), doctor.Command(s), versionCommand(s))
	add("cluster", cluster.Command(s), node.Command(s, supervisor.Command(s), setup.Command(s), giveup.Command(s)), stonith.Command(s), qdevice.Command(s))
	add("cluster", healthcheck.Command(s), web.Command(s, Main), booth.Command(s))
	add("configure", resource.Command(s), database.Command(s), constraint.Command(s), property.Command(s), tag.Command(s), alert.Command(s), acl.Command(s), cib.Command(s))
	add("file", apply.PlanCommand(s), apply.Apply(s), apply.Diff(s), apply.Config(s))
	root.SetOut(s.Out)
	root.SetErr(s.Err)
	root.SetIn(s.In)
	f := root.PersistentFlags()
	f.BoolVar(&s.JSON, "json", false, "print JSON for programs")
	f.BoolVarP(&s.Yes, "yes", "y", false, "answer questions with yes")
	f.BoolVar(&s.NoColor, "no-color", false, "print without colors; the environment variable NO_COLOR does the same")
	f.StringVar(&s.CIBFile, "cib", "", "work on the configuration in this CIB `file` instead of the cluster's")
	refuseFiles(s, root)
	pcs.Words(s, root)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		if _, option, _ := strings.Cut(err.Error(), "flag: "); pcs.Option(cmd.CommandPath(), option) != "" {
			return session.Fail(api.CodeUsage, "%v: %s", err, pcs.Option(cmd.CommandPath(), option))
		}
		return session.Fail(api.CodeUsage, "%v; see: %s --help", err, cmd.CommandPath())
	})
	root.CompletionOptions.HiddenDefaultCmd = false
	return root
}

// report says why a command failed and returns its exit status.
func report(s *session.Session, err error) int {
	code := session.Code(err)
	if errors.Is(err, context.Canceled) {
		err = errors.New("interrupted")
	}
	if s.JSON {
		raw, _ := json.Marshal(map[string]ipc.Error{"error": {Code: code, Message: err.Error()}}) // of plain values
		fmt.Fprintln(s.Err, string(raw))
		return code
	}
	for i, line := range strings.Split(err.Error(), "\n") {
		if i == 0 {
			line = "hcs: " + line
		}
		fmt.Fprintln(s.Err, line)
	}
	if missing := setup.Missing(s); session.NotRunning(err) && missing != "" {
		s.Warn("%s", missing)
	}
	return code
}
