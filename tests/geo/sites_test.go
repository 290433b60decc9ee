// Package geo runs two clusters and an arbitrator with the distribution's boothd.
package geo

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/journal"
)

func TestMain(m *testing.M) { holdfast.Main(m.Run) }

const (
	deadline = 3 * time.Minute
	// shortLease leaves the old site 6 s to stop a service that stops at once.
	shortLease = "expire=10 acquire-after=6 timeout=1 retries=3"
	// disableIPv6 avoids the hang of booth before 1.2 on Linux 6.9 and later.
	disableIPv6 = "[ ! -e /proc/sys/net/ipv6 ] || echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6"
)

// geo is a geo cluster. Its service web needs the automatic ticket T, and report the manual ticket M.
type geo struct {
	*lab.Cluster
	t             *testing.T
	first, second []*lab.Node // the sites
	arbitrator    *lab.Node
}

// layout describes a geo cluster.
type layout struct {
	nodes      int // of the first site; the second has one
	lease      string
	lossPolicy string
}

// start sets everything up as the manual says, and grants both tickets to the first site.
func start(t *testing.T, l layout) *geo {
	if _, err := os.Stat("/usr/lib/ocf/resource.d/pacemaker/booth-site"); err != nil {
		t.Skip("booth and booth-pacemaker are not installed")
	}
	software, err := holdfast.Software()
	if err != nil {
		t.Fatal(err)
	}
	software.Link("/usr/local/sbin/ssh", "/usr/sbin/fence_lab")
	c := lab.Start(t, lab.Options{Nodes: l.nodes + 2, Software: software})
	if err := c.PowerOnAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	all := c.Nodes()
	g := &geo{Cluster: c, t: t, first: all[:l.nodes], second: all[l.nodes : l.nodes+1], arbitrator: all[l.nodes+1]}
	for _, n := range all {
		g.run(n, disableIPv6)
	}
	lead := g.first[0]
	g.run(lead, "hcs booth setup sites %s %s arbitrators %s", c.Net.Float(0), c.Net.Float(1), g.arbitrator.Addr(0))
	g.run(lead, "hcs booth ticket add T %s && hcs booth ticket add M mode=manual", l.lease)
	g.run(g.second[0], "hcs booth pull %s", lead.Name)
	g.run(g.arbitrator, "hcs booth pull %s && boothd daemon -c booth </dev/null >/dev/null 2>&1", lead.Name)
	for i, site := range [][]*lab.Node{g.first, g.second} {
		g.formCluster(site)
		g.run(site[0], `set -e; hcs booth sync; hcs booth create ip %s
			hcs resource defaults resource-stickiness=100
			for pair in T:web M:report; do
				hcs resource create ${pair#*:} ocf:lab:journal --disabled
				hcs constraint ticket ${pair%%:*} ${pair#*:} loss-policy=%s
				hcs resource enable ${pair#*:}
			done`, c.Net.Float(i), l.lossPolicy)
	}
	// booth delays a grant by a whole lease unless every site answers.
	g.awaitOutput(g.second[0], "hcs booth status", "ticket: T")
	g.awaitOutput(lead, "hcs booth status", "ticket: T")
	g.run(lead, "hcs booth ticket grant T && hcs booth ticket grant M")
	g.awaitActive("web", g.first)
	g.awaitActive("report", g.first)
	return g
}

func (g *geo) formCluster(site []*lab.Node) {
	var names, addresses []string
	for _, n := range site {
		names, addresses = append(names, n.Name), append(addresses, fmt.Sprintf("%s=%s", n.Name, n.Addr(0)))
	}
	g.run(site[0], "hcs cluster init site-%s %s", names[0], strings.Join(addresses, " "))
	for _, n := range site[1:] {
		for line := range strings.Lines(g.run(site[0], "hcs cluster token")) {
			if strings.HasPrefix(strings.TrimSpace(line), "hcs cluster join") {
				g.run(n, "%s", line)
				break
			}
		}
	}
	g.awaitOutput(site[0], "hcs status", fmt.Sprintf("quorate (%d of %[1]d votes) · DC", len(site)))
	g.run(site[0], "hcs stonith create power fence_lab pcmk_host_list=%s", strings.Join(names, ","))
}

func (g *geo) run(n *lab.Node, format string, args ...any) string {
	g.t.Helper()
	ctx, cancel := context.WithTimeout(g.t.Context(), deadline)
	defer cancel()
	out, err := n.Exec(ctx, "sh", "-c", fmt.Sprintf(format, args...))
	if err != nil {
		g.t.Fatal(err)
	}
	return out
}

func (g *geo) await(what string, holds func(context.Context) (bool, error)) {
	g.t.Helper()
	if err := holdfast.Poll(g.t.Context(), what, deadline, holds); err != nil {
		g.t.Fatal(err)
	}
}

// awaitOutput repeats a command until it prints a text, and returns that output.
func (g *geo) awaitOutput(n *lab.Node, command, want string) (out string) {
	g.t.Helper()
	g.await(fmt.Sprintf("%s on %s prints %q", command, n.Name, want), func(ctx context.Context) (bool, error) {
		r, err := n.Run(ctx, "sh", "-c", command)
		if out = r.Stdout + r.Stderr; err != nil || strings.Contains(out, want) {
			return err == nil, err
		}
		return false, fmt.Errorf("it printed: %s", out)
	})
	return out
}

// listIntervals returns when and where a resource was active.
func (g *geo) listIntervals(resource string) (list []journal.Interval) {
	entries, err := g.Journal()
	if err != nil {
		g.t.Fatal(err)
	}
	for _, i := range journal.Intervals(entries, g.Outages()) {
		if i.Resource == resource {
			list = append(list, i)
		}
	}
	return list
}

func (g *geo) isActive(resource string, site []*lab.Node) bool {
	for _, i := range g.listIntervals(resource) {
		for _, n := range site {
			if i.Node == n.Name && i.To == journal.Open {
				return true
			}
		}
	}
	return false
}

func (g *geo) awaitActive(resource string, site []*lab.Node) {
	g.t.Helper()
	g.await(resource+" runs on the site of "+site[0].Name, func(context.Context) (bool, error) {
		return g.isActive(resource, site), nil
	})
}

// checkFailover waits until web runs on the second site, and fails if anything has ever run on both.
func (g *geo) checkFailover() {
	g.t.Helper()
	g.awaitActive("web", g.second)
	if overlaps := g.Overlaps(); len(overlaps) > 0 {
		g.t.Fatalf("a service ran on both sites: %v", overlaps)
	}
	g.t.Log(g.listIntervals("web"))
}

// partition lets only the nodes within each group reach each other.
func (g *geo) partition(groups ...[]*lab.Node) {
	ids := make([][]int, len(groups))
	for i, group := range groups {
		for _, n := range group {
			ids[i] = append(ids[i], n.ID)
		}
	}
	if err := g.Net.Partition(len(g.Nodes()), ids...); err != nil {
		g.t.Fatal(err)
	}
}

func (g *geo) findDC(site []*lab.Node) (dc *lab.Node) {
	g.await("a DC", func(ctx context.Context) (bool, error) {
		status, err := holdfast.Status(ctx, site[0])
		if err == nil && status.DC != "" {
			dc = g.Node(status.DC)
		}
		return dc != nil, err
	})
	return dc
}
