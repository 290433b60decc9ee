package stonith

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
)

// defaults are what enable sets where nothing else is said, as pcs does.
var defaults = map[string]string{"SBD_WATCHDOG_DEV": "/dev/watchdog", "SBD_WATCHDOG_TIMEOUT": "5", "SBD_STARTMODE": "always", "SBD_DELAY_START": "no", "SBD_TIMEOUT_ACTION": "", "SBD_DEVICE": ""}

// watchdogTimeout is the property with which lost nodes count as fenced by their watchdogs.
const watchdogTimeout = "stonith-watchdog-timeout"

func sbdEnable(s *session.Session) *cobra.Command {
	var c api.GuardChange
	var skip, force bool
	return verb.New(verb.Verb{
		Use: "enable [watchdog=PATH[@NODE]]... [device=PATH[@NODE]]... [SBD_OPTION=VALUE]...", Short: "Enable the " +
			"sbd watcher on every node", Min: 0, Max: -1,
		Long: `With the sbd watcher, a node's watchdog resets it when it gets a fence message on a shared disk,
when it loses the disks or, without disks, when it loses quorum. Defaults: /dev/watchdog, no disk,
SBD_WATCHDOG_TIMEOUT=5, SBD_STARTMODE=always, SBD_DELAY_START=no. PATH@NODE applies to that node only. The settings
are written to /etc/default/sbd on each node, and take effect at the next start of its stack.`,
		Examples: `  hcs stonith sbd device setup device=/dev/disk/by-id/scsi-36001405
  hcs stonith sbd enable device=/dev/disk/by-id/scsi-36001405 watchdog=/dev/watchdog1@n2`,
		Complete: complete.Each(complete.Fixed("watchdog=", "device=", "SBD_WATCHDOG_TIMEOUT=", "SBD_STARTMODE=", "SBD_DELAY_START=", "SBD_TIMEOUT_ACTION=")),
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&c.AnyWatchdog, "no-watchdog-validation", false, "do not check that the watchdogs exist")
			f.BoolVar(&skip, "skip-offline", false, "skip nodes that are offline")
			f.BoolVar(&force, "force", false,
				"enable it even with uninitialized disks, or with a "+watchdogTimeout+" that is too short")
		},
		Run: func(ctx context.Context, words []string) error {
			view, names, err := members(ctx, s, skip)
			if err != nil {
				return err
			}
			w, err := readWords(words, view)
			if err != nil {
				return err
			}
			c.Enable, c.AnyDisk = true, force
			return enableOn(ctx, s, w, names, c)
		},
	})
}

// wanted are the words of enable: options for all nodes, and paths by node, those for all others under "".
type wanted struct {
	options map[string]string
	paths   map[string]map[string][]string // by "watchdog" or "device"
	twoNode bool
}

func readWords(words []string, view *api.View) (*wanted, error) {
	w := &wanted{options: map[string]string{}, paths: map[string]map[string][]string{"watchdog": {}, "device": {}}, twoNode: view.TwoNode}
	for _, word := range words {
		name, v, ok := strings.Cut(word, "=")
		_, option := defaults[name]
		switch paths := w.paths[name]; {
		case ok && paths != nil:
			path, node := v, ""
			if i := strings.LastIndexByte(v, '@'); i >= 0 {
				path, node = v[:i], v[i+1:]
				if !slices.ContainsFunc(view.Nodes, func(n api.ConfiguredNode) bool { return n.Name == node }) {
					return nil, session.Fail(api.CodeUsage, "%s: there is no node %q", word, node)
				}
			}
			if !strings.HasPrefix(path, "/") {
				return nil, session.Fail(api.CodeUsage, "%s: %q is not the path of a device: it must begin with /", word, path)
			}
			paths[node] = append(paths[node], path)
			if name == "watchdog" && len(paths[node]) > 1 {
				return nil, session.Fail(api.CodeUsage, "%s: a node can have only one watchdog", word)
			}
		case ok && option && name != "SBD_DEVICE" && name != "SBD_WATCHDOG_DEV":
			w.options[name] = v
		default:
			return nil, session.Fail(api.CodeUsage, "%q is neither watchdog=PATH nor device=PATH nor one of SBD_WATCHDOG_TIMEOUT=, SBD_STARTMODE=, SBD_DELAY_START=, SBD_TIMEOUT_ACTION=", word)
		}
	}
	return w, nil
}

// settings are those of one node.
func (w *wanted) settings(node string) map[string]string {
	out := map[string]string{}
	for name, v := range defaults {
		out[name] = v
	}
	for name, v := range w.options {
		out[name] = v
	}
	for kind, name := range map[string]string{"watchdog": "SBD_WATCHDOG_DEV", "device": "SBD_DEVICE"} {
		list := w.paths[kind][node]
		if list == nil {
			list = w.paths[kind][""]
		}
		if list != nil {
			out[name] = strings.Join(list, ";")
		}
	}
	return out
}

