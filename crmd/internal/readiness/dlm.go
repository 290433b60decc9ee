package readiness

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// checkDLM checks the quorum policy and the start order of a cluster that runs the distributed lock manager.
func (c *checker) checkDLM() {
	i := slices.IndexFunc(c.services, func(r *model.Resource) bool { return r.Agent.Type == "controld" })
	if i < 0 {
		return
	}
	dlm := c.services[i]
	if policy := c.model.Options.NoQuorum; policy == model.QuorumStop || policy == model.QuorumDemote {
		c.warn("dlm-quorum-policy", dlm.XMLID, "a node that loses quorum cannot stop what uses "+dlm.XMLID,
			"hcs property set no-quorum-policy=freeze", "DLM blocks without quorum, so an unmount times out")
	}
	after := c.listStartedAfter(dlm)
	for _, r := range c.services {
		if usesDLM(c.config.Resource(r.XMLID)) &&
			!slices.ContainsFunc(listAncestry(r), func(id string) bool { return after[id] }) {
			c.fail("dlm-order", r.XMLID, r.XMLID+" may start before "+dlm.XMLID+", and stop after it",
				"hcs constraint order "+dlm.Top().XMLID+" then "+r.Top().XMLID, "no group or constraint orders them")
		}
	}
}

func usesDLM(r *effective.Resource) bool {
	return r != nil && (r.Agent.Type == "lvmlockd" || r.Param("vg_access_mode") == "lvmlockd" ||
		slices.Contains([]string{"gfs2", "ocfs2"}, r.Param("fstype")))
}

func listAncestry(r *model.Resource) (ids []string) {
	for ; r != nil; r = r.Parent {
		ids = append(ids, r.XMLID)
	}
	return ids
}

// listStartedAfter returns the ids that groups and order constraints put behind a primitive, directly or not.
func (c *checker) listStartedAfter(first *model.Resource) map[string]bool {
	next := map[string][]string{}
	chain := func(ids []string) {
		for i, id := range ids {
			next[id] = append(next[id], ids[i+1:]...)
		}
	}
	c.model.Doc.Walk(func(e *cibxml.Element) bool {
		if e.IsTag("group") || e.IsTag("rsc_order") {
			ids := []string{e.Get("first"), e.Get("then")}
			e.Walk(func(member *cibxml.Element) bool {
				if member.IsTag("primitive") || member.IsTag("resource_ref") {
					ids = append(ids, member.ID())
				}
				return true
			})
			chain(slices.DeleteFunc(ids, func(id string) bool { return id == "" }))
		}
		return !e.IsTag("status")
	})
	after := map[string]bool{}
	for queue := []*model.Resource{first}; len(queue) > 0; queue = queue[1:] {
		for _, id := range listAncestry(queue[0]) {
			for _, then := range next[id] {
				if after[then] {
					continue
				}
				after[then] = true
				for _, r := range c.services {
					if slices.Contains(listAncestry(r), then) {
						queue = append(queue, r)
					}
				}
			}
		}
	}
	return after
}
