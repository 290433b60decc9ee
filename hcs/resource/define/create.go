// Package define holds the commands that say what resources there are: create, update, delete and what shows
// their configuration.
package define

import (
	"context"
	"slices"
	"strings"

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
)

// createOptions are the options of create.
type createOptions struct {
	group, before, after          string
	disabled, noDefaultOps, force bool
	validate                      bool // the agent itself must accept the parameters
	clone, master                 bool // as pcs 0.9 had them
	cloneAt                       int  // how many operands precede --clone or --master
}

// Create is "resource create", or with stonith "stonith create".
func Create(s *session.Session, stonith bool) *cobra.Command {
	var o createOptions
	v := verb.Verb{
		Use:   "create ID AGENT [NAME=VALUE]... [op ACTION NAME=VALUE...]... [meta NAME=VALUE...] [clone|promotable [ID] [NAME=VALUE...]|bundle ID]",
		Short: "Create a resource", Min: 2, Max: -1, Complete: complete.Create(s, stonith),
		Long: `The agent is written as class:provider:type, such as ocf:heartbeat:IPaddr2, systemd:nginx or lsb:postfix. The type alone is enough if only one
installed agent has it. Parameters of the agent follow as NAME=VALUE. They are checked against the agent's metadata, and the agent is asked whether it
accepts the values. Nothing is changed before that. Problems that may exist only on this machine, such as a missing device or program, are warnings.

The operations that the agent recommends are added with the recommended timeouts, unless op names them. There is always a monitor.`,
		Examples: `  # an address that moves between the nodes
  hcs resource create vip ocf:heartbeat:IPaddr2 ip=10.0.0.100 cidr_netmask=24 op monitor interval=10s --group web
  # a service on every node
  hcs resource create dlm ocf:pacemaker:controld clone interleave=true`,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&o.validate, "agent-validation", false, strictHelp)
			createFlags(s, f, &o)
		},
		Run: func(ctx context.Context, args []string) error { return create(ctx, s, args, o) },
	}
	if stonith {
		v.Use, v.Short = "create ID AGENT [NAME=VALUE]... [op ACTION NAME=VALUE...]... [meta NAME=VALUE...]", "Create a fence device"
		v.Long = `The agent is one of the installed fence agents, such as fence_ipmilan. pcmk_host_list or
pcmk_host_map say which nodes the device can fence; see: hcs stonith describe AGENT.

A device needs no group: it can fence wherever it runs. --group exists for pcs compatibility.`
		v.Examples = `  hcs stonith create power-n1 fence_ipmilan ip=10.9.0.1 username=admin password=secret pcmk_host_list=n1`
		v.Flags = func(f *pflag.FlagSet) {
			f.BoolVar(&o.validate, "agent-validation", false, "have the agent itself check the parameters first")
			createFlags(s, f, &o)
		}
		v.Run = func(ctx context.Context, args []string) error {
			if !strings.HasPrefix(args[1], "stonith:") {
				args[1] = "stonith:" + args[1]
			}
			return create(ctx, s, args, o)
		}
	}
	return verb.New(v)
}

// strictHelp is the help of --agent-validation for resources.
const strictHelp = "also refuse what the agent cannot check on this machine"

func createFlags(s *session.Session, f *pflag.FlagSet, o *createOptions) {
	f.StringVar(&o.group, "group", "", "put it into this `group`, which is created if it does not exist")
	f.StringVar(&o.before, "before", "", "in the group, before this `member`")
	f.StringVar(&o.after, "after", "", "in the group, after this `member`")
	f.BoolVar(&o.disabled, "disabled", false, "do not start it yet (target-role=Stopped)")
	f.BoolVar(&o.noDefaultOps, "no-default-ops", false, "add only a monitor, not the other operations that the agent recommends")
	f.BoolVar(&o.force, "force", false,
		"create it even if the agent is not installed here or rejects parameters, or if the fencing checks fail")
	f.BoolVar(&o.clone, "clone", false, "the same as the word clone")
	f.BoolVar(&o.master, "master", false, "the same as the word master")
	for _, flag := range []*pflag.Flag{f.Lookup("clone"), f.Lookup("master")} {
		flag.Hidden, flag.Value = true, positionalFlag{flag.Value, f, &o.cloneAt}
	}
	verb.Accept(f, "future") // meta after clone always belongs to the clone
	verb.Wait(s, f)
}

// clonePart is what follows the word clone or promotable.
type clonePart struct {
	id   string
	meta []build.Pair
	on   bool
}

