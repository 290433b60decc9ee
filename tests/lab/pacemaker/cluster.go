// Package pacemaker runs clusters of real Corosync and Pacemaker in the lab, so that Holdfast can be compared with them.
// They have the same nodes, network and power switch as Holdfast. Of the machine they use only the programs.
package pacemaker

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

// formTimeout bounds the time until the cluster has formed for the first time, which normally takes about five seconds.
const formTimeout = 2 * time.Minute

// Options describe a cluster. Nodes, Links, Env and Log have the same meaning as in the lab. This package sets the other
// options of the lab.
type Options struct {
	lab.Options
	// Token is Corosync's token, in ms; 0 means 1000. It does not grow with the number of nodes.
	Token int
	// CIB is the first configuration. With "", it is one with which a DC is elected soon.
	CIB string
	// Beside adds other software to the nodes.
	Beside func(*lab.Layer) error
	// Before is a shell script that a node runs every time before its daemons start. If it makes the file /run/lab-halted, they do not start.
	Before string
	// Bare is the number of additional machines that are not members. They run only /etc/lab-boot, if a test writes it.
	Bare int
}

// Cluster is a lab cluster whose nodes run Corosync and Pacemaker.
type Cluster struct {
	*lab.Cluster
	members int
}

// Nodes are the members.
func (c *Cluster) Nodes() []*lab.Node { return c.Cluster.Nodes()[:c.members] }

// Start makes a cluster for a test. The cluster is removed when the test ends. Its nodes are off. If Pacemaker is not
// there, the test is skipped.
func Start(t testing.TB, o Options) *Cluster {
	t.Helper()
	if why := Missing(); why != "" {
		t.Skip(why)
	}
	if err := o.fill(); err != nil {
		t.Fatal(err)
	}
	c := &Cluster{lab.Start(t, o.Options), o.Nodes - o.Bare}
	if err := c.provision(o); err != nil {
		t.Fatal(err)
	}
	return c
}

// New makes a cluster that the caller has to close. Its nodes are off.
func New(o Options) (*Cluster, error) {
	if why := Missing(); why != "" {
		return nil, errors.New(why)
	}
	if err := o.fill(); err != nil {
		return nil, err
	}
	l, err := lab.New(o.Options)
	if err != nil {
		return nil, err
	}
	c := &Cluster{l, o.Nodes - o.Bare}
	if err := c.provision(o); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// PowerOnAll switches all nodes on and waits until they are members of one cluster that has a DC.
func (c *Cluster) PowerOnAll(ctx context.Context) error {
	if err := c.Cluster.PowerOnAll(ctx); err != nil {
		return err
	}
	return holdfast.Poll(ctx, "Pacemaker has formed a cluster", formTimeout, func(ctx context.Context) (bool, error) {
		for _, n := range c.Nodes() {
			out, err := n.Exec(ctx, "crm_mon", "-1", "--output-as=xml")
			if err != nil {
				return false, err
			}
			if !strings.Contains(out, `<current_dc present="true"`) || strings.Count(out, ` online="true"`) < len(c.Nodes()) || strings.Contains(out, ` pending="true"`) {
				return false, fmt.Errorf("%s does not see all nodes and a DC", n.Name)
			}
		}
		return true, nil
	})
}
