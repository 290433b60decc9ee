package cluster

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/internal/control"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

func enableCommand(s *session.Session) *cobra.Command {
	return bootCommand(s, control.Enable, "Start the stack at boot, on this node or on others")
}

func disableCommand(s *session.Session) *cobra.Command {
	return bootCommand(s, control.Disable, "Do not start the stack at boot, on this node or on others")
}

func bootCommand(s *session.Session, action control.Action, short string) *cobra.Command {
	var all bool
	return verb.New(verb.Verb{
		Use: string(action) + " [NODE...]", Short: short, Max: -1, Complete: complete.ClusterNodes(s),
		Long: "Runs systemctl " + string(action) + " holdfast on the nodes. Nothing is started or stopped now.\n\n" +
			remoteHelp,
		Flags: func(f *pflag.FlagSet) { f.BoolVar(&all, "all", false, "every node of the cluster") },
		Run: func(ctx context.Context, names []string) error {
			if all || len(names) > 0 {
				if err := performOnNodes(ctx, s, action, names, all, startLimit); err != nil {
					return err
				}
			} else {
				if _, err := setStartAtBoot(ctx, s, action); err != nil {
					return err
				}
				reportStartAtBoot(ctx, s)
			}
			return doneWith(s, string(action)+"d", "yes")
		},
	})
}

func startsAtBoot(ctx context.Context) bool {
	return querySystemd(ctx, "is-enabled", nodeUnit) == "enabled"
}

// requireSystemd fails on a machine whose boot hcs cannot configure.
func requireSystemd(s *session.Session) error {
	if bySystemd(s) {
		return nil
	}
	return session.Fail(api.CodeConfig, "cannot configure the start at boot: systemd does not run %s on this machine. "+
		"Install the units with hcs node setup, or have your init system run: hcs node run", nodeUnit)
}

// setStartAtBoot enables or disables the node's unit, and reads the result back.
func setStartAtBoot(ctx context.Context, s *session.Session, action control.Action) (changed bool, err error) {
	if err := requireSystemd(s); err != nil {
		return false, err
	}
	want := action == control.Enable
	if startsAtBoot(ctx) == want {
		return false, nil
	}
	if err := systemctl(ctx, string(action), nodeUnit); err != nil {
		return false, err
	}
	if startsAtBoot(ctx) != want {
		return false, session.Fail(api.CodeError, "cannot %s %s: it is still %s; see: systemctl status holdfast",
			action, nodeUnit, querySystemd(ctx, "is-enabled", nodeUnit))
	}
	return true, nil
}

// reportStartAtBoot says whether this node starts at boot and how to change that, and returns the former.
func reportStartAtBoot(ctx context.Context, s *session.Session) bool {
	switch {
	case !bySystemd(s):
		s.Say("This node does not start at boot, because systemd does not manage it. " +
			"To change that, have your init system run: hcs node run")
	case startsAtBoot(ctx):
		s.Say("This node starts at boot. To change that: hcs cluster disable")
		return true
	default:
		s.Say("This node does not start at boot. To change that: hcs cluster enable")
	}
	return false
}

// configureBoot prepares the units of a new node, and reports whether it starts at boot.
func configureBoot(ctx context.Context, s *session.Session, enable bool) bool {
	if bySystemd(s) {
		if err := systemctl(ctx, "start", controlSocket); err != nil {
			s.Warn("other nodes cannot start this one: %v", err)
		}
	}
	if enable {
		if _, err := setStartAtBoot(ctx, s, control.Enable); err != nil {
			s.Warn("%v", err)
		}
	}
	return reportStartAtBoot(ctx, s)
}