func create(ctx context.Context, s *session.Session, args []string, o createOptions) error {
	catalogue := agents.New(ctx, s.Getenv)
	ref, err := agent.Find(catalogue, args[1])
	if err != nil {
		return session.Fail(api.CodeUsage, "%v", err)
	}
	p := build.Primitive{ID: args[0], Class: ref.Class, Provider: ref.Provider, Type: ref.Type}
	a, known := catalogue.Describe(ref)
	words, bundle := cutBundle(o.moveCloneOptions(args, a)[2:])
	clone, err := readCreate(s, &p, ref, o.place(words), o.older(args[0]), bundle != "", o.force)
	if err != nil {
		return err
	}
	if clone.on && o.group != "" {
		return session.Fail(api.CodeUsage, "a group member cannot be a clone: clone the group")
	}
	if (o.before != "" || o.after != "") && o.group == "" || o.before != "" && o.after != "" {
		return session.Fail(api.CodeUsage, "--before and --after need --group")
	}
	if o.disabled {
		p.Meta = append(p.Meta, build.Pair{Name: "target-role", Value: "Stopped"})
	}
	if why := catalogue.Unfit(p.Element(), clone.meta); why != "" {
		s.Warn("%s", why)
	}
	if err := refuse(s, append(problems(catalogue, ref, p.Params), unknownOps(a, p.Ops)...), o.force); err != nil {
		return err
	}
	if ref.Class == "ocf" {
		empty := cibxml.New("configuration")
		if err := checkValues(ctx, s, catalogue, empty, edit.Append(empty, "resources", p.Element()), o.validate, o.force); err != nil {
			return err
		}
	}
	if o.validate && ref.Class == "stonith" {
		if err := askAgent(ctx, s, ref.Type, p.Params); err != nil && !o.force {
			return err
		}
	}
	if !known && (ref.Class == "ocf" || ref.Class == "stonith") { // the other classes have no parameters
		s.Warn("the agent %s is unknown on this machine; its parameters were not checked", ref)
	}
	addOps(&p, agent.DefaultOps(ref, a), o.noDefaultOps)
	if both := twice(p.Element()); both != "" {
		return session.Fail(api.CodeUsage, "%s", both)
	}
	said := "Created " + what(ref) + " " + p.ID + " (" + ref.String() + ")."
	if agent.Unfences(a) && build.Get(p.Meta, "provides") == "" && build.Get(p.Params, "provides") == "" {
		p.Meta = append(p.Meta, build.Pair{Name: "provides", Value: "unfencing"})
		said += " It unfences nodes when they join (provides=unfencing)."
	}
	create := func(conf *cibxml.Element) (*cibxml.Element, error) {
		if err := edit.FreeID(conf, p.ID); err != nil {
			return nil, err
		}
		for _, op := range p.Ops {
			if op.ID == "" {
				continue
			}
			if err := edit.FreeID(conf, op.ID); err != nil {
				return nil, err
			}
		}
		e := p.Element()
		if bundle != "" {
			return o.placeInBundle(s, conf, e, bundle, clone.on)
		}
		if o.group != "" {
			return edit.Place(conf, o.group, e, edit.Position{Before: o.before, After: o.after})
		}
		if !clone.on {
			return edit.Append(conf, "resources", e), nil
		}
		return edit.Clone(edit.Append(conf, "resources", e), p.ID, clone.id, clone.meta)
	}
	if ref.Class == "stonith" {
		create = s.Verified(ctx, o.force, s.Timely(ctx, o.force, create))
	}
	e, err := s.Change(ctx, said, create)
	catalogue.WarnOfDuplicates(s, e)
	return err
}

func what(ref agent.Ref) string {
	if ref.Class == "stonith" {
		return "fence device"
	}
	return "resource"
}

// readCreate reads the words behind the agent into p. clone is what is known of the clone before.
func readCreate(s *session.Session, p *build.Primitive, ref agent.Ref, words []string, clone clonePart, inBundle, force bool) (clonePart, error) {
	table := option.Resource
	if ref.Class == "stonith" {
		table = option.Stonith
	} else if inBundle {
		table = option.Clone
	}
	for _, sec := range verb.Cut(words, "params", "op", "meta", "clone", "promotable", "master", "utilization") {
		var err error
		switch sec.Keyword {
		case "", "params": // crmsh has this word, and pcs 0.9 did not mind it
			var params []build.Pair
			params, err = verb.Pairs(sec.Words)
			p.Params = append(p.Params, verb.Given(params)...)
		case "op":
			err = readOps(p, sec.Words)
		case "meta":
			var meta []build.Pair
			meta, err = verb.Pairs(sec.Words)
			switch {
			case err != nil:
			case clone.on: // behind the word clone they are the clone's, from which the resource has them too
				clone.meta = append(clone.meta, verb.Given(meta)...)
				err = checkMeta(s, option.Clone, meta, force)
			default:
				p.Meta = append(p.Meta, verb.Given(meta)...)
				err = checkMeta(s, table, meta, force)
			}
		case "utilization":
			p.Utilities, err = verb.Numbers(sec.Words)
			p.Utilities = verb.Given(p.Utilities)
		default:
			if clone, err = readClone(sec); sec.Keyword == "master" && clone.id == "" {
				clone.id = p.ID + "-master"
			}
		}
		if err != nil {
			return clone, err
		}
	}
	return clone, nil
}

