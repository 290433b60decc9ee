package define

import (
	"context"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/hcs/agents"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// Update is "resource update" and "stonith update".
func Update(s *session.Session, stonith bool) *cobra.Command {
	var force, validate bool
	v := verb.Verb{
		Use:   "update ID [NAME=VALUE]... [op ACTION NAME=VALUE...]... [meta NAME=VALUE...] [utilization NAME=VALUE...]",
		Short: "Change parameters, operations and meta attributes of a resource", Min: 2, Max: -1, Complete: complete.First(complete.Resources(s)),
		Long: `An empty value (NAME=) removes a setting. For a group or a clone only meta attributes can be
changed; for a clone the word meta is optional. An operation is selected by its name and role, and by its interval
if that is ambiguous; a missing one is added. Its other attributes stay, unlike with pcs. Parameters are checked as
in hcs resource create.`,
		Examples: `  hcs resource update vip ip=10.0.0.101 meta resource-stickiness=200
  hcs resource update vip op monitor interval=10s timeout=30s`,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&validate, "agent-validation", false, strictHelp)
			updateFlags(s, f, &force)
		},
		Run: func(ctx context.Context, args []string) error { return update(ctx, s, args, force, validate) },
	}
	if stonith {
		v.Short, v.Complete = "Change parameters, operations and meta attributes of a fence device", complete.First(complete.Devices(s))
		v.Long = `An empty value (NAME=) removes a setting. An operation is selected by its name, and by its role
or interval if that is ambiguous.

Changing a device that unfences nodes (fence_scsi, fence_mpath) restarts every resource that requires unfencing. To
change its disks without a restart, use hcs stonith update-scsi-devices.`
		v.Examples = "  hcs stonith update power-n1 password=other"
		v.Flags = func(f *pflag.FlagSet) {
			f.BoolVar(&validate, "agent-validation", false, "have the agent itself check the parameters first")
			updateFlags(s, f, &force)
		}
	}
	return verb.New(v)
}

func updateFlags(s *session.Session, f *pflag.FlagSet, force *bool) {
	f.BoolVar(force, "force", false, "update it even if the agent rejects a parameter, or if the fencing checks fail")
	verb.Wait(s, f)
}

// Meta is "resource meta" and "stonith meta".
func Meta(s *session.Session, stonith bool) *cobra.Command {
	force := false
	v := verb.Verb{
		Use: "meta ID NAME=VALUE...", Short: "Change meta attributes of a resource, group or clone", Min: 2, Max: -1,
		Complete: complete.Each(complete.Resources(s), complete.Fixed(verb.Names(option.Clone)...)),
		Long:     "An empty value (NAME=) removes a meta attribute. This is the same as: update ID meta NAME=VALUE...",
		Examples: "  hcs resource meta db migration-threshold=3 failure-timeout=10min",
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&force, "force", false, "also accept unknown attributes")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			return update(ctx, s, slices.Insert(slices.Clone(args), 1, "meta"), force, false)
		},
	}
	if stonith {
		v.Short, v.Examples, v.Complete = "Change meta attributes of a fence device", "", complete.First(complete.Devices(s))
	}
	return verb.New(v)
}

// updates are the parsed words of update.
type updates struct {
	params, meta, utilization []build.Pair
	ops                       []build.Op
}

func readUpdates(words []string) (u updates, err error) {
	for _, sec := range verb.Cut(words, "params", "op", "meta", "utilization") {
		var list []build.Pair
		switch sec.Keyword {
		case "op":
		case "utilization":
			list, err = verb.Numbers(sec.Words)
		default:
			list, err = verb.Pairs(sec.Words)
		}
		if err != nil {
			return u, err
		}
		switch sec.Keyword {
		case "", "params":
			u.params = append(u.params, list...)
		case "meta":
			u.meta = append(u.meta, list...)
		case "utilization":
			u.utilization = append(u.utilization, list...)
		case "op":
			for _, words := range splitOps(sec.Words) {
				op, err := readOp(words)
				if err != nil {
					return u, err
				}
				u.ops = append(u.ops, op)
			}
		}
	}
	return u, nil
}

func update(ctx context.Context, s *session.Session, args []string, force, validate bool) error {
	u, err := readUpdates(args[1:])
	if err != nil {
		return err
	}
	catalogue := agents.New(ctx, s.Getenv)
	var kept []string
	change := func(conf *cibxml.Element) (*cibxml.Element, error) {
		e, err := edit.Resource(conf, args[0])
		if err != nil {
			return nil, err
		}
		r := effective.NewUndated(conf).Resource(e.ID())
		changed, err := u.apply(s, catalogue, e, r.IsFenceDevice(), force)
		if err != nil {
			return nil, err
		}
		kept = keptAttributes(e, u.ops)
		next := edit.Replace(conf, e, changed)
		if validate && r.IsFenceDevice() {
			config := effective.New(next, s.Now())
			params := build.Pairs(config.Resource(r.ID).Params(config.DefaultNode()).Map())
			if err := askAgent(ctx, s, r.Agent.Type, params); err != nil && !force {
				return nil, err
			}
		}
		if len(u.params) > 0 {
			if err := checkValues(ctx, s, catalogue, conf, next, validate, force); err != nil {
				return nil, err
			}
		}
		return next, nil
	}
	e, err := s.Change(ctx, "Changed "+args[0]+".", s.Verified(ctx, force, s.Timely(ctx, force, s.Effective(change))))
	if e != nil {
		for _, note := range kept {
			s.Warn("%s", note)
		}
	}
	if len(u.params) > 0 {
		catalogue.WarnOfDuplicates(s, e)
	}
	return err
}

func (u updates) apply(s *session.Session, catalogue agent.Catalogue, e *cibxml.Element,
	isDevice, force bool) (*cibxml.Element, error) {
	id := e.ID()
	table := option.Clone
	if e.Name == "clone" || e.Name == "master" { // it has nothing else
		u.params, u.meta = nil, append(u.params, u.meta...)
	}
	switch {
	case e.Name != "primitive" && len(u.params)+len(u.ops)+len(u.utilization) > 0:
		return nil, session.Fail(api.CodeUsage, "%s is a %s: only meta attributes can be changed; use: hcs resource "+
			"update %s meta NAME=VALUE", id, e.Name, id)
	case isDevice || isFenceTemplate(e):
		table = option.Stonith
	case e.Name == "primitive" || e.Name == "group":
		table = option.Resource
	}
	if err := checkMeta(s, table, u.meta, force); err != nil {
		return nil, err
	}
	out := edit.SetPairs(e, "instance_attributes", id+"-instance_attributes", u.params)
	out = edit.SetPairs(out, "meta_attributes", id+"-meta_attributes", u.meta)
	out = edit.SetPairs(out, "utilization", id+"-utilization", u.utilization)
	if err := refuse(s, strangeOps(catalogue, e, u.ops), force); err != nil {
		return nil, err
	}
	for _, op := range u.ops {
		var err error
		if out, err = setOp(out, op); err != nil {
			return nil, err
		}
	}
	if both := twice(out); both != "" && twice(e) == "" {
		return nil, session.Fail(api.CodeUsage, "%s", both)
	}
	if len(u.params) > 0 {
		ref := refOf(e)
		was := problems(catalogue, ref, edit.Pairs(e, "instance_attributes")) // what was forced once does not stand in the way
		now := slices.DeleteFunc(problems(catalogue, ref, edit.Pairs(out, "instance_attributes")), func(p string) bool { return slices.Contains(was, p) })
		if err := refuse(s, now, force); err != nil {
			return nil, err
		}
	}
	return out, nil
}
