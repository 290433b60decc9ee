package stonith

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/sbd/sbdhost"
)

// guardOf asks a node how it is guarded, or changes that.
func guardOf(ctx context.Context, s *session.Session, node string, change *api.GuardChange) (g api.Guard, err error) {
	fencer := s.Fencer()
	defer fencer.Close()
	path := api.PathGuard + "?node=" + url.QueryEscape(node)
	if change == nil {
		return g, fencer.Call(ctx, http.MethodGet, path, nil, &g)
	}
	return g, fencer.Call(ctx, http.MethodPut, path, change, &g)
}

// members are the nodes that can be asked. Those that are configured but not here are an error, unless they may be left out.
func members(ctx context.Context, s *session.Session, skip bool) (view *api.View, names []string, err error) {
	st, err := self(ctx, s)
	if err != nil {
		return nil, nil, err
	}
	var away []string
	for _, n := range st.View.Nodes {
		if st.View.Has(n.ID) {
			names = append(names, n.Name)
		} else {
			away = append(away, n.Name)
		}
	}
	if len(away) > 0 && !skip {
		return nil, nil, session.Fail(api.CodeError,
			"cannot set up %s: it is offline; start it first, or skip it with --skip-offline", strings.Join(away, ", "))
	} else if len(away) > 0 {
		s.Warn("skipped %s; run the command again when it is back", strings.Join(away, ", "))
	}
	return &st.View, names, nil
}

// guards asks every member.
func guards(ctx context.Context, s *session.Session) (list []api.Guard, err error) {
	st, err := self(ctx, s)
	if err != nil {
		return nil, err
	}
	for _, n := range st.View.Members {
		g, err := guardOf(ctx, s, n.Name, nil)
		if err != nil {
			s.Warn("cannot get the sbd status of %s: %v", n.Name, err)
			continue
		}
		list = append(list, g)
	}
	return list, nil
}

func sbdConfig(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "config", Short: "Show the settings of sbd on every node", Min: 0, Max: 0,
		Run: func(ctx context.Context, _ []string) error {
			list, err := guards(ctx, s)
			if err != nil {
				return err
			}
			if s.JSON {
				return s.PrintJSON(list)
			}
			t := render.NewTable(s, "node", "watchdog", "disks", "settings")
			for _, g := range list {
				var rest []string
				for name, v := range g.Settings {
					if name != "SBD_WATCHDOG_DEV" && name != "SBD_DEVICE" && v != "" {
						rest = append(rest, name+"="+v)
					}
				}
				slices.Sort(rest)
				t.Text(g.Node, orNo(g.Watchdog), orNo(strings.Join(g.Devices, " ")), strings.Join(rest, " "))
			}
			t.Write(s.Out)
			return nil
		},
	})
}

func orNo(text string) string {
	if text == "" {
		return "none"
	}
	return text
}

// sbdStates shows which nodes are guarded.
func sbdStates(s *session.Session, list []api.Guard) {
	t := render.NewTable(s, "node", "starts with stack", "runs", "watchdog", "disks")
	var outdated []string
	for _, g := range list {
		starts, runs := render.T(render.Quiet, "no"), render.T(render.Quiet, "no")
		switch {
		case g.Unmanaged:
			starts = render.T(render.Attention, "without systemd")
		case g.Enabled:
			starts = render.C("yes")
		}
		switch {
		case g.Running:
			runs = render.T(render.Good, "yes")
		case g.Enabled:
			runs = render.T(render.Attention, "not yet")
		}
		watchdog, disks := inUse(&g)
		t.Row(render.C(g.Node), starts, runs, render.C(orNo(watchdog)), render.C(orNo(strings.Join(disks, " "))))
		if watchdog != g.Watchdog || !slices.Equal(disks, g.Devices) {
			outdated = append(outdated, g.Node)
		}
	}
	t.Write(s.Out)
	if len(outdated) > 0 {
		s.Say("The table shows the running watchers. On %s the settings differ: hcs stonith sbd config shows them.",
			strings.Join(outdated, ", "))
	}
}

// inUse returns the watchdog and the disks of a node's running watcher, or else of its settings.
func inUse(g *api.Guard) (watchdog string, disks []string) {
	if !g.Running || g.Watcher == nil || g.Watcher.Assumed {
		return g.Watchdog, g.Devices
	}
	for _, d := range g.Watcher.Disks {
		disks = append(disks, d.Path)
	}
	return g.Watcher.Watchdog, disks
}

// watchersOf lists the nodes whose running watchers read one of the given disks of this node.
func watchersOf(ctx context.Context, s *session.Session, paths []string) (nodes []string) {
	list, _ := guards(ctx, s) // without a running cluster there is nobody to ask
	for _, path := range paths {
		h, err := sbdhost.Header(ctx, path)
		for _, g := range list {
			reads := func(d api.FenceDisk) bool { return d.ID == h.ID() }
			if err == nil && g.Running && g.Watcher != nil && slices.ContainsFunc(g.Watcher.Disks, reads) {
				nodes = append(nodes, g.Node)
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(nodes)))
}

func sbdDisable(s *session.Session) *cobra.Command {
	var skip, force bool
	return verb.New(verb.Verb{
		Use: "disable", Short: "Disable the sbd watcher on every node", Min: 0, Max: 0,
		Long: `A running watcher continues until its node's stack is stopped. Nodes without a watcher do not reset
themselves, so any fence_sbd device must be removed first, and stonith-watchdog-timeout is set to 0. You then need
another fence device.`,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&skip, "skip-offline", false, "skip nodes that are offline")
			f.BoolVar(&force, "force", false,
				"disable it even while a fence_sbd device is in use, or if crmd does not answer")
		},
		Run: func(ctx context.Context, _ []string) error {
			_, names, err := members(ctx, s, skip)
			if err != nil {
				return err
			}
			if err := distrustWatchdogs(ctx, s, force); err != nil {
				return err
			}
			var list []api.Guard
			for _, n := range names {
				g, err := guardOf(ctx, s, n, &api.GuardChange{})
				if err != nil {
					return session.Fail(session.Code(err), "%s: %v", n, err)
				}
				list = append(list, g)
			}
			s.Say("sbd no longer starts with %s.", strings.Join(names, ", "))
			return reportNextSteps(s, list, false)
		},
	})
}

// reportNextSteps says what makes a change of the guards effective; when they were switched off, that is something
// only for those that run.
func reportNextSteps(s *session.Session, list []api.Guard, on bool) error {
	if s.JSON {
		return s.PrintJSON(list)
	}
	var running, bare []string
	for _, g := range list {
		if g.Running {
			running = append(running, g.Node)
		}
		if g.Unmanaged && (on || g.Running) {
			bare = append(bare, g.Node)
		}
	}
	steps := "hcs cluster stop, hcs cluster start"
	if len(running) > 0 {
		s.Say("The sbd watcher on %s keeps running with its old settings for now.", strings.Join(running, ", "))
		steps = "hcs cluster stop, systemctl stop holdfast, hcs cluster start"
	}
	if on || len(running) > 0 {
		s.Say("For this to take effect, restart the stack on each node in turn: %s.", steps)
	}
	if len(bare) > 0 {
		s.Warn("systemd does not manage the daemons on %s: start the sbd watcher there yourself before the stack, "+
			"and stop it after the stack: sbd -n NODE -p /run/sbd.pid watch",
			strings.Join(bare, ", "))
	}
	return nil
}
