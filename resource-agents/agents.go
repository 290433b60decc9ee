// Package agents lists Holdfast's resource agents. All of them are one program that is installed under several names.
package agents

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-ha/holdfast/resource-agents/internal/connection"
	"github.com/holdfast-ha/holdfast/resource-agents/internal/dlm"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
	"github.com/holdfast-ha/holdfast/resource-agents/postgres"
	"github.com/holdfast-ha/holdfast/resource-agents/script"
	"github.com/holdfast-ha/holdfast/resource-agents/vg"
	"github.com/holdfast-ha/holdfast/resource-agents/vip"
)

// program is the program's own name. Under this name, the first argument says which agent to run.
const program = "holdfast-agents"

// agents has a function for each name under which the program is linked. It returns the description of that agent.
var agents = []struct {
	name string
	make func() *ocf.Agent
}{
	{"controld", dlm.Agent},
	{"postgres", postgres.Agent},
	{connection.Name, connection.Agent},
	{"script", script.Agent},
	{"vg", vg.Agent},
	{"vip", vip.Agent},
}

// Names are the agents of the provider holdfast, under which the program is to be linked. They lack remote, which
// connects a node only as ocf:pacemaker:remote.
func Names() []string {
	var names []string
	for _, a := range agents {
		if a.name != connection.Name {
			names = append(names, a.name)
		}
	}
	return names
}

// Run runs the agent for the name under which the program was started, and returns the exit code. Under the program's own
// name, it lists the agents or runs the one that the first argument names.
func Run(ctx context.Context, name string, p ocf.Process) int {
	name = filepath.Base(name)
	if name == program {
		if len(p.Args) == 0 || p.Args[0] == "--list" {
			fmt.Fprintln(p.Stdout, strings.Join(Names(), "\n"))
			return 0
		}
		if p.Args[0] == vip.AnnounceFlag {
			if err := vip.Announce(p.Args[1:]); err != nil {
				fmt.Fprintln(p.Stderr, err)
				return 1
			}
			return 0
		}
		if p.Args[0] == postgres.MendFlag {
			p.Args = p.Args[1:]
			return postgres.Mend(ctx, p)
		}
		if p.Args[0] == postgres.WorkerFlag {
			p.Args = p.Args[1:]
			return postgres.RunWorker(ctx, p)
		}
		if p.Args[0] == postgres.CheckPrimaryFlag {
			p.Args = p.Args[1:]
			return postgres.CheckPrimary(ctx, p)
		}
		name, p.Args = p.Args[0], p.Args[1:]
	}
	if name == dlm.StonithName {
		return dlm.Stonith(ctx, p.Args, os.Stdin, p.Stderr)
	}
	if name == "postgres" && len(p.Args) > 0 && p.Args[0] == postgres.ProbeAction {
		return postgres.Probe(ctx, p)
	}
	if name == "postgres" {
		return postgres.Main(ctx, p)
	}
	if name == "vip" && len(p.Args) > 0 && p.Args[0] == vip.PrecheckAction {
		return vip.Precheck(ctx, p)
	}
	for _, a := range agents {
		if a.name == name {
			return ocf.Main(ctx, a.make(), p)
		}
	}
	fmt.Fprintf(p.Stderr, "%s: there is no agent %q; there are %s\n", program, name, strings.Join(Names(), ", "))
	return int(ocf.ErrArgs)
}
