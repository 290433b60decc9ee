package attr

import (
	"cmp"
	"context"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/isotime"
	"github.com/holdfast-ha/holdfast/tools/cli"
	"github.com/holdfast-ha/holdfast/tools/crmclient"
	"github.com/holdfast-ha/holdfast/tools/output"
	"github.com/holdfast-ha/holdfast/tools/program"
)

// updater is an attrd_updater call.
type updater struct {
	command string // an Op of api.AttrUpdate, or query
	name    string
	value   string
	pattern string
	delay   string
	set     string
	node    string
	private bool
	all     bool
	quiet   bool
	// utilization asks for a capacity instead of an attribute.
	utilization bool
}

// attrdUpdater is attrd_updater: transient attributes with dampening.
func attrdUpdater(ctx context.Context, env *cli.Env) int {
	u := &updater{}
	p := &program.Program{
		Summary: "Read and change the attributes of nodes that last until the node restarts",
		Groups:  u.groups(),
		More: []cli.Option{
			{Long: "quiet", Short: 'q', Do: cli.Flag(&u.quiet)},
			{Long: "section", Short: 'S', Arg: cli.NeedArg, Do: func(string) error { return nil }}, // the old name of --lifetime; SysInfo and others use it
		},
		Formats: []output.Format{output.XML},
	}
	return p.Main(ctx, env, func(ctx context.Context, out *output.Out, _ []string) error { return u.run(ctx, env, out) })
}

func (u *updater) groups() []program.Group {
	command := func(name string) func(string) error {
		return func(v string) error { u.command, u.value = name, v; return nil }
	}
	return []program.Group{
		{Key: "required", Title: "Required Arguments", Options: []cli.Option{
			{Long: "name", Short: 'n', Arg: cli.NeedArg, Meta: "NAME", Do: cli.Text(&u.name), Help: "The attribute"},
			{Long: "pattern", Short: 'P', Arg: cli.NeedArg, Meta: "REGEX", Do: cli.Text(&u.pattern), Help: "All attributes whose name matches, for --update, --update-delay and --delete"},
		}},
		{Key: "command", Title: "Command", Options: []cli.Option{
			{Long: "update", Short: 'U', Arg: cli.NeedArg, Meta: "VALUE", Do: command("update"), Help: "Set the value; value++ and value+=N add to the present one"},
			{Short: 'v', Arg: cli.NeedArg, Do: command("update")},
			{Long: "update-both", Short: 'B', Arg: cli.NeedArg, Meta: "VALUE", Do: command("update-both"), Help: "Set the value and the dampening (with --delay)"},
			{Long: "update-delay", Short: 'Y', Do: command("update-delay"), Help: "Set only the dampening (with --delay)"},
			{Long: "query", Short: 'Q', Do: command("query"), Help: "Show the value on every node, or on the one of --node"},
			{Long: "delete", Short: 'D', Do: command("delete"), Help: "Remove the value"},
			{Long: "refresh", Short: 'R', Do: command("refresh"), Help: "Write all values to the CIB now"},
		}},
		{Key: "additional", Title: "Additional Options", Options: []cli.Option{
			{Long: "delay", Short: 'd', Arg: cli.NeedArg, Meta: "TIME", Do: cli.Text(&u.delay), Help: "Dampening: how long to wait for further changes before the CIB is written, in seconds or with a unit"},
			{Long: "set", Short: 's', Arg: cli.NeedArg, Meta: "ID", Do: cli.Text(&u.set), Help: "The set of attributes that a new one is put into"},
			{Long: "node", Short: 'N', Arg: cli.NeedArg, Meta: "NODE", Do: cli.Text(&u.node), Help: "The attribute of this node instead of the local one"},
			{Long: "all", Short: 'A', Do: func(string) error { u.node, u.all = "", true; return nil }, Help: "Show the value on all nodes"},
			{Long: "lifetime", Short: 'l', Arg: cli.NeedArg, Meta: "LIFETIME", Do: func(string) error { return nil }, Help: "Ignored: these attributes last until the node restarts"},
			waiting,
			{Long: "private", Short: 'p', Do: cli.Flag(&u.private), Help: "Never write a new attribute to the CIB"},
			{Long: "utilization", Short: 'z', Do: cli.Flag(&u.utilization), Help: "Only for attributes that exist; crm_attribute --utilization sets a node's capacities"},
		}},
	}
}

