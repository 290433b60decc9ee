package stonith

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/tools/cli"
	sbdtool "github.com/holdfast-ha/holdfast/tools/sbd"
)

// sbd is "stonith sbd": the command sbd in the words of pcs. It works on this node.
func sbd(s *session.Session) *cobra.Command {
	return verb.Noun("sbd", "Manage sbd: watchdog self-fencing, and fencing through shared disks",
		"enable, disable, config and status work on every node, the other commands on this node. The command sbd can do more.",
		sbdEnable(s), sbdDisable(s), sbdConfig(s),
		verb.Noun("device", "Initialize a shared disk, or send a node a message through it",
			"", sbdSetup(s), sbdMessage(s)),
		sbdStatus(s),
		verb.Noun("watchdog", "Find and test this node's watchdogs", "", sbdWatchdogs(s), sbdTest(s)))
}

// runSBD runs the command sbd and makes an error of its complaint.
func runSBD(ctx context.Context, s *session.Session, args ...string) error {
	var complaint bytes.Buffer
	code := sbdtool.Command.Run(ctx, &cli.Env{Name: "sbd", Args: args, Stdin: s.In, Stdout: s.Out, Stderr: &complaint, Getenv: s.Getenv, Dirs: s.Dirs})
	text, _, _ := strings.Cut(complaint.String(), "sbd failed; please check the logs.") // there are none
	if text = strings.TrimSpace(text); code != 0 {
		return session.Fail(code, "%s", text)
	} else if text != "" {
		s.Warn("%s", text)
	}
	return nil
}

// timeouts are the options of a disk's header with their letters in sbd.
var timeouts = map[string]string{"watchdog-timeout": "-1", "allocate-timeout": "-2", "loop-timeout": "-3", "msgwait-timeout": "-4"}

func sbdSetup(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "setup device=PATH [device=PATH]... [NAME=SECONDS]...", Short: "Write header and empty slots to shared disks", Min: 1, Max: -1,
		Long: "All data on the disks is lost. NAME is watchdog-timeout, allocate-timeout, loop-timeout or " +
			"msgwait-timeout; msgwait-timeout should be at least twice watchdog-timeout.",
		Examples: "  hcs stonith sbd device setup device=/dev/disk/by-id/scsi-36001405 watchdog-timeout=10 msgwait-timeout=20",
		Complete: complete.Each(complete.Fixed("device=", "watchdog-timeout=", "msgwait-timeout=")), Flags: unasked(s),
		Run: func(ctx context.Context, words []string) error {
			var args, disks []string
			for _, w := range words {
				name, value, ok := strings.Cut(w, "=")
				letter := timeouts[name]
				switch {
				case !ok || value == "" || name != "device" && letter == "":
					return session.Fail(api.CodeUsage, "%q is neither device=PATH nor one of watchdog-timeout=, allocate-timeout=, loop-timeout=, msgwait-timeout= with seconds", w)
				case name == "device":
					letter, disks = "-d", append(disks, value)
				}
				args = append(args, letter, value)
			}
			if len(disks) == 0 {
				return session.Fail(api.CodeUsage, "no disk was given; use device=PATH")
			}
			if nodes := watchersOf(ctx, s, disks); len(nodes) > 0 {
				s.Warn("the disk is in use on %s; with other timeouts, these nodes cannot be fenced through it until their "+
					"stacks are restarted", strings.Join(nodes, ", "))
			}
			if err := s.Confirm(fmt.Sprintf("Overwrite the data on %s?", strings.Join(disks, ", "))); err != nil {
				return err
			}
			return runSBD(ctx, s, append(args, "create")...)
		},
	})
}

func sbdMessage(s *session.Session) *cobra.Command {
	kinds := []string{"test", "reset", "off", "crashdump", "exit", "clear"}
	return verb.New(verb.Verb{
		Use: "message PATH NODE MESSAGE", Short: "Write a message into a node's slot", Min: 3, Max: 3,
		Long: "MESSAGE is " + strings.Join(kinds, ", ") + ". reset, off and crashdump take the node down at " +
			"once without notifying the cluster, so prefer hcs stonith fence.",
		Complete: complete.Each(complete.Fixed(), complete.ClusterNodes(s), complete.Fixed(kinds...)), Flags: unasked(s),
		Run: func(ctx context.Context, args []string) error {
			if m := args[2]; m == "reset" || m == "off" || m == "crashdump" {
				if err := s.Confirm(fmt.Sprintf("Send %s to node %s? Everything that runs there is killed.", m, args[1])); err != nil {
					return err
				}
			}
			return runSBD(ctx, s, "-d", args[0], "message", args[1], args[2])
		},
	})
}

func sbdStatus(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "status [PATH]...", Short: "Show where the sbd watcher runs, and the headers and slots of this node's " +
			"shared disks", Min: 0, Max: -1,
		Long: "With PATH, only that disk.",
		Run: func(ctx context.Context, disks []string) error {
			if len(disks) > 0 {
				return sbdDisks(ctx, s, disks)
			}
			list, err := guards(ctx, s)
			if session.NotRunning(err) {
				s.Warn("%v; only the disks of this node are shown", err)
				return sbdDisks(ctx, s, nil)
			} else if err != nil {
				return err
			}
			if s.JSON {
				return s.PrintJSON(list)
			}
			sbdStates(s, list)
			own, err := guardOf(ctx, s, "", nil)
			if err != nil || len(own.Devices) == 0 {
				return err
			}
			s.Say("")
			return sbdDisks(ctx, s, own.Devices)
		},
	})
}

func sbdDisks(ctx context.Context, s *session.Session, disks []string) error {
	var args []string
	for _, d := range disks {
		args = append(args, "-d", d)
	}
	if err := runSBD(ctx, s, append(args[:len(args):len(args)], "dump")...); err != nil {
		return err
	}
	return runSBD(ctx, s, append(args, "list")...)
}

func sbdWatchdogs(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "list", Short: "List the watchdogs of this node", Min: 0, Max: 0,
		Run: func(ctx context.Context, _ []string) error { return runSBD(ctx, s, "query-watchdog") },
	})
}

func sbdTest(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "test [PATH]", Short: "Test a watchdog: it resets this machine", Min: 0, Max: 1, Flags: unasked(s),
		Run: func(ctx context.Context, args []string) error {
			if err := s.Confirm("Let the watchdog reset this machine, without shutting anything down?"); err != nil {
				return err
			}
			if len(args) == 1 {
				return runSBD(ctx, s, "-w", args[0], "test-watchdog")
			}
			return runSBD(ctx, s, "test-watchdog")
		},
	})
}
