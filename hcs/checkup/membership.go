package checkup

import (
	"fmt"
	"slices"
	"strings"
)

// membership looks at quorum, the DC and the daemons.
func (c *checker) membership() {
	if cs := c.Corosync; cs != nil {
		for _, address := range cs.UnboundAddresses {
			c.add(Bad, "see the addresses with: ip -brief address; add it, or correct the node's links",
				"no interface of this machine has the cluster address %s of %s", address, cs.Name)
		}
		q := cs.View.Quorum
		if missing := strings.Join(c.missing(), ", "); c.waits() {
			c.add(Bad, "start "+missing+"; or, if you are certain that it is off and stays off: hcs quorum unblock",
				"nothing is started yet, because %s has not been seen since the cluster started: %s", missing, q.Reason)
		} else if !q.Quorate {
			advice := "start the missing nodes; hcs quorum status shows the votes"
			if missing != "" && 0 < q.Votes && q.Votes < q.Needed && q.Device.Votes == 0 {
				advice = fmt.Sprintf("start the missing nodes (%s); or, if you are certain that they are off and stay "+
					"off: hcs quorum expected-votes %d", missing, q.Votes)
			}
			c.add(Bad, advice, "this partition has no quorum: %s", q.Reason)
		}
		for _, r := range cs.Refused {
			c.add(Attention, "", "%s (%s) may not join: %s", r.Name, r.Addr, r.Reason)
		}
		var missing []string
		for name, on := range map[string]bool{"realtime priority": cs.Realtime, "locked memory": cs.Locked,
			"protection from the OOM killer": cs.OOMProtected} {
			if !on {
				missing = append(missing, name)
			}
		}
		if slices.Sort(missing); len(missing) > 0 {
			c.add(Note, "run corosyncd as root, or from its systemd unit",
				"the heartbeat runs without %s: a busy machine may be mistaken for a dead one",
				strings.Join(missing, ", "))
		}
	}
	crm := c.CRM
	if crm == nil {
		return
	}
	for _, n := range slices.Sorted(keys(crm.ClockProblems)) {
		c.add(Bad, "compare the clocks (timedatectl); if they are right, run on "+n+": hcs cluster renew",
			"connections with %s fail: %s", n, crm.ClockProblems[n])
	}
	if crm.DC == "" && c.quorate() { // without quorum there cannot be one
		c.add(Bad, "wait a moment; if this persists, see crmd's log",
			"there is no DC: the cluster cannot react to failures")
	}
	if crm.ReadOnly != "" {
		c.add(Attention, "", "the configuration cannot be changed: %s",
			strings.TrimPrefix(crm.ReadOnly, "the configuration is read-only: "))
	}
	if crm.Fencing != "" && crm.Fencing != "ok" {
		c.add(Bad, "see fenced's log", "fencing does not work on this node: %s", crm.Fencing)
	}
	if crm.StaleStatus != "" {
		c.add(Bad, "run the command on the DC, and see crmd's log on this node", "this node's status is stale: %s",
			crm.StaleStatus)
	}
	for _, n := range slices.Sorted(keys(crm.Unreachable)) {
		if crm.ClockProblems[n] != "" || crm.ClockProblems[crm.Node] != "" {
			continue
		}
		c.add(Bad, "see crmd's log on "+n+", and check whether a firewall blocks its port",
			"crmd on %s does not answer: %s", n, crm.Unreachable[n])
	}
	for _, n := range slices.Sorted(keys(crm.RemoteProblems)) {
		c.add(Attention, "check the network, and TCP port 3121 of "+n, "%s: %s", n, crm.RemoteProblems[n])
	}
}

func keys(m map[string]string) func(yield func(string) bool) {
	return func(yield func(string) bool) {
		for k := range m {
			if !yield(k) {
				return
			}
		}
	}
}

// quorate reports whether this partition may decide, as far as that is known.
func (c *checker) quorate() bool { return c.Corosync == nil || c.Corosync.View.Quorum.Quorate }

// waits reports whether only wait_for_all keeps this partition from deciding: it has the votes, but has not seen
// every node.
func (c *checker) waits() bool {
	if c.quorate() {
		return false
	}
	q := c.Corosync.View.Quorum
	isWaiting := q.WaitsForAll || strings.HasPrefix(q.Reason, "waiting for all nodes") // the text of an older corosyncd
	return isWaiting && q.Votes >= q.Needed && len(c.missing()) > 0
}

// missing are the nodes that are not members.
func (c *checker) missing() []string {
	var names []string
	for _, n := range c.Corosync.View.Nodes {
		if !c.Corosync.View.Has(n.ID) {
			names = append(names, n.Name)
		}
	}
	return names
}
