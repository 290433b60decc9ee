// Package stonith is the command "stonith".
package stonith

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/resource/define"
	"github.com/holdfast-ha/holdfast/hcs/resource/operate"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// Command is "stonith".
func Command(s *session.Session) *cobra.Command {
	return verb.Default(verb.Noun("stonith", "Set up fence devices, fence nodes, show the fencing history",
		"Fencing makes sure that a lost node is off before its resources are started elsewhere.",
		status(s), define.Config(s, true), define.List(s, true), define.Describe(s, true),
		define.Create(s, true), define.Update(s, true), define.Meta(s, true), forDevices(s, define.Delete(s, true)), define.Op(s), define.Defaults(s, "rsc_defaults"),
		operate.Enable(s), forDevices(s, operate.Disable(s)), operate.Cleanup(s, false), operate.Cleanup(s, true), operate.FailCount(s),
		level(s), fence(s), confirm(s), history(s), test(s), health(s), scsiDevices(s), sbd(s)), "status")
}

// defaultTimeout is stonith-timeout's.
const defaultTimeout = 60 * time.Second

// self is this node's name and what its cluster knows.
func self(ctx context.Context, s *session.Session) (api.CorosyncStatus, error) {
	corosync := s.Corosync()
	defer corosync.Close()
	var st api.CorosyncStatus
	err := corosync.Call(ctx, http.MethodGet, api.PathCorosyncStatus, nil, &st)
	return st, err
}

// node wants the name of a node that the cluster has. Without a configuration to look at, any name will do.
func node(ctx context.Context, s *session.Session, st *api.CorosyncStatus, name string) error {
	if slices.ContainsFunc(st.View.Nodes, func(n api.ConfiguredNode) bool { return n.Name == name }) {
		return nil
	}
	doc, err := s.Document(ctx)
	if err != nil || state.Read(doc, s.Now()).Node(name) != nil {
		return nil
	}
	return edit.Missing("node", name, edit.AllNodes(doc.Child("configuration")))
}

func fence(s *session.Session) *cobra.Command {
	var off, on bool
	return verb.New(verb.Verb{
		Use: "fence NODE", Short: "Fence a node: reboot it, or power it off or on",
		Min: 1, Max: 1, Complete: complete.First(complete.Nodes(s)),
		Long: "Everything that runs on the node is killed. The cluster starts its resources elsewhere.\n" +
			"A guest or bundle node that no device lists is fenced by restarting its virtual machine or container.",
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&off, "off", false, "power it off")
			f.BoolVar(&on, "on", false, "power it on")
		},
		Run: func(ctx context.Context, args []string) error {
			action := "reboot"
			switch {
			case on && off:
				return session.Fail(api.CodeUsage, "--off and --on are mutually exclusive")
			case off:
				action = "off"
			case on:
				action = "on"
			}
			if guest := findDevicelessGuest(ctx, s, args[0]); guest != nil {
				return fenceGuest(ctx, s, guest, action)
			}
			return shoot(ctx, s, args[0], action)
		},
	})
}

func shoot(ctx context.Context, s *session.Session, target, action string) error {
	st, err := self(ctx, s)
	if err != nil {
		return err
	}
	timeout := timeoutOf(ctx, s)
	if action != "on" {
		what := map[string]string{"reboot": "Reboot", "off": "Power off"}[action]
		if err := s.Confirm(fmt.Sprintf("%s node %s by force? Everything that runs there is killed.", what, target)); err != nil {
			return err
		}
	}
	fencer := s.Fencer()
	defer fencer.Close()
	req := api.FenceRequest{ID: fmt.Sprintf("hcs-%d-%d", os.Getpid(), s.Now().UnixNano()), Target: target, Action: action, Timeout: timeout.Milliseconds(),
		Client: fmt.Sprintf("hcs.%d", os.Getpid()), Origin: st.Name, Reason: "requested by an administrator"}
	var res api.FenceResult
	if err := fencer.Call(ctx, http.MethodPost, api.PathFence, req, &res); err != nil {
		return err
	}
	if s.JSON {
		if err := s.PrintJSON(res); err != nil {
			return err
		}
	}
	if res.Status != int(lrm.Done) || res.RC != 0 {
		if err := node(ctx, s, &st, target); err != nil {
			return err
		}
		return session.Fail(api.CodeError, "%s of %s failed: %s. The node may still be running.",
			action, target, why(res))
	}
	s.Say("%s of %s succeeded, by %s%s in %s.", action, target, orUnknown(res.Delegate), device(res.Device),
		render.Span(time.Duration(res.Done-res.Started)*time.Millisecond))
	return nil
}

func why(res api.FenceResult) string {
	if res.Reason != "" {
		return res.Reason
	}
	return strings.ToLower(lrm.Status(res.Status).String())
}

