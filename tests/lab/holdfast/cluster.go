// Package holdfast runs clusters of the real daemons in the lab and talks to them.
package holdfast

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// Options describe a cluster. Nodes, Links, State, StateSize, Log and Software have the same meaning as in the lab; without
// Software it is Holdfast as it was built. This package sets the other options of the lab.
type Options struct {
	lab.Options
	// Totem contains lines for section [totem] of the cluster file. Without them, the token is 1000 ms.
	Totem string
	// Sections contains more sections for the cluster file. If there is no [quorum] in it, a cluster of two nodes gets
	// two_node.
	Sections string
	// Bare is the number of additional machines that are not members. They run only /etc/lab-boot, if a test
	// writes that script.
	Bare int
	// Before is a shell script that a node runs every time before its daemons start.
	Before string
	// Daemons are the daemons that run on the nodes. If it is empty, all of them run.
	Daemons []string
}

// Cluster is a lab cluster whose nodes are members of one Holdfast cluster.
type Cluster struct {
	*lab.Cluster
	// File is the cluster file.
	File      string
	gossipKey string
	members   int
}

// Nodes are the members.
func (c *Cluster) Nodes() []*lab.Node { return c.Cluster.Nodes()[:c.members] }

// Bare returns the additional machines that are not members.
func (c *Cluster) Bare() []*lab.Node { return c.Cluster.Nodes()[c.members:] }

// Start makes a cluster for a test. The cluster is removed when the test ends. Its nodes are set up and off.
func Start(t testing.TB, o Options) *Cluster {
	t.Helper()
	if why := room.Missing(); why != "" {
		t.Skipf("no lab on this machine: %s", why)
	}
	if err := o.fill(); err != nil {
		t.Fatal(err)
	}
	c := &Cluster{Cluster: lab.Start(t, o.Options), members: o.Nodes - o.Bare}
	if err := c.provision(o); err != nil {
		t.Fatal(err)
	}
	return c
}

// New makes a cluster that the caller has to close. Its nodes are set up and off.
func New(o Options) (*Cluster, error) {
	if err := o.fill(); err != nil {
		return nil, err
	}
	l, err := lab.New(o.Options)
	if err != nil {
		return nil, err
	}
	c := &Cluster{Cluster: l, members: o.Nodes - o.Bare}
	if err := c.provision(o); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// Of returns a cluster that an administrator makes on machines of the lab. The first ones are its members.
func Of(machines *lab.Cluster, members int) *Cluster {
	return &Cluster{Cluster: machines, members: members}
}

// fill sets the software and the command of the nodes.
func (o *Options) fill() error {
	if o.Software == nil {
		software, err := Software()
		if err != nil {
			return err
		}
		o.Software = software
	}
	o.Software.Text("/usr/sbin/lab-stack", stackCommand, 0o755)
	if len(o.Daemons) == 0 {
		o.Daemons = []string{"corosyncd", "fenced", "crmd"}
	}
	o.Command = append([]string{"sh", "-c", supervise, "supervise", o.Before}, o.Daemons...)
	o.Nodes += o.Bare
	return nil
}

// BareBoot is the script that a machine runs if it is not a member.
const BareBoot = `[ -x /etc/lab-boot ] && exec /etc/lab-boot; exec sleep infinity`

// supervise returns a script that runs another script and then keeps the daemons running.
const supervise = `mkdir -p /run/holdfast
[ -e /etc/holdfast/cluster.toml ] || { ` + BareBoot + `; }
[ -e /run/lab/` + bootGate + ` ] && flock -s /run/lab/` + bootGate + ` true
eval "$1"; shift
for d in "$@"; do while :; do [ -e /run/lab-halted ] || { $d; echo "$d ended with $?"; }; sleep 0.2; done & done; wait`

// stackCommand stops and starts a node's daemons in order, as their units do under systemd.
const stackCommand = `#!/bin/sh
ended() { while pgrep -x "$1" >/dev/null; do sleep 0.1; done; }
case $1 in
start) rm -f /run/lab-halted ;;
stop)
	touch /run/lab-halted
	hcs cluster stop &
	ended crmd
	pkill -TERM -x fenced
	ended fenced
	pkill -TERM -x corosyncd
	ended corosyncd
	wait $!
	;;
*) exit 64 ;;
esac
`

// file writes the cluster file.
func (c *Cluster) file(o Options) string {
	var b strings.Builder
	totem := o.Totem
	if totem == "" {
		totem = "token = 1000"
	}
	fmt.Fprintf(&b, "[cluster]\nname = \"lab\"\n\n[totem]\n%s\n", totem)
	if len(c.Nodes()) == 2 && !strings.Contains(o.Sections, "[quorum") {
		b.WriteString("\n[quorum]\ntwo_node = true\n")
	}
	if !strings.Contains(o.Sections, "[fencing]") {
		b.WriteString("\n[fencing]\nrate_limit = 0\n") // long tests fence a node more often than real clusters do
	}
	for _, n := range c.Nodes() {
		var links []string
		for link := range max(1, o.Links) {
			links = append(links, fmt.Sprintf("%q", n.Addr(link)))
		}
		fmt.Fprintf(&b, "\n[[node]]\nname = %q\nid = %d\nlinks = [%s]\n", n.Name, n.ID, strings.Join(links, ", "))
	}
	b.WriteString("\n" + o.Sections)
	return b.String()
}

// bootGate is a file in the shared directory. The nodes' daemons wait while it is locked.
const bootGate = "boot-gate"

// PowerOnAll switches all nodes on and waits until the cluster has formed.
func (c *Cluster) PowerOnAll(ctx context.Context) error {
	if err := c.bootTogether(ctx); err != nil {
		return err
	}
	return c.WaitMembers(ctx, c.Nodes(), c.Nodes())
}

// maxUngated is the most nodes that start their daemons as soon as they have booted.
const maxUngated = 8

// bootTogether holds the daemons of a large cluster back until all machines are on. Their realtime heartbeats would
// leave this machine no time to boot the last ones.
func (c *Cluster) bootTogether(ctx context.Context) error {
	if c.members > maxUngated {
		gate, err := os.Create(filepath.Join(c.SharedDir(), bootGate))
		if err != nil {
			return err
		}
		defer gate.Close()
		if err := syscall.Flock(int(gate.Fd()), syscall.LOCK_EX); err != nil {
			return err
		}
	}
	return c.Cluster.PowerOnAll(ctx)
}
