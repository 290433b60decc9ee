// Package report is crm_report. It collects what somebody needs who looks into a problem and cannot see the cluster.
package report

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/version"
	"github.com/holdfast-ha/holdfast/tools/cli"
)

// Command is crm_report.
var Command = cli.Command{Name: "crm_report", Help: "collect what is needed to look into a problem", Run: run}

// call is a crm_report call.
type call struct {
	env            *cli.Env
	from, to       string
	since, until   time.Time
	nodes, logs    []string
	single, noLogs bool
	user, rsh      string
	hide           *hidden
	errors         []string // patterns of lines for analysis.txt
	directory      bool
	dest           string
}

const (
	summary = "Collect the state, the configuration and the logs of all nodes"
	usage   = "--from TIME [OPTION...] [DEST]"
	notes   = `
Times are "YYYY-M-D H:M:S", "YYYY-M-D" or "H:M:S" of today. The other nodes are reached by ssh, as root; each needs Holdfast's programs.
What is masked: passwords, secrets and communities, wherever they appear.

  crm_report -f "2026-01-14 13:05:00" unexplained-failover
  crm_report -f 13:05 -t 13:12 -S this-node-only
`
)

func (c *call) options() []cli.Option {
	ignored := func(string) error { return nil }
	return []cli.Option{
		{Heading: "Required", Long: "from", Short: 'f', Arg: cli.NeedArg, Meta: "TIME", Do: cli.Text(&c.from), Help: "When the problem had not begun yet"},
		{Heading: "Options", Long: "to", Short: 't', Arg: cli.NeedArg, Meta: "TIME", Do: cli.Text(&c.to), Help: "When it was over; now if it is not given"},
		{Long: "nodes", Short: 'n', Arg: cli.NeedArg, Meta: "NODES", Help: "Names of the nodes, if the cluster does not run here",
			Do: func(v string) error { c.nodes = append(c.nodes, strings.Fields(v)...); return nil }},
		{Long: "single-node", Short: 'S', Do: cli.Flag(&c.single), Help: "Only this node"},
		{Long: "logfile", Short: 'l', Arg: cli.NeedArg, Meta: "FILE", Do: cli.List(&c.logs), Help: "A log file to take too"},
		{Short: 'M', Do: cli.Flag(&c.noLogs), Help: "No journal, only the files of --logfile"},
		{Short: 'p', Arg: cli.NeedArg, Meta: "REGEX", Do: func(v string) error { return c.hide.also(v) }, Help: "Mask settings with such names too"},
		{Short: 'L', Arg: cli.NeedArg, Meta: "REGEX", Do: cli.List(&c.errors), Help: "Lines for analysis.txt, beside those of errors"},
		{Long: "user", Short: 'u', Arg: cli.NeedArg, Meta: "USER", Do: cli.Text(&c.user), Help: "Who reaches the other nodes; root if it is not given"},
		{Long: "rsh", Short: 'e', Arg: cli.NeedArg, Meta: "COMMAND", Do: cli.Text(&c.rsh), Help: "What runs a command on another node; ssh -T if it is not given"},
		{Long: "as-directory", Short: 'd', Do: cli.Flag(&c.directory), Help: "Leave a directory instead of an archive"},
		{Long: "sos-mode", Do: cli.Flag(&c.single), Help: "For sos report: only this node"},
		{Long: "dest", Arg: cli.NeedArg, Meta: "DEST", Do: cli.Text(&c.dest), Help: "Directory or archive to make; - writes an archive to standard output"},
		{Short: 'V', Do: ignored}, {Short: 'x', Do: ignored}, {Short: 's', Do: ignored}, {Long: "corosync", Short: 'C', Do: ignored}, {Long: "cluster", Short: 'c', Arg: cli.NeedArg, Do: ignored},
		{Long: "max-depth", Short: 'D', Arg: cli.NeedArg, Do: ignored},
	}
}

func run(ctx context.Context, env *cli.Env) int {
	err := collected(ctx, env)
	if err != nil {
		fmt.Fprintf(env.Stderr, "%s: %v\n", env.Name, err)
	}
	return cli.ExitCode(err)
}

// collected makes a report as the arguments say.
func collected(ctx context.Context, env *cli.Env) error {
	c := &call{env: env, user: "root", rsh: "ssh -T", hide: newHidden()}
	help, told := false, false
	options := append([]cli.Option{{Long: "help", Short: 'h', Do: cli.Flag(&help), Help: "This text"}, {Long: "version", Short: 'v', Do: cli.Flag(&told), Help: "The version"},
		{Long: "features", Do: cli.Flag(&told)}}, c.options()...)
	operands, err := cli.Parse(options, env.Args)
	switch {
	case err != nil:
	case help || len(env.Args) == 0:
		_, err := io.WriteString(env.Stdout, cli.Help(env.Name, summary, usage, options)+notes)
		return err
	case told:
		_, err := fmt.Fprintf(env.Stdout, "crm_report %s (holdfast %s)\n", cli.PacemakerVersion, version.Source())
		return err
	default:
		err = c.prepare(operands)
	}
	if err != nil {
		return ipc.Errorf(api.CodeUsage, "%v", err)
	}
	return c.collect(ctx)
}

