package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
)

// desk carries out the commands that a person types.
type desk struct {
	c   *lab.Cluster
	out io.Writer
}

// order describes one command.
type order struct {
	name, usage, help string
	min, max          int // number of operands; a max of 0 means any number
	do                func(d desk, ctx context.Context, args []string) error
}

var orders []order

func init() {
	// This is not in the table itself, because help refers to the table.
	orders = []order{
		{"status", "", "what runs on the nodes", 0, none, desk.status},
		{"NODE#", "COMMAND...", "the same, through a shell", 0, none, nil},
		{"exec", "NODE COMMAND...", "run a command on a node, such as bash", 2, 0, desk.exec},
		{"on", "NODE...", "switch nodes on", 1, 0, desk.powerOn},
		{"off", "NODE...", "cut nodes' power", 1, 0, each(func(_ context.Context, n *lab.Node) error { return n.PowerOff() })},
		{"freeze", "NODE...", "stop all processes of nodes (SIGSTOP)", 1, 0, each(func(_ context.Context, n *lab.Node) error { return n.Freeze() })},
		{"thaw", "NODE...", "let them go on", 1, 0, each(func(_ context.Context, n *lab.Node) error { return n.Thaw() })},
		{"kill", "NODE PROCESS", "kill a process of a node by its name, such as crmd", 2, 2, desk.kill},
		{"pull", "NODE [LINK]", "pull a node's cable", 1, 2, cable(true)},
		{"plug", "NODE [LINK]", "put it back", 1, 2, cable(false)},
		{"deafen", "NODE FROM", "make a node not hear another", 2, 2, desk.deafen},
		{"partition", "NODE,NODE... NODE,NODE...", "let only nodes of one group hear each other", 1, 0, desk.partition},
		{"heal", "", "end all that was done to the network", 0, none, func(d desk, _ context.Context, _ []string) error { return d.c.Net.Heal() }},
		{"console", "NODE", "what a node's daemons have written", 1, 1, desk.console},
		{"overlaps", "", "what ran in two places at once, as ocf:lab:journal saw it", 0, none, desk.overlaps},
		{"down", "", "end the cluster", 0, none, nil},
		{"help", "", "this list", 0, none, desk.help},
	}
}

// none is the max of a command without operands.
const none = -1

func (d desk) do(ctx context.Context, words []string) error {
	if len(words) > 1 && words[0] == "lab>" { // pasted from the manual
		words = words[1:]
	}
	at := slices.IndexFunc(orders, func(o order) bool { return o.name == words[0] && o.do != nil })
	if name, ok := strings.CutSuffix(words[0], "#"); ok && len(words) > 1 {
		return d.exec(ctx, []string{name, "sh", "-c", strings.Join(words[1:], " ")})
	}
	if at < 0 {
		return fmt.Errorf("there is no command %q; help lists them", words[0])
	}
	o, count := orders[at], len(words)-1
	if count < o.min || o.max > 0 && count > o.max || o.max == none && count > 0 {
		return fmt.Errorf("usage: %s", strings.TrimSpace(o.name+" "+o.usage))
	}
	return o.do(d, ctx, words[1:])
}

func (d desk) help(context.Context, []string) error {
	for _, o := range orders {
		fmt.Fprintf(d.out, "  %-40s %s\n", o.name+" "+o.usage, o.help)
	}
	return nil
}

// node calls a function for a node that was named by the user.
func (d desk) node(name string, do func(*lab.Node) error) error {
	if !slices.Contains(d.c.Names(), name) {
		return fmt.Errorf("there is no node %s; there are %s", name, strings.Join(d.c.Names(), ", "))
	}
	return do(d.c.Node(name))
}

// powerOn accepts a node that is on, because its fence may have rebooted it.
func (d desk) powerOn(ctx context.Context, args []string) error {
	for _, name := range args {
		if err := d.node(name, func(n *lab.Node) error { return n.PowerOn(ctx) }); err != nil {
			return err
		}
	}
	return nil
}

