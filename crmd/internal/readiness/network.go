package readiness

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

func (c *checker) absentNodes() (names []string) {
	for _, n := range c.Facts.View.Nodes {
		if !c.Facts.View.Has(n.ID) {
			names = append(names, n.Name)
		}
	}
	return names
}

func (c *checker) checkMembers() {
	v := &c.Facts.View
	if !v.Quorum.Quorate {
		c.fail("no-quorum", "", "this partition has no quorum", c.quorumFix(), v.Quorum.Reason)
	} else if c.ReadOnly != "" {
		c.warn("read-only", "", "the configuration cannot be changed", "hcs status", c.ReadOnly)
	}
	if len(v.Nodes) == 1 {
		c.warn("single-node", v.Nodes[0].Name, "the cluster has one node, so nothing can fail over",
			"hcs cluster token prints the command that adds a node", "the cluster file has only "+v.Nodes[0].Name)
	}
	for _, name := range c.absentNodes() {
		if n := c.model.NodeNamed(name); n != nil && c.model.State.Node(n).Unclean {
			c.fail("node-offline", name, name+" is lost and has not been fenced",
				"hcs stonith history; if you have made sure that it is off: hcs stonith confirm "+name, v.Quorum.Reason)
			continue
		}
		c.warn("node-offline", name, name+" is offline and cannot take over", "on "+name+": hcs cluster start",
			v.Quorum.Reason)
	}
	for _, n := range c.Facts.Nodes {
		switch {
		case n.ClockProblem != "":
			c.fail("clock-certificate", n.Node, "connections with "+n.Node+" fail because of a clock or a certificate",
				"compare the clocks (timedatectl); if they are right: hcs cluster renew", n.ClockProblem)
		case n.Outdated:
			c.skip("%s: its version of Holdfast does not report its state", n.Node)
		case n.Error != "":
			c.fail("crmd-unreachable", n.Node, "crmd on "+n.Node+" does not answer, although its heartbeats arrive",
				"on "+n.Node+": hcs cluster status; check that no firewall blocks crmd's port", n.Error)
		case n.FencerError != "":
			c.fail("fenced-down", n.Node, "fenced on "+n.Node+" does not answer, so that node cannot fence",
				"on "+n.Node+": systemctl restart holdfast-fenced", n.FencerError)
		}
		for _, text := range n.Unchecked {
			c.skip("%s: %s", n.Node, text)
		}
	}
	c.checkPorts()
}

// checkPorts reports each port once, whichever nodes cannot connect to it.
func (c *checker) checkPorts() {
	type port struct{ node, daemon string }
	var order []port
	evidence := map[port][]string{}
	for _, n := range c.reported() {
		for _, p := range n.ClosedPorts {
			key := port{p.Node, p.Daemon}
			if evidence[key] == nil {
				order = append(order, key)
			}
			evidence[key] = append(evidence[key], fmt.Sprintf("from %s to %s: %s", n.Node, p.Address, p.Error))
		}
	}
	for _, p := range order {
		c.fail("closed-port", p.node,
			fmt.Sprintf("the TCP port of %s on %s accepts no new connections", p.daemon, p.node),
			"open that port for the other nodes; on "+p.node+", see: nft list ruleset", evidence[p]...)
	}
}

func (c *checker) checkLinks() {
	v := &c.Facts.View
	if len(v.Members) < 2 {
		return
	}
	links := len(v.Members[0].Addrs)
	down := make([][]string, links) // the pairs of nodes that do not hear each other, by link
	for _, n := range c.reported() {
		for _, l := range n.Links {
			if m := v.Member(l.Node); m != nil && m.Name != n.Node && l.Enabled && !l.Connected && l.Link < links {
				down[l.Link] = appendOnce(down[l.Link], min(n.Node, m.Name)+" and "+max(n.Node, m.Name))
			}
		}
	}
	for link := range links {
		name := strconv.Itoa(link)
		if len(down[link]) > 0 {
			c.warn("link-down", name, "link "+name+" is down, so the cluster depends on the other links",
				"hcs links; check the cable, the switch port and the firewall", "between "+list(down[link]))
		}
		s := api.Scenario{Kind: api.ScenarioLink, Subject: name, Survives: true, Quorate: v.Quorum.Quorate,
			Remark: "the other links carry the cluster"}
		if links == 1 {
			c.forecastFullPartition(&s)
		} else if cut := findDependentPairs(down, link); len(cut) > 0 {
			s.Survives, s.Remark = false, "it is the last link between "+list(cut)+": the cluster would be partitioned"
		}
		c.report.Scenarios = append(c.report.Scenarios, s)
	}
}

// findDependentPairs returns the pairs of nodes whose other links are all down.
func findDependentPairs(down [][]string, link int) []string {
	others := slices.Delete(slices.Clone(down), link, link+1)
	return slices.DeleteFunc(slices.Clone(others[0]), func(pair string) bool {
		return slices.ContainsFunc(others, func(pairs []string) bool { return !slices.Contains(pairs, pair) })
	})
}

// forecastFullPartition describes the loss of the only link, after which every node is alone.
func (c *checker) forecastFullPartition(s *api.Scenario) {
	s.Quorate = slices.ContainsFunc(c.online, func(node string) bool {
		return whatif.PredictQuorum(&c.Facts, without(c.online, node)...).Quorate
	})
	s.Survives, s.Remark = false, "it is the only link: every node would be alone, and none has quorum"
	if s.Quorate {
		s.Survives = !slices.ContainsFunc(c.report.Scenarios, func(x api.Scenario) bool {
			return x.Kind == api.ScenarioNode && !x.Survives
		})
		s.Remark = "it is the only link: one node would fence the others, if its fence devices use another network"
	}
}

func (c *checker) checkQuorumDevice() {
	v := &c.Facts.View
	if v.Quorum.Device.Votes == 0 {
		return
	}
	votes, host := 0, ""
	var cut, evidence []string
	for _, m := range v.Members {
		votes += m.Votes
		problem := "no vote"
		if n := c.Facts.Node(m.Name); n != nil && n.QuorumDevice != nil {
			d := n.QuorumDevice
			host, problem = " "+d.Host, strings.ToLower(d.State)+", "+cmp.Or(d.Problem, "its vote is "+d.Vote)
		}
		if !whatif.HasDeviceVote(v, m) {
			cut, evidence = append(cut, m.Name), append(evidence, m.Name+": "+problem)
		}
	}
	holds := v.Quorum.Quorate && votes >= v.Quorum.Needed
	c.report.Scenarios = append(c.report.Scenarios,
		api.Scenario{Kind: api.ScenarioQuorumDevice, Subject: "quorum device",
			Survives: holds, Quorate: holds,
			Remark: fmt.Sprintf("%d of %d votes remain, %d needed", votes, v.Quorum.Expected, v.Quorum.Needed)})
	if len(cut) > 0 {
		c.fail("quorum-device", "", "the quorum device"+host+" does not vote for "+list(cut)+" ("+evidence[0]+")",
			"hcs quorum device status; on its host: systemctl status holdfast-qdevice", evidence...)
		c.alarm(api.Warning)
	}
}
