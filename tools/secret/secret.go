// Package secret is cibsecret: parameters whose values are in a protected file of each node instead of the CIB.
package secret

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/cibsecret"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/version"
	"github.com/holdfast-ha/holdfast/tools/cli"
)

// Command is cibsecret. It reads and changes the CIB with crm_resource.
func Command(crmResource func(context.Context, *cli.Env) int) cli.Command {
	return cli.Command{Name: "cibsecret", Help: "keep passwords out of the CIB", Run: func(ctx context.Context, env *cli.Env) int {
		c := &call{env: env, crmResource: crmResource, dir: cibsecret.Dir}
		err := c.run(ctx)
		if err != nil {
			fmt.Fprintf(env.Stderr, "ERROR: %v\n", err)
		}
		return cli.ExitCode(err)
	}}
}

const (
	summary = "Keep passwords and other secrets out of the CIB"
	usage   = "[OPTION...] COMMAND [RESOURCE PARAMETER [VALUE]]"
	notes   = `
Commands:
  set RESOURCE PARAMETER [VALUE]
                                Give a parameter a secret value, by default a line of standard input
  get RESOURCE PARAMETER        Show the value
  check RESOURCE PARAMETER      Compare the value with its checksum
  stash RESOURCE PARAMETER      Take a value out of the CIB
  unstash RESOURCE PARAMETER    Put it back into the CIB
  delete RESOURCE PARAMETER     Remove the parameter and its value
  sync                          Give all values of this node to the others

The CIB has lrm:// in place of the value. Each node has the value in ` + cibsecret.Dir + `,
which only root can read. The nodes send it to each other encrypted. A node that is down during a
change needs "cibsecret sync" when it is back.
`
)

// call is a cibsecret call.
type call struct {
	env         *cli.Env
	crmResource func(context.Context, *cli.Env) int
	dir         string
	noCIB       bool
	rsc, name   string
}

func (c *call) run(ctx context.Context) error {
	help, told := false, false
	ignored := func(string) error { return nil }
	options := []cli.Option{{Heading: "Options", Long: "help", Do: cli.Flag(&help), Help: "This text"}, {Long: "version", Do: cli.Flag(&told), Help: "The version"},
		{Long: "no-cib", Short: 'C', Do: cli.Flag(&c.noCIB), Help: "Neither read nor write the CIB"},
		{Short: 'h', Do: cli.Flag(&help)}, {Short: '?', Do: cli.Flag(&help)}, {Short: '$', Do: cli.Flag(&told)},
		{Long: "verbose", Short: 'V', Do: ignored}, {Long: "quiet", Short: 'Q', Do: ignored}}
	words, err := cli.Parse(options, c.env.Args)
	switch {
	case err != nil:
		return ipc.Errorf(api.CodeUsage, "%v", err)
	case help:
		_, err := io.WriteString(c.env.Stdout, cli.Help(c.env.Name, summary, usage, options)+notes)
		return err
	case told:
		_, err := fmt.Fprintf(c.env.Stdout, "Pacemaker %s (holdfast %s)\n", cli.PacemakerVersion, version.Source())
		return err
	case len(words) == 0:
		return ipc.Errorf(api.CodeUsage, "a command is missing; see cibsecret --help")
	}
	commands := map[string]struct {
		least, most int // operands
		do          func(context.Context, []string) error
	}{
		"set": {2, 3, c.set}, "get": {2, 2, c.get}, "check": {2, 2, c.check}, "stash": {2, 2, c.stash}, "unstash": {2, 2, c.unstash},
		"delete": {2, 2, c.remove}, "sync": {0, 0, c.sync},
	}
	command, known := commands[words[0]]
	operands := words[1:]
	switch {
	case !known:
		return ipc.Errorf(api.CodeUsage, "there is no command %q; see cibsecret --help", words[0])
	case len(operands) < command.least || len(operands) > command.most:
		return ipc.Errorf(api.CodeError, "%s takes %d operands, not %d; see cibsecret --help", words[0], command.most, len(operands))
	}
	if len(operands) > 0 {
		c.rsc, c.name = operands[0], operands[1]
	}
	return command.do(ctx, operands)
}

// value is what this node has in its file.
func (c *call) value() (string, error) {
	v, err := cibsecret.Read(c.dir, c.rsc, c.name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", ipc.Errorf(api.CodeNoSuchObject, "this node has no value for %s of %s; run cibsecret sync on a node that has it", c.name, c.rsc)
	case errors.Is(err, fs.ErrPermission):
		return "", ipc.Errorf(api.CodePermission, "only root can read secrets")
	case errors.Is(err, cibsecret.ErrChanged):
		return "", ipc.Errorf(api.CodeError, "%v", err)
	}
	return v, err
}

// isSecret refuses a parameter whose value is in the CIB.
func (c *call) isSecret(ctx context.Context) error {
	if c.noCIB {
		return nil
	}
	if v, err := c.configured(ctx); err != nil || v == cibsecret.Mark {
		return err
	}
	return ipc.Errorf(api.CodeConfig, "%s of %s is not a secret", c.name, c.rsc)
}

func (c *call) get(ctx context.Context, _ []string) error {
	if err := c.isSecret(ctx); err != nil {
		return err
	}
	v, err := c.value()
	if err == nil {
		_, err = fmt.Fprintln(c.env.Stdout, v)
	}
	return err
}

