package main

import (
	"context"
	_ "embed"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	cluster "github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

//go:embed testdata/cpgload.c
var cpgLoadSource string

// corosyncConf has Corosync's defaults, but encryption, and the lab's token of 1000 ms for any number of nodes.
const corosyncConf = `totem {
version: 2
cluster_name: peer
token: 1000
token_coefficient: 0
crypto_cipher: aes256
crypto_hash: sha256
keyfile: /run/authkey
}
quorum {
provider: corosync_votequorum
}
system {
state_dir: /run
}
nodelist {
%s}
`

// startListener retries, because both servers refuse clients until they have a ring.
const startListener = `setsid sh -c 'until cpgload; do sleep 0.1; done' >/run/events 2>/dev/null </dev/null &`

// cpgStack is three nodes that serve libcpg.
type cpgStack struct {
	nodes []*lab.Node
	// start is the script that starts a booted node's server, if the node does not.
	start string
}

// newCPGLab returns three nodes of Holdfast and three of Corosync in one lab. They are off.
func newCPGLab(dir string) (c *cluster.Cluster, ours, peer *cpgStack, err error) {
	client := filepath.Join(dir, "cpgload")
	compile := exec.Command("gcc", "-O2", "-x", "c", "-o", client, "-", "-lcpg")
	compile.Stdin = strings.NewReader(cpgLoadSource)
	if out, err := compile.CombinedOutput(); err != nil {
		return nil, nil, nil, fmt.Errorf("cannot compile the client, which needs libcpg-dev: %w: %s", err, out)
	}
	software, err := cluster.Software()
	if err != nil {
		return nil, nil, nil, err
	}
	software.File("/usr/sbin/cpgload", client).File("/usr/lib/debian/corosync", "/usr/sbin/corosync")
	c, err = cluster.New(cluster.Options{Options: lab.Options{Nodes: 3, Software: software}, Bare: 3,
		Sections: "[cpg]\nenabled = true\n", Daemons: []string{"hcs node run"}})
	if err != nil {
		return nil, nil, nil, err
	}
	var list string
	for _, n := range c.Bare() {
		list += fmt.Sprintf("node {\nname: %s\nnodeid: %d\nring0_addr: %s\n}\n", n.Name, n.ID, n.Addr(0))
	}
	start := fmt.Sprintf(`printf '%s' >/run/corosync.conf; printf %%0256d 1 >/run/authkey
setsid /usr/lib/debian/corosync -f -c /run/corosync.conf >/run/corosync.log 2>&1 </dev/null &
`, fmt.Sprintf(corosyncConf, list))
	return c, &cpgStack{nodes: c.Nodes()}, &cpgStack{nodes: c.Bare(), start: start}, nil
}

// powerOn starts the nodes that are off, each with a listener, and waits until the group has three members.
func (s *cpgStack) powerOn(ctx context.Context) error {
	for _, n := range s.nodes {
		if n.Powered() {
			continue
		}
		if err := n.PowerOn(ctx); err != nil {
			return err
		}
		if _, err := n.Exec(ctx, "sh", "-c", s.start+startListener); err != nil {
			return err
		}
	}
	for _, n := range s.nodes {
		if _, err := awaitGroupChange(ctx, n, "members 3"); err != nil {
			return err
		}
	}
	return nil
}

// awaitGroupChange waits until the last event of a node's listener is of this kind, and returns its time.
func awaitGroupChange(ctx context.Context, n *lab.Node, kind string) (time.Time, error) {
	var micros int64
	err := cluster.Poll(ctx, n.Name+" reports "+kind, time.Minute, func(context.Context) (bool, error) {
		events, err := n.ReadFile("/run/events")
		if err != nil {
			return false, err
		}
		lines := strings.Split(strings.TrimSpace(string(events)), "\n")
		if _, err := fmt.Sscanf(lines[len(lines)-1], kind+" %d", &micros); err != nil {
			return false, fmt.Errorf("its last event is %q", lines[len(lines)-1])
		}
		return true, nil
	})
	return time.UnixMicro(micros), err
}

// scheduleCorosync sets the scheduling policy of Corosync with chrt.
func (s *cpgStack) scheduleCorosync(ctx context.Context, policy string, priority int) error {
	for _, n := range s.nodes {
		script := fmt.Sprintf("chrt --all-tasks --%s --pid %d $(pidof corosync)", policy, priority)
		if _, err := n.Exec(ctx, "sh", "-c", script); err != nil {
			return err
		}
	}
	return nil
}