// enableOn sets the nodes up when every one of them can be guarded as it is wanted.
func enableOn(ctx context.Context, s *session.Session, w *wanted, names []string, c api.GuardChange) error {
	var problems []string
	for _, n := range names {
		c.Settings, c.Check = w.settings(n), true
		if _, err := guardOf(ctx, s, n, &c); err != nil {
			for line := range strings.Lines(err.Error()) {
				problems = append(problems, n+": "+strings.TrimSpace(line))
			}
		}
	}
	if len(problems) > 0 {
		return session.Fail(api.CodeConfig, "nothing was changed:\n%s", strings.Join(problems, "\n"))
	}
	conf := known(ctx, s)
	options := effective.New(conf, s.Now()).Options()
	if err := patient(options, w.settings("")["SBD_WATCHDOG_TIMEOUT"]); err != nil && !c.AnyDisk {
		return err
	}
	var list []api.Guard
	for _, n := range names {
		c.Settings, c.Check = w.settings(n), false
		g, err := guardOf(ctx, s, n, &c)
		if err != nil {
			return session.Fail(session.Code(err), "%s: %v", n, err)
		}
		list = append(list, g)
	}
	if !s.JSON {
		sbdStates(s, list)
	}
	if err := reportNextSteps(s, list, true); err != nil || s.JSON {
		return err
	}
	next(s, conf, w, list)
	return nil
}

// known is the configuration, nil when nobody can be asked for it.
func known(ctx context.Context, s *session.Session) *cibxml.Element {
	doc, err := s.Document(ctx)
	if err != nil {
		return nil
	}
	return doc.Child("configuration")
}

// patient refuses a watchdog that resets a node only after the others have taken it for dead.
func patient(options *effective.Options, seconds string) error {
	n, err := strconv.Atoi(seconds)
	ms := options.WatchdogTimeout.Milliseconds()
	if least := 2 * n; err == nil && ms > 0 && ms < int64(least)*1000 {
		return session.Fail(api.CodeUnsafe, "lost nodes count as fenced after %s=%s, but a watchdog timeout of %s s "+
			"needs twice as long: run hcs property set %s=%ds first (--force does it anyway)",
			watchdogTimeout, options.Configured(watchdogTimeout), seconds, watchdogTimeout, least)
	}
	return nil
}

// next says what is still missing for nodes to be fenced so.
func next(s *session.Session, conf *cibxml.Element, w *wanted, list []api.Guard) {
	disks := list[0].Devices
	switch {
	case len(disks) > 0 && len(overDisks(conf, s.Now())) == 0:
		s.Say("When sbd runs on every node, create the fence device that uses the disks: " +
			"hcs stonith create sbd fence_sbd")
	case len(disks) == 0 && effective.New(conf, s.Now()).Options().Configured(watchdogTimeout) == "":
		s.Say("When sbd runs on every node, set the time after which a lost node counts as fenced to twice the "+
			"watchdog timeout: hcs property set %s=%ds", watchdogTimeout, 2*list[0].Timeout/1000)
	}
	if len(disks) == 0 && w.twoNode {
		s.Warn("without a disk two nodes cannot decide which of them survives: use device=PATH, or add a quorum device")
	}
}

// overDisks are the devices in use that fence by messages on disks.
func overDisks(conf *cibxml.Element, now time.Time) []string {
	if conf == nil {
		return nil
	}
	var ids []string
	for _, d := range devices.Read(conf, now).Devices {
		if fencekind.Classify(d.Agent) == fencekind.SBD {
			ids = append(ids, d.ID)
		}
	}
	return ids
}

// distrustWatchdogs makes certain that nobody takes an unguarded node for dead because its watchdog should have reset it.
func distrustWatchdogs(ctx context.Context, s *session.Session, force bool) error {
	conf := known(ctx, s)
	const unsure = "cannot tell whether the cluster relies on watchdog fencing: crmd does not answer"
	if conf == nil && !force {
		return session.Fail(api.CodeNotConnected,
			unsure+" (--force does it anyway, for a node whose crmd cannot start because sbd fails)")
	} else if conf == nil {
		s.Warn(unsure + "; when it is running again, make sure that there is no fence_sbd device, and that " +
			watchdogTimeout + " is 0")
		return nil
	}
	if ids := overDisks(conf, s.Now()); len(ids) > 0 && !force {
		return session.Fail(api.CodeUnsafe, "%s would report nodes as fenced although sbd no longer resets them: "+
			"remove it first, with hcs stonith delete %s (--force does it anyway)",
			strings.Join(ids, ", "), strings.Join(ids, " "))
	}
	if effective.New(conf, s.Now()).Options().WatchdogTimeout == 0 {
		return nil
	}
	_, err := s.Edit(ctx, func(conf *cibxml.Element) (*cibxml.Element, error) {
		return edit.SetProperties(conf, []build.Pair{{Name: watchdogTimeout, Value: "0"}}), nil
	})
	if err == nil {
		s.Say("Set %s to 0: lost nodes are no longer assumed to be reset by their watchdogs.", watchdogTimeout)
	}
	return err
}