// each calls a function for all nodes that were named. They have to be on.
func each(do func(context.Context, *lab.Node) error) func(desk, context.Context, []string) error {
	return func(d desk, ctx context.Context, args []string) error {
		for _, name := range args {
			if err := d.node(name, func(n *lab.Node) error {
				if !n.Powered() {
					return fmt.Errorf("%s is off already", n.Name)
				}
				return do(ctx, n)
			}); err != nil {
				return err
			}
		}
		return nil
	}
}

func cable(out bool) func(desk, context.Context, []string) error {
	return func(d desk, _ context.Context, args []string) error {
		link := 0
		if len(args) > 1 {
			var err error
			if link, err = strconv.Atoi(args[1]); err != nil || link < 0 || link >= d.c.Net.Links() {
				return fmt.Errorf("there is no link %s; they go from 0 to %d", args[1], d.c.Net.Links()-1)
			}
		}
		return d.node(args[0], func(n *lab.Node) error { return d.c.Net.Pull(n.ID, link, out) })
	}
}

func (d desk) status(context.Context, []string) error {
	for _, n := range d.c.Nodes() {
		procs, err := n.Processes()
		if err != nil {
			return err
		}
		var names []string
		for _, p := range procs {
			names = append(names, p.Name)
		}
		state := "off"
		if n.Powered() {
			state = strings.Join(names, " ")
		}
		fmt.Fprintf(d.out, "%s %s: %s\n", n.Name, n.Addr(0), state)
	}
	return nil
}

func (d desk) exec(_ context.Context, args []string) error {
	return d.node(args[0], func(n *lab.Node) error {
		cmd := exec.Command(args[1], args[2:]...)
		cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, d.out, os.Stderr
		job, err := n.Start(cmd)
		if err != nil {
			return err
		}
		return job.Wait()
	})
}

func (d desk) kill(_ context.Context, args []string) error {
	return d.node(args[0], func(n *lab.Node) error {
		if !n.Powered() {
			return fmt.Errorf("%s is off", n.Name)
		}
		// The kernel keeps no more of a name than that.
		count, err := n.Signal(args[1][:min(15, len(args[1]))], syscall.SIGKILL)
		if err == nil && count == 0 {
			err = fmt.Errorf("there is no process %s on %s", args[1], n.Name)
		}
		return err
	})
}

func (d desk) deafen(_ context.Context, args []string) error {
	return d.node(args[0], func(to *lab.Node) error {
		return d.node(args[1], func(from *lab.Node) error {
			for link := range d.c.Net.Links() {
				if err := d.c.Net.Impair(from.ID, to.ID, link, fabric.Impairment{Loss: 1}); err != nil {
					return err
				}
			}
			return nil
		})
	})
}

func (d desk) partition(_ context.Context, args []string) error {
	var groups [][]int
	for _, arg := range args {
		var group []int
		for _, name := range strings.Split(arg, ",") {
			if err := d.node(name, func(n *lab.Node) error { group = append(group, n.ID); return nil }); err != nil {
				return err
			}
		}
		groups = append(groups, group)
	}
	return d.c.Net.Partition(len(d.c.Nodes()), groups...)
}

// nodeLog is the log of daemons that were started by an administrator and not by the lab.
const nodeLog = "/var/lib/holdfast/node.log"

func (d desk) console(_ context.Context, args []string) error {
	return d.node(args[0], func(n *lab.Node) error {
		text := n.Console()
		if log, err := n.ReadFile(nodeLog); err == nil {
			text += string(log)
		}
		if text == "" {
			return fmt.Errorf("no daemon of %s has written anything yet", n.Name)
		}
		_, err := io.WriteString(d.out, text)
		return err
	})
}

func (d desk) overlaps(context.Context, []string) error {
	found := d.c.Overlaps()
	for _, o := range found {
		fmt.Fprintln(d.out, o)
	}
	if len(found) == 0 {
		fmt.Fprintln(d.out, "nothing ran in more places than it may")
	}
	return nil
}