// prepare checks what the options say.
func (c *call) prepare(operands []string) (err error) {
	switch {
	case len(operands) > 1 || len(operands) == 1 && c.dest != "":
		return fmt.Errorf("only one destination is allowed; unexpected %q", operands[len(operands)-1])
	case len(operands) == 1:
		c.dest = operands[0]
	}
	if c.from == "" {
		return errors.New("--from is missing: since when is the problem? For example --from 13:05")
	}
	now := time.Now()
	if c.since, err = parseTime(c.from, now); err != nil {
		return fmt.Errorf("--from: %w", err)
	}
	if c.until = now; c.to != "" {
		if c.until, err = parseTime(c.to, now); err != nil {
			return fmt.Errorf("--to: %w", err)
		}
	}
	if !c.until.After(c.since) {
		return fmt.Errorf("--from %q is not before --to %q", c.from, c.until.Format(time.DateTime))
	}
	for _, p := range c.errors {
		if _, err := regexp.Compile(p); err != nil {
			return fmt.Errorf("-L: %w", err)
		}
	}
	if c.dest == "" {
		c.dest = "pcmk-" + now.Format("Mon-02-Jan-2006")
	}
	return nil
}

var layouts = []string{"2006-1-2 15:4:5", "2006-1-2 15:4", "2006-1-2", "15:4:5", "15:4"}

// parseTime reads a time of this machine's zone, one without a date being of today, or @SECONDS since 1970.
func parseTime(text string, now time.Time) (time.Time, error) {
	if seconds, err := strconv.ParseInt(strings.TrimPrefix(text, "@"), 10, 64); err == nil && strings.HasPrefix(text, "@") {
		return time.Unix(seconds, 0), nil
	}
	for _, layout := range layouts {
		t, err := time.ParseInLocation(layout, strings.Join(strings.Fields(text), " "), now.Location())
		if err != nil {
			continue
		}
		if !strings.Contains(layout, "2006") {
			t = time.Date(now.Year(), now.Month(), now.Day(), t.Hour(), t.Minute(), t.Second(), 0, now.Location())
		}
		return t, nil
	}
	return time.Time{}, fmt.Errorf(`invalid time %q: use a form such as "2026-01-14 13:05:00" or 13:05`, text)
}

// collect makes the report of this node, and gets those of the others.
func (c *call) collect(ctx context.Context) error {
	host, err := os.Hostname()
	if err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "crm_report.")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	name := strings.TrimSuffix(filepath.Base(c.dest), ".tar.bz2")
	if c.dest == "-" {
		name = "report"
	}
	top := filepath.Join(work, name)
	if err := os.MkdirAll(filepath.Join(top, host), 0o700); err != nil {
		return err
	}
	if err := c.here(ctx, filepath.Join(top, host)); err != nil {
		return err
	}
	if !c.single {
		c.elsewhere(ctx, top, host)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return c.deliver(work, name)
}

// elsewhere gets the reports of the other nodes. One that cannot be reached is missing, and that is said.
func (c *call) elsewhere(ctx context.Context, top, host string) {
	nodes := c.nodes
	if len(nodes) == 0 {
		out, err := c.output(ctx, "crm_node", "-p")
		if nodes = strings.Fields(out); err != nil {
			fmt.Fprintf(c.env.Stderr, "%s: the other nodes are not known, because the cluster does not run here: name them with --nodes\n", c.env.Name)
			return
		}
	}
	words := strings.Fields(c.rsh)
	for _, node := range slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return n == host }) {
		args := append(slices.Clone(words[1:]), "-l", c.user, node, "holdfast-tools", "crm_report", "--single-node", "--dest=-",
			fmt.Sprintf("--from=@%d", c.since.Unix()), fmt.Sprintf("--to=@%d", c.until.Unix())) // its zone may be another
		for _, l := range c.logs {
			args = append(args, quote("--logfile="+l))
		}
		for _, p := range c.hide.patterns {
			args = append(args, quote("-p"+p))
		}
		cmd := exec.CommandContext(ctx, words[0], args...)
		cmd.Stderr = c.env.Stderr
		pipe, err := cmd.StdoutPipe()
		if err == nil {
			err = cmd.Start()
		}
		if err == nil {
			unpackErr := unpack(pipe, top)
			err = errors.Join(unpackErr, cmd.Wait())
		}
		if err != nil {
			fmt.Fprintf(c.env.Stderr, "%s: the data of %s is missing or incomplete: %v\n", c.env.Name, node, err)
		}
	}
}

// quote protects a word from the shell of the other node.
func quote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }
