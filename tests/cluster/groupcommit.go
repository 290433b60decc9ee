package cluster

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

// maxGroup is how many writes crmd commits together.
const maxGroup = 64

// makePatch returns the change of a proposal, false if it changes nothing.
func makePatch(o controller.Propose) (content.Patch, bool) {
	diff := cib.Diff(o.Old, o.New, cib.DiffOptions{AttributeOrder: true})
	if diff == nil {
		return content.Patch{}, false
	}
	return content.Patch{Base: content.Version(o.Old), Version: content.Version(o.New),
		Diff: diff.XML().Compact()}, true
}

// proposeGroup appends all proposals to the raft log without waiting for a commit, and reports the results in order.
func (d *crm) proposeGroup(group []controller.Propose) {
	d.n.c.groups++
	results, reported := make([]*controller.Committed, len(group)), 0
	finish := func(i int, err error) {
		results[i] = &controller.Committed{ID: group[i].ID, Err: err}
		for ; reported < len(group) && results[reported] != nil; reported++ {
			result := *results[reported]
			d.post(func() { d.step(result) })
		}
	}
	d.post(func() {
		var refusal error
		if !d.raft.ready() {
			refusal = errNotLeader
		} else if content.Version(group[0].Old) != content.Version(d.raft.disk.content().Doc) {
			refusal = content.ErrStale
		}
		for i, o := range group {
			if patch, changes := makePatch(o); refusal != nil || !changes {
				finish(i, refusal)
			} else if !d.over {
				d.raft.propose(patch, func(err error) { finish(i, err) })
			}
		}
	})
}

// writeConcurrently has several clients write at once, so that the DC commits a group. None of them retries.
func (a *admin) writeConcurrently(clients int) {
	dc := a.c.leader()
	for i := 0; dc != nil && i < clients; i++ {
		place, value := fmt.Sprintf("client%d", i), a.c.name()
		a.tell(place, value)
		in := modify("crm_config", `<crm_config><cluster_property_set id="cib-bootstrap-options">`+
			`<nvpair id="%s" name="x-%[1]s" value="%s"/></cluster_property_set></crm_config>`, place, value)()
		in.Client, in.User, in.Now = place, "root", dc.clock().Unix()
		dc.ask(func(ticket int) controller.Input { return controller.CIBCommand{Ticket: ticket, Command: in} },
			func(o controller.Answer) {
				if at := slices.Index(a.told[place], value); o.Err == nil && at >= 0 {
					a.c.note("%s=%s is acknowledged by %s", place, value, dc.n.name)
					a.told[place] = a.told[place][at:]
				}
			})
	}
}