func (c *call) check(ctx context.Context, _ []string) error {
	if err := c.isSecret(ctx); err != nil {
		return err
	}
	_, err := c.value()
	return err
}

func (c *call) set(ctx context.Context, operands []string) error {
	if !c.noCIB {
		if _, err := c.configured(ctx); err != nil {
			return err
		}
	}
	if len(operands) == 3 {
		return c.keep(ctx, operands[2])
	}
	value, err := bufio.NewReader(c.env.Stdin).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	return c.keep(ctx, strings.TrimRight(value, "\r\n"))
}

// keep gives every node the value, and then the CIB its mark.
func (c *call) keep(ctx context.Context, value string) error {
	if err := c.everywhere(ctx, api.Secret{Resource: c.rsc, Name: c.name, Value: value}); err != nil || c.noCIB {
		return err
	}
	return c.configure(ctx, "--set-parameter", c.name, "--parameter-value", cibsecret.Mark)
}

func (c *call) stash(ctx context.Context, _ []string) error {
	if c.noCIB {
		return ipc.Errorf(api.CodeUsage, "stash moves a value out of the CIB, so it cannot be used with -C")
	}
	switch v, err := c.configured(ctx); {
	case err != nil:
		return err
	case v == "":
		return ipc.Errorf(api.CodeNoSuchObject, "%s has no parameter %s", c.rsc, c.name)
	case v == cibsecret.Mark:
		return ipc.Errorf(api.CodeExists, "%s of %s is already a secret", c.name, c.rsc)
	default:
		return c.keep(ctx, v)
	}
}

func (c *call) unstash(ctx context.Context, _ []string) error {
	if c.noCIB {
		return ipc.Errorf(api.CodeUsage, "unstash moves a value into the CIB, so it cannot be used with -C")
	}
	if _, err := c.configured(ctx); err != nil {
		return err
	}
	v, err := c.value()
	if err != nil {
		return err
	}
	// The nodes read their files until the CIB has the value.
	if err := c.configure(ctx, "--set-parameter", c.name, "--parameter-value", v); err != nil {
		return err
	}
	return c.everywhere(ctx, api.Secret{Resource: c.rsc, Name: c.name, Forget: true})
}

func (c *call) remove(ctx context.Context, _ []string) error {
	if !c.noCIB {
		switch v, err := c.configured(ctx); {
		case err != nil:
			return err
		case v == cibsecret.Mark:
			if err := c.configure(ctx, "--delete-parameter", c.name); err != nil {
				return err
			}
		}
	}
	return c.everywhere(ctx, api.Secret{Resource: c.rsc, Name: c.name, Forget: true})
}

func (c *call) sync(ctx context.Context, _ []string) error {
	all, err := cibsecret.List(c.dir)
	switch {
	case errors.Is(err, fs.ErrPermission):
		return ipc.Errorf(api.CodePermission, "only root can read secrets")
	case err != nil:
		return ipc.Errorf(api.CodeError, "nothing was copied: %v", err)
	case len(all) == 0:
		return ipc.Errorf(api.CodeNoSuchObject, "this node has no secrets")
	}
	secrets := make([]api.Secret, len(all))
	for i, s := range all {
		secrets[i] = api.Secret{Resource: s.Resource, Name: s.Name, Value: s.Value}
	}
	return c.everywhere(ctx, secrets...)
}

// everywhere changes secrets on all nodes that are there.
func (c *call) everywhere(ctx context.Context, secrets ...api.Secret) error {
	var list []api.SecretsReply
	if err := ipc.NewCRMClient(c.env.Dirs, ipc.AgentWaits).Call(ctx, http.MethodPost, api.PathSecrets, api.SecretsRequest{All: true, Secrets: secrets}, &list); err != nil {
		return err
	}
	var failed []string
	for _, r := range list {
		switch {
		case r.Error != "":
			failed = append(failed, r.Node+": "+r.Error)
		case r.Away:
			fmt.Fprintf(c.env.Stderr, "WARNING: %s is down; run cibsecret sync when it is back\n", r.Node)
		}
	}
	if len(failed) > 0 {
		return ipc.Errorf(api.CodeError, "not every node has the change: %s", strings.Join(failed, "; "))
	}
	return nil
}

// configured is the parameter's value in the CIB, "" if it has none. A resource that does not exist is an error.
func (c *call) configured(ctx context.Context) (string, error) {
	var out, said bytes.Buffer
	if err := c.resource(ctx, &out, &said, "--get-parameter", c.name); err != nil {
		return "", err
	}
	return strings.TrimSuffix(out.String(), "\n"), nil
}

func (c *call) configure(ctx context.Context, args ...string) error {
	var said bytes.Buffer
	return c.resource(ctx, c.env.Stdout, &said, args...)
}

// resource runs crm_resource. Its error is what it said.
func (c *call) resource(ctx context.Context, out io.Writer, said *bytes.Buffer, args ...string) error {
	env := *c.env
	env.Name, env.Called, env.Args = "crm_resource", "", append([]string{"--resource", c.rsc}, args...)
	env.Stdout, env.Stderr = out, said
	if code := c.crmResource(ctx, &env); code != 0 {
		return ipc.Errorf(code, "%s", strings.TrimSpace(said.String()))
	}
	return nil
}
