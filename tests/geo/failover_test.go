package geo

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
)

// The cases mostly wait for leases, so they run at once, whatever -parallel says.
func TestFailover(t *testing.T) {
	var all sync.WaitGroup
	all.Go(func() { t.Run("after a partition", testPartition) })
	all.Go(func() { t.Run("after a power cut", testPowerCut) })
	all.Go(func() { t.Run("after the death of boothd", testDeathOfBoothd) })
	all.Wait()
}

func testPartition(t *testing.T) {
	g := start(t, layout{1, shortLease, "stop"})
	g.partition(g.first, []*lab.Node{g.second[0], g.arbitrator})
	g.checkFailover()
	if err := g.Net.Heal(); err != nil {
		t.Fatal(err)
	}
	status := g.awaitOutput(g.first[0], "hcs status", "booth has given ticket T to site "+g.Net.Float(1).String())
	if strings.Contains(status, "--force") || strings.Contains(status, "web does not run") {
		t.Errorf("the passive site reports a fault:\n%s", status)
	}
	g.checkFailover()
}

func testPowerCut(t *testing.T) {
	g := start(t, layout{1, shortLease, "stop"})
	// The key controls all sites, so crmd does not give it to boothd's user, who is an administrator of the cluster.
	g.awaitOutput(g.first[0], "setpriv --reuid hacluster --regid haclient --clear-groups hcs booth config n1",
		"only root may")
	g.powerOff(g.first[0])
	g.checkFailover()
}

// The revocation outlasts a restart of the DC's crmd, and the manual ticket stays throughout.
func testDeathOfBoothd(t *testing.T) {
	g := start(t, layout{2, shortLease, "stop"})
	lead := g.first[0]
	g.awaitOutput(g.first[1], "hcs doctor", "another site may acquire ticket T before this one has released it")
	g.run(g.first[1], "echo 'debug = 1' >>/etc/booth/booth.conf")
	g.awaitOutput(lead, "hcs doctor", "/etc/booth/booth.conf differs between")
	g.run(g.first[1], "hcs booth pull %s && ! grep debug /etc/booth/booth.conf", lead.Name)

	g.signalBoothd(syscall.SIGKILL)
	g.checkFailover()
	g.awaitOutput(lead, "hcs status", "ticket T was revoked because booth did not renew its lease")
	g.awaitOutput(lead, "hcs explain web", "ticket-expired")

	g.signal(g.findDC(g.first), "crmd", syscall.SIGKILL)
	g.awaitOutput(lead, "crm_resource --wait && hcs status", "ticket T was revoked because booth did not renew")
	g.awaitOutput(lead, "crm_ticket -t M -G granted", "true") // without boothd, nothing would grant it again
	g.awaitActive("report", g.first)
	g.checkFailover()
}

// signalBoothd hits the first site's boothd, which the cluster then does not restart.
func (g *geo) signalBoothd(signal syscall.Signal) {
	g.run(g.first[0], "hcs resource unmanage booth-booth-group && crm_resource --wait")
	hit := 0
	for _, n := range g.first {
		count, _ := n.Signal("boothd", signal) // one node has it
		hit += count
	}
	if hit == 0 {
		g.t.Fatal("boothd does not run on the first site")
	}
}

func (g *geo) signal(n *lab.Node, program string, signal syscall.Signal) {
	if count, err := n.Signal(program, signal); count == 0 {
		g.t.Fatalf("cannot signal %s on %s: %v", program, n.Name, err)
	}
}

func (g *geo) powerOff(n *lab.Node) {
	if err := n.PowerOff(); err != nil {
		g.t.Fatal(err)
	}
}

func requireLongRun(t *testing.T) {
	if os.Getenv("HOLDFAST_GEO") == "" {
		t.Skip("part of make geo")
	}
}

// longLease leaves time for a failover within the first site.
const longLease = "expire=30 acquire-after=10 timeout=1 retries=3"

