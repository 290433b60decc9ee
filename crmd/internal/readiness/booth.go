package readiness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/sched/constraint"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/opconf"
)

// ListBoothConfigs returns the configurations that the booth-site resources of a CIB use.
func ListBoothConfigs(doc *cibxml.Element) (configs []string) {
	for _, r := range effective.NewUndated(doc).Primitives() {
		if r.Agent.Type == "booth-site" {
			configs = appendOnce(configs, cmp.Or(r.Param("config"), "booth"))
		}
	}
	return configs
}

// checkBooth compares booth's configurations between the nodes, and with the ticket constraints.
func (c *checker) checkBooth() {
	configs := ListBoothConfigs(c.Doc)
	var tickets []string
	complete := len(configs) > 0
	for i, config := range configs {
		facts := c.compareBoothFiles(i, config)
		if facts == nil {
			complete = false
			continue
		}
		c.checkBoothPeers(facts)
		for _, t := range facts.Tickets {
			tickets = append(tickets, t.Name)
			c.checkBoothTicket(facts.Path, t)
		}
	}
	for _, t := range cib.ListTickets(c.Doc) {
		if complete && !slices.Contains(tickets, t.ID) && len(c.listTicketUsers(t.ID)) > 0 {
			c.warn("booth-ticket-missing", t.ID, "booth does not manage ticket "+t.ID+", so it never fails over",
				"on all sites and arbitrators: hcs booth ticket add "+t.ID, "a ticket constraint names it")
		}
	}
}

// compareBoothFiles returns the i-th configuration of the first node that can read it, nil if none can.
func (c *checker) compareBoothFiles(i int, config string) (first *api.BoothFacts) {
	const fix = "on a node with the right files: hcs booth sync"
	firstNode := ""
	for _, n := range c.reported() {
		if len(n.Booth) <= i {
			c.skip("the booth configuration %s on %s, which has not reported it", config, n.Node)
			continue
		}
		f := &n.Booth[i]
		switch {
		case f.Error != "":
			c.fail("booth-config", n.Node, "boothd cannot run with "+f.Path+" on "+n.Node, "correct it; then, "+fix,
				f.Error)
			c.alarm(api.Warning)
		case first == nil:
			first, firstNode = f, n.Node
		case f.Digest != first.Digest:
			c.fail("booth-config", n.Node, f.Path+" differs between "+firstNode+" and "+n.Node, fix,
				"all sites and arbitrators need the same settings")
			c.alarm(api.Warning)
		case f.KeyDigest != first.KeyDigest && f.KeyDigest != "" && first.KeyDigest != "":
			c.fail("booth-config", n.Node, f.AuthFile+" differs between "+firstNode+" and "+n.Node, fix,
				"the other sites ignore a boothd with another key")
		}
	}
	return first
}

func (c *checker) checkBoothPeers(f *api.BoothFacts) {
	if f.Peers%2 == 0 && slices.ContainsFunc(f.Tickets, func(t api.BoothTicket) bool { return !t.Manual }) {
		c.warn("booth-peers", f.Path, "no site keeps its tickets after an even split of booth's members",
			"add an arbitrator at another location", fmt.Sprintf("%s has %d sites and arbitrators", f.Path, f.Peers))
	}
	if f.AuthFile == "" {
		c.warn("booth-authfile", f.Path, "anybody who reaches booth's port can grant and revoke tickets",
			"create a key with booth-keygen, and name it as authfile on all sites and arbitrators",
			f.Path+" has no authfile")
	}
}

func (c *checker) listTicketUsers(ticket string) []account.TicketUser {
	return account.ListTicketUsers(c.forecaster.Base.Result, ticket)
}

func (c *checker) checkBoothTicket(path string, t api.BoothTicket) {
	users := c.listTicketUsers(t.Name)
	if len(users) == 0 {
		c.warn("booth-ticket-unused", t.Name, "no resource depends on booth's ticket "+t.Name,
			"hcs constraint ticket "+t.Name+" RESOURCE", "a resource without a ticket constraint runs on every site")
	}
	if t.Manual {
		return
	}
	var needed time.Duration
	var evidence string
	var frozen []string
	for _, u := range users {
		if u.Constraint.Loss == constraint.LossFreeze {
			frozen = appendOnce(frozen, u.Resource.XMLID)
		} else if limit, why := c.estimateRelease(u); limit > needed {
			needed, evidence = limit, why
		}
	}
	if len(frozen) > 0 {
		c.warn("booth-loss-policy", t.Name, list(frozen)+" will run on two sites after ticket "+t.Name+" fails over",
			"use loss-policy=stop, demote or fence", "loss-policy=freeze keeps it running without the ticket")
	}
	wait := time.Duration(t.AcquireAfter) * time.Millisecond
	if wait >= needed {
		return
	}
	report := c.warn
	if wait == 0 {
		report = c.fail
	}
	report("booth-acquire-after", t.Name, "another site may acquire ticket "+t.Name+" before this one has released it",
		fmt.Sprintf("on all sites and arbitrators, set acquire-after = %d or more below the ticket in %s, and restart "+
			"boothd; or shorten the timeouts", (needed+time.Second-1)/time.Second, path),
		fmt.Sprintf("acquire-after is %s, and %s may take %s", wait, evidence, needed))
}

// estimateRelease returns how long the timeouts allow a resource to stay active after the loss of its ticket. What is
// ordered after the resource stops first, and counts as if it stopped one by one.
func (c *checker) estimateRelease(u account.TicketUser) (limit time.Duration, what string) {
	r := u.Resource
	if u.Constraint.Loss == constraint.LossFence {
		ms, _ := value.Duration(c.model.Options.FenceTimeout) // the scheduler has validated it
		return time.Duration(ms) * time.Millisecond, "fencing the node of " + r.XMLID
	}
	conf := opconf.New(c.model, c.model.World)
	timeout := func(r *model.Resource, task string) time.Duration {
		return parseMillis(conf.Op(r, task, 0, nil).Meta.Get("timeout"))
	}
	what = "stopping " + r.XMLID
	if r.Top().Promotable {
		limit = timeout(r, "demote")
	}
	if u.Constraint.Loss == constraint.LossDemote && u.Constraint.Role == model.Promoted {
		what = "demoting " + r.XMLID
	} else {
		limit += timeout(r, "stop")
	}
	var before []string
	after := c.listStartedAfter(r)
	for _, x := range c.services {
		if x.XMLID != r.XMLID && slices.ContainsFunc(listAncestry(x), func(id string) bool { return after[id] }) {
			limit, before = limit+timeout(x, "stop"), append(before, x.XMLID)
		}
	}
	if len(before) > 0 {
		what += " after " + list(before)
	}
	return limit, what
}

func parseMillis(text string) time.Duration {
	ms, _ := value.Duration(text + "ms") // the scheduler has written it
	return time.Duration(ms) * time.Millisecond
}