func (u *updater) run(ctx context.Context, env *cli.Env, out *output.Out) error {
	u.command = cmp.Or(u.command, "query")
	if err := u.check(); err != nil {
		return err
	}
	crm := crmclient.New(env)
	defer crm.Close()
	if !u.all || u.command != "query" || u.node != "" {
		u.node = nodeMeant(env, u.node)
	}
	if u.command == "query" {
		return u.query(ctx, env, crm, out)
	}
	if err := u.checkCapacity(ctx, crm); err != nil {
		return err
	}
	if u.delay == "" && (u.command == "update-both" || u.command == "update-delay") {
		out.Errorf("Warning: '%s' command given without required --delay", map[string]string{"update-both": "B", "update-delay": "Y"}[u.command])
	}
	req := api.AttrUpdate{Op: u.command, Name: u.name, Pattern: u.pattern, Node: u.node, Value: u.value, Set: u.set, Dampen: -1, Private: u.private}
	if u.delay != "" {
		req.Dampen, _ = isotime.ParseInterval(u.delay) // as in Pacemaker what is no time is none
	}
	err := crm.SetAttr(ctx, req)
	switch {
	case err == nil, u.command == "update-delay" && !crmclient.Refused(err):
		return nil
	case crmclient.Refused(err) && u.command == "refresh":
		return program.Faultf(api.CodeNotConnected, "Could not refresh attributes: Connection refused (111)")
	case crmclient.Refused(err):
		return program.Faultf(api.CodeNotConnected, "Could not update %s=%s: Connection refused (111)", u.name, u.value)
	case crmclient.Closed(err):
		return program.Faultf(api.CodePermission, "Could not update %s=%s: Permission denied (13)", u.name, u.value)
	case crmclient.Denied(err):
		return program.Faultf(api.CodePermission, "Could not update %s=%s: %v", u.name, u.value, err)
	}
	return program.Faultf(api.CodeError, "Could not update %s=%s: %v", u.name, u.value, err)
}

// check finds what is missing, and what does not go together.
func (u *updater) check() error {
	switch {
	case u.pattern == "" && u.name == "" && u.command != "refresh":
		return program.Faultf(api.CodeUsage, "Command requires --name argument")
	case u.pattern != "" && u.name != "":
		return program.Faultf(api.CodeUsage, "--name and --pattern cannot be used together")
	case u.pattern != "" && (u.command == "query" || u.command == "update-both"):
		return program.Faultf(api.CodeUsage, "--pattern can only be used with --update, --update-delay and --delete")
	}
	return nil
}

// codeUnimplemented is the exit status for what the cluster cannot do.
const codeUnimplemented = 3

// checkCapacity refuses to make a capacity that lasts until the node restarts: there are only lasting ones. What exists stays of
// its kind, whatever --utilization says.
func (u *updater) checkCapacity(ctx context.Context, crm *crmclient.Client) error {
	if !u.utilization || u.name == "" {
		return nil
	}
	if _, err := crm.Attrs(ctx, u.name, ""); !crmclient.Missing(err) {
		return nil // an error of another kind comes again with the update
	}
	return program.Faultf(codeUnimplemented, "Could not update %s=%s: no capacity can end with the node's restart; "+
		"crm_attribute --utilization --node NODE --name %s --update VALUE sets a lasting one", u.name, u.value, u.name)
}

// waiting says what a command waits for. It always ends when this node has the change; the others have been told by then.
var waiting = cli.Option{Long: "wait", Short: 'W', Arg: cli.NeedArg, Meta: "UNTIL", Do: func(until string) error {
	if until != "no" && until != "local" && until != "cluster" {
		return program.Faultf(api.CodeUsage, "--wait= must be one of 'no', 'local', 'cluster'")
	}
	return nil
}, Help: "no, local or cluster: the command always returns once this node has the change and has sent it to the others"}

// query prints the value on every node that has one; inside an agent and without --all, that on its own node, as if it
// had been asked for by name. Such a node is listed in any case when the attribute exists somewhere.
func (u *updater) query(ctx context.Context, env *cli.Env, crm *crmclient.Client, out *output.Out) error {
	values, err := crm.Attrs(ctx, u.name, u.node)
	switch {
	case crmclient.Missing(err):
		return program.Faultf(api.CodeConfig, "Could not query value of %s: attribute does not exist", u.name)
	case crmclient.Refused(err):
		return program.Faultf(api.CodeNotConnected, "Could not connect to attrd: Connection refused")
	case crmclient.Closed(err):
		return program.Faultf(api.CodePermission, "Could not connect to attrd: Permission denied")
	case err != nil:
		return program.Faultf(api.CodeError, "Could not query value of %s: %v", u.name, err)
	}
	if len(values) == 0 {
		node := u.node
		if node == "" {
			s, err := crm.Status(ctx, "")
			if err != nil {
				return program.Faultf(api.CodeError, "Could not query value of %s: %v", u.name, err)
			}
			node = s.Node
		}
		values = []api.AttrValue{{Name: u.name, Node: node}}
	}
	for _, v := range values {
		if out.IsXML() {
			out.Add(cibxml.New("attribute", "name", v.Name, "value", v.Value, "host", v.Node))
			continue
		}
		out.Printf("name=\"%s\" host=\"%s\" value=\"%s\"\n", v.Name, v.Node, v.Value)
	}
	return nil
}
