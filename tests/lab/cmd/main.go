// Command lab is the lab for people: it runs a Holdfast cluster in namespaces of this machine and does to it
// what it is told, a command a line.
//
//	go run ./tests/lab/cmd [-bare | -systemd | -pacemaker] [-links N] NODES
//
// With -bare there are only machines with Holdfast installed, on which a person makes the cluster; with -systemd
// they run the real systemd and have the deb; with -pacemaker it is a cluster of real Corosync and Pacemaker.
// A line such as `n1# hcs status` runs a command on a node. Everything ends with the program. `help` lists the commands.
package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/tests/internal/hostlink"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/pacemaker"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

func main() {
	links := flag.Int("links", 1, "networks between the nodes")
	bare := flag.Bool("bare", false, "machines without a cluster")
	peer := flag.Bool("pacemaker", false, "a cluster of Corosync and Pacemaker, to compare with")
	systemd := flag.Bool("systemd", false, "machines with systemd and the deb, without a cluster")
	nodes := 3
	flag.Parse()
	if flag.NArg() > 0 {
		if _, err := fmt.Sscan(flag.Arg(0), &nodes); err != nil {
			fmt.Fprintln(os.Stderr, "lab: NODES has to be a number")
			os.Exit(64)
		}
	}
	work := func() int {
		k := kind{formed, "are members of one cluster"}
		switch {
		case *bare:
			k = kind{machines, "are machines with Holdfast installed, and no cluster yet"}
		case *systemd:
			k = kind{bootHosts, "are machines with systemd and the package holdfast, and no cluster yet"}
		case *peer:
			k = kind{peers, "are members of one Pacemaker cluster"}
		}
		if err := run(nodes, *links, k); err != nil {
			fmt.Fprintln(os.Stderr, "lab:", err)
			return 1
		}
		return 0
	}
	if *bare || *systemd {
		hostlink.Open()
	}
	if *systemd {
		holdfast.MainWithPackages(work)
	}
	holdfast.Main(work)
}

// kind is what the machines are made into, and how that is described.
type kind struct {
	make func(context.Context, lab.Options) (*lab.Cluster, error)
	what string
}

func run(nodes, links int, k kind) error {
	if why := room.Missing(); why != "" {
		return fmt.Errorf("%s", why)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	options := lab.Options{Nodes: nodes, Links: links, Log: slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))}
	c, err := k.make(ctx, options)
	if c != nil {
		defer c.Close()
	}
	if err != nil {
		return err
	}
	var names []string
	for _, n := range c.Nodes() {
		names = append(names, fmt.Sprintf("%s (%s)", n.Name, n.Addr(0)))
	}
	fmt.Printf("%s %s.\n`n1# COMMAND` runs a command on n1. Their power hangs on the fence agent fence_lab; %s is a free address. `help` lists what else can be done.\n",
		strings.Join(names, ", "), k.what, c.Net.Float(0))
	if link := hostlink.Serve(c); link != "" {
		fmt.Println("Once there is a cluster, this link shows it in your browser:", link)
	}
	d := desk{c: c, out: os.Stdout}
	var interrupts interruptGuard
	if isTerminal(os.Stdin) {
		defer interrupts.install()()
	}
	lines := bufio.NewScanner(os.Stdin)
	for prompt(); lines.Scan() && ctx.Err() == nil; prompt() {
		words := strings.Fields(lines.Text())
		if len(words) == 0 {
			continue
		}
		if words[0] == "down" {
			return nil
		}
		interrupts.busy.Store(true)
		err := d.do(ctx, words)
		interrupts.busy.Store(false)
		if err != nil {
			fmt.Fprintln(os.Stderr, "lab:", err)
		}
	}
	return lines.Err()
}

// formed makes a running cluster.
func formed(ctx context.Context, o lab.Options) (*lab.Cluster, error) {
	c, err := holdfast.New(holdfast.Options{Options: o})
	if err != nil {
		return nil, err
	}
	return c.Cluster, c.PowerOnAll(ctx)
}

// machines makes machines with Holdfast installed, but without a cluster.
func machines(ctx context.Context, o lab.Options) (*lab.Cluster, error) {
	software, err := holdfast.Software()
	if err != nil {
		return nil, err
	}
	o.Software = software
	c, err := lab.New(o)
	if err != nil {
		return nil, err
	}
	return c, c.PowerOnAll(ctx)
}

// bootHosts makes machines that run systemd, and installs the deb on them.
func bootHosts(ctx context.Context, o lab.Options) (*lab.Cluster, error) {
	if why := cmp.Or(lab.SystemdMissing(), holdfast.PackagesMissing()); why != "" {
		return nil, errors.New(why)
	}
	o.Systemd, o.Software = true, (&lab.Layer{}).Link("/usr/local/sbin/ssh", "/usr/sbin/fence_lab")
	if err := holdfast.AddRepository(o.Software); err != nil {
		return nil, err
	}
	c, err := lab.New(o)
	if err != nil {
		return nil, err
	}
	return c, holdfast.BootHosts(ctx, c, holdfast.InstallScript)
}

// peers makes a cluster of Corosync and Pacemaker, with which Holdfast is compared.
func peers(ctx context.Context, o lab.Options) (*lab.Cluster, error) {
	c, err := pacemaker.New(pacemaker.Options{Options: o})
	if err != nil {
		return nil, err
	}
	return c.Cluster, c.PowerOnAll(ctx)
}

func prompt() { fmt.Print("lab> ") }
