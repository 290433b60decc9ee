package cluster

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

const (
	// maxLag is how many entries a node may be behind when it gets a vote.
	maxLag = 32
	// voterTimeout bounds a change of the voters.
	voterTimeout = 30 * time.Second
)

// perform carries out the controller's decisions about who leads and who votes.
func (r *raft) perform(o controller.Output) {
	until := r.n.c.now().Add(voterTimeout)
	always := func() bool { return true }
	switch o := o.(type) {
	case controller.Campaign:
		if o.IsOutdated(r.leader, r.disk.term) {
			return
		}
		preVote := o.Ask && r.n.c.mistake != skippedPreVote
		r.stand(preVote, !preVote)
	case controller.Transfer:
		if r.leads && r.has[o.Node] == len(r.disk.entries) {
			callRaft(r, o.Node, func(o *raft, _ func(struct{}, error)) { o.acceptTransfer() }, func(struct{}, error) {})
		}
	case controller.AddLearner:
		r.change(until, always, func(s servers) servers { return s.withLearner(o.Node) })
	case controller.AddVoter:
		r.change(until, always, func(s servers) servers { return s.withLearner(o.Node) })
		r.change(until, func() bool {
			has := r.has[o.Node]
			return has > 0 && has+maxLag >= len(r.disk.entries)
		}, func(s servers) servers {
			s = s.without(o.Node)
			return servers{slices.Sorted(slices.Values(append(s.voters, o.Node))), s.learners}
		})
	case controller.RemoveVoter:
		r.change(until, always, func(s servers) servers { return s.without(o.Node) })
	case controller.Recover:
		r.recover(content.NextEpoch(r.disk.content().Epoch, uint16(r.n.id)))
	}
}

// change makes a change of the servers once the one before is committed and ready holds, for as long as this node leads.
func (r *raft) change(until time.Time, ready func() bool, next func(servers) servers) {
	switch own := r.disk.servers(); {
	case !r.leads || r.n.c.now().After(until):
	case !r.ready() || !equal(own, r.disk.entries[r.disk.committed-1].servers) || !ready():
		r.after(20*time.Millisecond, func() { r.change(until, ready, next) })
	default:
		if s := next(own); !equal(s, own) && !r.abdicates() {
			r.write(nil, s)
			r.changed()
		}
	}
}

func equal(a, b servers) bool {
	return slices.Equal(a.voters, b.voters) && slices.Equal(a.learners, b.learners)
}

// recover starts the log anew with this node as the only voter. Everything that it has counts from now on.
func (r *raft) recover(epoch uint64) {
	if len(r.disk.servers().voters) == 0 || epoch <= r.disk.content().Epoch || r.n.full {
		return
	}
	r.n.c.note("%s starts the log anew: epoch %s", r.n.name, content.EpochText(epoch))
	r.follow(r.disk.term, "")
	term, _ := r.disk.last()
	r.disk.committed = r.disk.append(&entry{term: term, change: content.SetEpoch{Epoch: epoch}, servers: servers{voters: []string{r.n.name}}})
	r.stand(false, true)
}

// export returns the committed entries for a node of an older epoch. It returns none if raft counts on that node,
// which must then join without a log.
func (r *raft) export(node string) replica {
	snapshot := replica{entries: r.disk.entries[:r.disk.committed], committed: r.disk.committed}
	if slices.Contains(r.disk.servers().all(), node) || slices.Contains(snapshot.servers().all(), node) {
		return replica{}
	}
	snapshot.term, _ = snapshot.last()
	return snapshot
}

// replace exchanges the log for a snapshot of the DC, because the cluster went on without this node.
func (r *raft) replace(snapshot replica) {
	r.n.c.note("%s replaces its log of epoch %s by %d entries", r.n.name, content.EpochText(r.disk.content().Epoch), snapshot.committed)
	r.follow(snapshot.term, "")
	*r.disk = snapshot
	r.changed()
}

// handOver gives the lead to another member before this node leaves.
func (r *raft) handOver(then func()) {
	if r.leads {
		for _, name := range r.n.crm.members() {
			if slices.Contains(r.disk.servers().voters, name) && r.has[name] == len(r.disk.entries) {
				callRaft(r, name, func(o *raft, reply func(struct{}, error)) {
					o.acceptTransfer()
					o.after(10*time.Millisecond, func() { reply(struct{}{}, nil) })
				}, func(struct{}, error) { then() })
				return
			}
		}
	}
	then()
}