func device(name string) string {
	if name == "" {
		return ""
	}
	return " with " + name
}

func orUnknown(s string) string {
	if s == "" {
		return "an unknown node"
	}
	return s
}

// timeoutOf is stonith-timeout, the default when the configuration cannot be read: fencing must work without crmd.
func timeoutOf(ctx context.Context, s *session.Session) time.Duration {
	doc, err := s.Document(ctx)
	if err != nil {
		return defaultTimeout
	}
	if o := effective.New(doc, s.Now()).Options(); o.Has("stonith-timeout") {
		return o.FenceTimeout
	}
	return defaultTimeout
}

// unasked gives a command that asks first the option with which pcs answers.
func unasked(s *session.Session) func(f *pflag.FlagSet) {
	return func(f *pflag.FlagSet) { f.BoolVar(&s.Yes, "force", s.Yes, "do not ask for confirmation, like --yes") }
}

func confirm(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "confirm NODE", Short: "Confirm that a lost node is off, if it cannot be fenced", Min: 1, Max: 1, Complete: complete.First(complete.Nodes(s)),
		Long: `The cluster then starts the node's resources elsewhere. If the node is not off, they run twice and
may destroy their data. Check the machine first, or disconnect its power.`,
		Flags: unasked(s),
		Run: func(ctx context.Context, args []string) error {
			st, err := self(ctx, s)
			if err != nil {
				return err
			}
			if err := node(ctx, s, &st, args[0]); err != nil {
				return err
			}
			for _, m := range st.View.Members {
				if m.Name == args[0] {
					return session.Fail(api.CodeUnsafe, "%s is an active member of the cluster, so it is not off",
						args[0])
				}
			}
			if err := s.Confirm(fmt.Sprintf("Are you certain that %s is off? If it is still running, its data may "+
				"be destroyed.", args[0])); err != nil {
				return err
			}
			fencer := s.Fencer()
			defer fencer.Close()
			req := api.FenceConfirm{Target: args[0], Origin: st.Name, Client: fmt.Sprintf("hcs.%d", os.Getpid())}
			if err := fencer.Call(ctx, http.MethodPost, api.PathFenceConfirm, req, nil); err != nil {
				return err
			}
			s.Say("%s counts as fenced.", args[0])
			if s.JSON {
				return s.PrintJSON(req)
			}
			return nil
		},
	})
}

func status(s *session.Session) *cobra.Command {
	node := ""
	return verb.New(verb.Verb{
		Use: "status [DEVICE|NODE]", Short: "Show the fence devices as this node's fenced sees them", Min: 0, Max: 1, Named: []string{"node"},
		Complete: complete.First(func(ctx context.Context, args []string) []string {
			return append(complete.Devices(s)(ctx, args), complete.Nodes(s)(ctx, args)...)
		}),
		Long: "With DEVICE, only that device is shown; with NODE, only the devices that can fence it. With --node, " +
			"or for a CIB file, it shows where the cluster runs their monitors.",
		Flags: func(f *pflag.FlagSet) {
			f.StringVar(&node, "node", "", "only devices whose monitor runs on this `node`")
			verb.Accept(f, "hide-inactive")
		},
		Run: func(ctx context.Context, args []string) error {
			if s.CIBFile != "" || node != "" {
				return operate.Show(ctx, s, args, operate.Filter{Node: node, Stonith: true})
			}
			fencer := s.Fencer()
			defer fencer.Close()
			list := []api.FenceDeviceStatus{}
			if err := fencer.Call(ctx, http.MethodGet, api.PathFenceDevices, nil, &list); err != nil {
				return err
			}
			if len(args) == 1 {
				i := slices.IndexFunc(list, func(d api.FenceDeviceStatus) bool { return d.ID == args[0] })
				if i >= 0 {
					list = list[i : i+1]
				} else if err := fencer.Call(ctx, http.MethodGet, api.PathFenceDevices+"?target="+url.QueryEscape(args[0]), nil, &list); err != nil {
					return err
				}
			}
			if s.JSON {
				return s.PrintJSON(list)
			}
			if len(list) == 0 {
				s.Say("There is no fence device that can be used here.")
				return nil
			}
			t := render.NewTable(s, "device", "agent", "served by", "state", "remarks")
			for _, d := range list {
				word := render.T(render.Good, "answers")
				switch {
				case d.Error != "":
					word = render.T(render.Bad, "broken")
				case !d.Verified:
					word = render.T(render.Attention, "not tried yet")
				}
				remark := d.Error
				if d.Running > 0 {
					remark = render.Plural(d.Running, "action", "actions") + " in progress"
				}
				t.Row(render.C(d.ID), render.C(d.Agent), render.C(d.Driver), word, render.C(remark))
			}
			t.Write(s.Out)
			return nil
		},
	})
}
