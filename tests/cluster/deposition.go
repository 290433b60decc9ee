package cluster

import "slices"

// knownLeader is what a node has seen of the raft leader. The simulation tracks it independently of the controller,
// whose decision to call an election is what checkDeposition checks.
type knownLeader struct {
	// name is the last leader that the node has followed, or the node itself if it has led since.
	name string
	// survivors have been in every view since that leader left the view. It is nil while the leader is a member.
	survivors []string
}

// follow records a leader.
func (k *knownLeader) follow(name string, members []string) {
	if k.name != name {
		*k = knownLeader{name: name}
		k.observe(members)
	}
}

// observe records a view.
func (k *knownLeader) observe(members []string) {
	switch {
	case k.name == "" || slices.Contains(members, k.name):
		k.survivors = nil
	case k.survivors == nil:
		k.survivors = slices.Clone(members)
	default:
		k.survivors = slices.DeleteFunc(slices.Clone(k.survivors), func(n string) bool {
			return !slices.Contains(members, n)
		})
	}
}

// candidacy is what a candidate knew when it called an election.
type candidacy struct {
	transfer  bool // a leader has asked it to take over
	members   []string
	survivors []string
}

// checkDeposition checks that a ballot which ends the term of a leader has one of three causes:
//   - a leadership transfer;
//   - the leader is not in the candidate's view;
//   - both have survived the previous leader, and the candidate has not heard from its successor yet.
func (c *Cluster) checkDeposition(r *raft, b ballot) {
	leader, cause := r.n.name, b.cause
	justified := cause.transfer || !slices.Contains(cause.members, leader) || slices.Contains(cause.survivors, leader)
	if r.leads && !justified {
		c.fail("%s deposes the raft leader %s without cause", b.candidate, leader)
	}
}

// listView returns the names of all members of the view in force, including this node.
func (d *crm) listView() []string { return append(d.members(), d.n.name) }