// checkMeta refuses meta attributes that the cluster does not know, unless they are forced: agents are given them.
func checkMeta(s *session.Session, table option.Table, list []build.Pair, force bool) error {
	list = slices.DeleteFunc(slices.Clone(list), func(p build.Pair) bool {
		ofClone := table.Find(p.Name) == nil && option.Clone.Find(p.Name) != nil
		if ofClone {
			s.Warn("%s has an effect only when it is set for a clone", p.Name)
		}
		return ofClone
	})
	err := verb.Check("meta attribute", table, list)
	switch {
	case err == nil:
		return nil
	case force:
		s.Warn("%v", err)
		return nil
	}
	return session.Fail(session.Code(err), "%v (--force sets it anyway)", err)
}

func readClone(sec verb.Section) (clonePart, error) {
	c := clonePart{on: true}
	words := sec.Words
	if len(words) > 0 && !strings.Contains(words[0], "=") {
		c.id, words = words[0], words[1:]
	}
	var err error
	if c.meta, err = verb.Pairs(words); err != nil {
		return c, err
	}
	c.meta = verb.Given(c.meta)
	if sec.Keyword != "clone" && build.Get(c.meta, "promotable") == "" {
		c.meta = append(c.meta, build.Pair{Name: "promotable", Value: "true"})
	}
	return c, verb.Check("meta attribute", option.Clone, c.meta)
}

// readOps reads ACTION NAME=VALUE..., several times one after the other.
func readOps(p *build.Primitive, words []string) error {
	for _, op := range splitOps(words) {
		read, err := readOp(op)
		if err != nil {
			return err
		}
		p.Ops = append(p.Ops, recurring(read))
	}
	return nil
}

func splitOps(words []string) [][]string {
	var list [][]string
	for _, w := range words {
		if !strings.Contains(w, "=") || len(list) == 0 {
			list = append(list, []string{w})
			continue
		}
		list[len(list)-1] = append(list[len(list)-1], w)
	}
	return list
}

func readOp(words []string) (build.Op, error) {
	if strings.Contains(words[0], "=") {
		return build.Op{}, session.Fail(api.CodeUsage, "\"op\" must be followed by an action, such as monitor, not %q",
			words[0])
	}
	op := build.Op{Name: words[0]}
	list, err := verb.Pairs(words[1:])
	if err != nil {
		return op, err
	}
	for _, a := range list {
		switch a.Name {
		case "OCF_CHECK_LEVEL":
			op.Params = append(op.Params, a)
		case "id": // which "pcs resource config --output-format=cmd" writes
			op.ID = a.Value
		default:
			op.Attrs = append(op.Attrs, a)
		}
	}
	return op, verb.Check("operation attribute", option.Operation, op.Attrs)
}

// addOps adds the agent's operations of which none was given, sorted by name as pcs does.
func addOps(p *build.Primitive, advised []build.Op, monitorOnly bool) {
	given := map[string]bool{}
	for _, op := range p.Ops {
		given[op.Name] = true
	}
	for _, op := range advised {
		if !given[op.Name] && (!monitorOnly || op.Name == "monitor") {
			p.Ops = append(p.Ops, op)
		}
	}
	slices.SortStableFunc(p.Ops, func(a, b build.Op) int { return strings.Compare(a.Name, b.Name) })
}

// problems are why an agent would not work: it is not installed, or does not take these parameters.
func problems(c agent.Catalogue, ref agent.Ref, params []build.Pair) []string {
	a, known := c.Describe(ref)
	switch {
	case known && a == nil:
		return []string{agent.Missing(c, ref)}
	case a == nil:
		return nil
	}
	var list []string
	values := map[string]string{}
	for _, p := range params {
		values[p.Name] = p.Value
	}
	if ref.Class == "stonith" && values["action"] != "" {
		list = append(list, "action: the cluster sets this parameter itself; to power nodes off instead of "+
			"rebooting them, use pcmk_reboot_action=off")
		delete(values, "action")
	}
	for _, f := range agent.CheckTyped(ref, a, values) {
		if f.Name != "" {
			list = append(list, f.Name+": "+f.Message)
		} else {
			list = append(list, f.Message)
		}
	}
	return list
}

// refuse makes an error of problems, or with force warnings.
func refuse(s *session.Session, problems []string, force bool) error {
	if len(problems) == 0 {
		return nil
	}
	if force {
		for _, p := range problems {
			s.Warn("%s", p)
		}
		return nil
	}
	return session.Fail(api.CodeUsage, "%s\n(--force does it anyway)", strings.Join(problems, "\n"))
}
