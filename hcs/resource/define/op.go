package define

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/agents"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/opconf"
)

// Op is "resource op".
func Op(s *session.Session) *cobra.Command {
	return verb.Noun("op", "Change the operations of resources", "", addOp(s), removeOp(s), Defaults(s, "op_defaults"))
}

func addOp(s *session.Session) *cobra.Command {
	force := false
	return verb.New(verb.Verb{
		Use: "add ID ACTION [NAME=VALUE]...", Short: "Add an operation to a resource", Min: 2, Max: -1, Complete: complete.First(complete.Resources(s)),
		Examples: "  hcs resource op add db monitor interval=60s timeout=30s OCF_CHECK_LEVEL=10",
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&force, "force", false, "add it even if the agent does not advertise the action")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			op, err := readOp(args[1:])
			if err != nil {
				return err
			}
			op = recurring(op)
			catalogue := agents.New(ctx, s.Getenv)
			_, err = s.Change(ctx, "Added the operation "+op.Name+" to "+args[0]+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				e, err := edit.Primitive(conf, args[0])
				if err != nil {
					return nil, err
				}
				interval := opconf.Interval(cibxml.New("op", "interval", build.Get(op.Attrs, "interval")))
				for old := range e.Child("operations").Tags("op") {
					if old.Get("name") == op.Name && opconf.Interval(old) == interval {
						return nil, session.Fail(api.CodeExists, "%s already has an operation %s with interval %s; "+
							"change it with: hcs resource update %s op %s ...",
							args[0], op.Name, old.Get("interval"), args[0], op.Name)
					}
				}
				if op.ID != "" {
					if err := edit.FreeID(conf, op.ID); err != nil {
						return nil, err
					}
				}
				if err := refuse(s, strangeOps(catalogue, e, []build.Op{op}), force); err != nil {
					return nil, err
				}
				return edit.Replace(conf, e, withOp(e, op)), nil
			})
			return err
		},
	})
}

func removeOp(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "delete ID ACTION [NAME=VALUE]... | OPERATION", Aliases: []string{"remove"}, Short: "Remove an operation from a resource", Min: 1, Max: -1, Complete: complete.First(complete.Resources(s)),
		Long:     "NAME=VALUE tells operations of the same name apart, by interval for example. OPERATION is the id that the operation has in the CIB.",
		Examples: "  hcs resource op delete db monitor interval=60s",
		Flags:    func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run: func(ctx context.Context, args []string) error {
			var like []build.Pair
			var err error
			if len(args) > 2 {
				if like, err = verb.Pairs(args[2:]); err != nil {
					return err
				}
			}
			_, err = s.Change(ctx, "Removed the operation "+strings.Join(args, " ")+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				op, err := chosen(conf, args, like)
				if err != nil {
					return nil, err
				}
				conf = edit.Replace(conf, op, nil)
				for _, id := range edit.Resources(conf) { // one without operations has no list of them either
					if list := edit.Find(conf, id).Child("operations"); list != nil && len(list.Children) == 0 {
						conf = edit.Replace(conf, list, nil)
					}
				}
				return conf, nil
			})
			return err
		},
	})
}

// chosen finds the operation that is meant: by its own id, or by resource, name and what it is like.
func chosen(conf *cibxml.Element, args []string, like []build.Pair) (*cibxml.Element, error) {
	var found []*cibxml.Element
	fits := func(op *cibxml.Element) bool {
		return op.Get("name") == args[1] && !slices.ContainsFunc(like, func(p build.Pair) bool {
			switch p.Name {
			case "interval":
				return opconf.Interval(op) != opconf.Interval(cibxml.New("op", "interval", p.Value))
			case "role": // it has an older name too
				return model.ParseRole(op.Get("role")) != model.ParseRole(p.Value)
			}
			return op.Get(p.Name) != p.Value
		})
	}
	if len(args) == 1 {
		fits = func(op *cibxml.Element) bool { return op.ID() == args[0] }
	} else if _, err := edit.Primitive(conf, args[0]); err != nil {
		return nil, err
	}
	var intervals []string
	for _, id := range edit.Resources(conf) {
		for op := range edit.Find(conf, id).Child("operations").Tags("op") {
			if (len(args) == 1 || id == args[0]) && fits(op) {
				found, intervals = append(found, op), append(intervals, "interval="+op.Get("interval"))
			}
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return nil, session.Fail(api.CodeNoSuchObject, "%s has several %s operations; specify one: %s",
			args[0], args[1], strings.Join(intervals, " or "))
	case len(args) == 1:
		return nil, session.Fail(api.CodeNoSuchObject,
			"there is no operation with the id %q; use: hcs resource op delete ID ACTION", args[0])
	}
	return nil, session.Fail(api.CodeNoSuchObject, "%s has no operation %s", args[0], strings.Join(args[1:], " "))
}