func TestFailover_WithASecondFault(t *testing.T) {
	requireLongRun(t)
	for _, c := range []struct {
		name string
		layout
		fault func(g *geo)
	}{
		{"boothd hangs", layout{1, shortLease, "stop"}, func(g *geo) {
			g.signal(g.first[0], "boothd", syscall.SIGSTOP)
		}},
		{"loss-policy fences", layout{2, longLease, "fence"}, func(g *geo) { g.signalBoothd(syscall.SIGKILL) }},
		{"the DC loses power", layout{3, longLease, "stop"}, func(g *geo) {
			g.signalBoothd(syscall.SIGKILL)
			g.powerOff(g.findDC(g.first))
		}},
		{"every crmd restarts", layout{2, longLease, "stop"}, func(g *geo) {
			g.signalBoothd(syscall.SIGKILL)
			for _, n := range g.first {
				g.signal(n, "crmd", syscall.SIGKILL)
			}
		}},
		{"the site has no quorum", layout{3, longLease, "stop"}, func(g *geo) {
			g.run(g.first[0], "hcs property set no-quorum-policy=freeze")
			g.signalBoothd(syscall.SIGKILL)
			for _, n := range g.first {
				if !g.isActive("web", []*lab.Node{n}) {
					g.powerOff(n)
				}
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			g := start(t, c.layout)
			c.fault(g)
			g.checkFailover()
		})
	}
}

// The lease is longer than the test, so only the ticket's own state counts.
func TestTicket_SurvivesRestartsAndItsRevocationToo(t *testing.T) {
	requireLongRun(t)
	g := start(t, layout{2, "expire=1200", "fence"})
	lead := g.first[0]
	g.run(lead, "crm_resource --wait") // a start that the kill interrupts is repeated
	g.signal(g.findDC(g.first), "crmd", syscall.SIGKILL)
	g.awaitOutput(lead, "crm_resource --wait && hcs booth restart && crm_ticket -t T -G granted", "true")
	if intervals := g.listIntervals("web"); len(intervals) != 1 || !g.isActive("web", g.first) {
		t.Fatalf("web was disturbed: %v", intervals)
	}
	g.run(lead, "hcs booth ticket standby T && crm_resource --wait")
	for _, n := range g.first {
		g.signal(n, "crmd", syscall.SIGKILL)
	}
	g.run(g.arbitrator, "hcs booth ticket revoke T %s", g.Net.Float(0))
	g.awaitOutput(lead, "crm_ticket -t T -G granted", "false")
	g.await("the grant to the second site", func(ctx context.Context) (bool, error) {
		_, err := g.second[0].Exec(ctx, "hcs", "booth", "ticket", "grant", "T")
		return err == nil, err
	})
	g.checkFailover()
	if outages := g.Outages(); len(outages) > 0 {
		t.Errorf("a planned move has fenced a node: %v", outages)
	}
}

// The DC does not know yet that it is cut off, and is then fenced. Only it can have the write.
func TestTicket_KeepsAnAcknowledgedRevocationOfAnIsolatedDC(t *testing.T) {
	requireLongRun(t)
	for _, nodes := range []int{2, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			g := start(t, layout{nodes, "expire=1200", "stop"})
			dc := g.findDC(g.first)
			others := slices.DeleteFunc(slices.Clone(g.first), func(n *lab.Node) bool { return n == dc })
			g.run(dc, "hcs stonith update power pcmk_delay_base=%s:20s", others[0].Name) // the DC loses the race
			g.run(others[0], "crm_ticket -t X --grant --force && crm_resource --wait")

			g.partition([]*lab.Node{dc}, others)
			_, err := dc.Exec(t.Context(), "crm_ticket", "-t", "X", "--revoke", "--force")
			t.Log("the revocation: ", err)
			g.await("the fence of the DC", func(context.Context) (bool, error) { return len(g.Outages()) > 0, nil })
			granted := g.run(others[0], "crm_resource --wait && crm_ticket -t X -G granted")
			if err == nil && strings.TrimSpace(granted) != "false" {
				t.Errorf("the revocation was acknowledged, but granted=%s", granted)
			}
		})
	}
}
