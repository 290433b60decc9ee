package cluster

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

// free reports whether nothing else needs a resource, so that it may be missing.
func (s *site) free(r *resource) bool {
	for _, o := range s.resources {
		if o.with == r.id {
			return false
		}
	}
	for _, o := range s.orders {
		if o[0] == r || o[1] == r {
			return false
		}
	}
	return r.with == "" && r.group == ""
}

// replaceAgent gives a resource an agent that knows nothing of what the last one has started.
func (a *admin) replaceAgent(r *resource, agent string) {
	if !r.removed {
		r.agent = agent
		a.write(r.id, agent, modify("resources", "<resources>%s</resources>", r.within("")))
	}
}

// remove deletes a resource that runs.
func (a *admin) remove(r *resource) {
	if r.removed || !a.c.site.free(r) {
		return
	}
	r.removed = true
	top := r.top() // a retry deletes the same element, even if a later write makes the resource a clone
	xpath := fmt.Sprintf("//resources/*[@id='%s']|//rsc_location[@rsc='%[1]s']", top)
	others := map[string]string{r.id + "-a": "", r.id + "-r": "", r.id + "-u": "", "l-" + top: ""}
	a.writeAll(r.id, "", others, func() cib.Command { return cib.Command{Op: cib.OpDelete, All: true, XPath: xpath} })
}

// bringBack configures a resource again that was deleted.
func (a *admin) bringBack(r *resource) {
	if r.removed {
		r.removed = false
		a.writeAll(r.id, r.agent, map[string]string{r.id + "-a": "0"}, modify("resources", "<resources>%s</resources>", r.alone()))
	}
}

// multiply makes a resource a clone, or a clone a single resource again.
func (a *admin) multiply(r *resource) {
	if r.removed || r.promotable || r.sole || !a.c.site.free(r) {
		return
	}
	old := r.top()
	known := a.reshape(r, !r.clone)
	top, clone := r.top(), r.clone
	a.writeAll(r.id, r.agent, map[string]string{"l-" + old: ""}, func() cib.Command {
		conf := rewrite(a.c.leader().machine.Document().Child("configuration"), func(e *cibxml.Element) *cibxml.Element {
			switch {
			case e.IsTag("rsc_location") && e.Get("rsc") == old:
				return nil
			case e.IsTag("clone") && e.ID() == old && !clone:
				return e.Child("primitive")
			case e.IsTag("primitive") && e.ID() == r.id && clone:
				return cibxml.New("clone", "id", top).Append(e)
			}
			return e
		})
		return cib.Command{Op: cib.OpReplace, Section: "configuration", Input: conf}
	}).then = known
}

// reshape notes that a write makes a resource a clone, or ends that. It may run several times until the last such write is known.
func (a *admin) reshape(r *resource, clone bool) (known func()) {
	r.clone, r.singleFrom = clone, a.c.now().Add(time.Hour)
	r.reshaped++
	mine := r.reshaped
	return func() {
		if mine == r.reshaped {
			r.singleFrom = a.c.now().Add(planTime)
		}
	}
}

// planTime is how long a plan from before a write may still give orders.
const planTime = 50 * time.Millisecond

// rewrite replaces the resources and constraints of a configuration by what change makes of them.
func rewrite(conf *cibxml.Element, change func(*cibxml.Element) *cibxml.Element) *cibxml.Element {
	for _, name := range []string{"resources", "constraints"} {
		old := conf.Child(name)
		next := old
		for _, e := range old.Children {
			if c := change(e); c != e {
				next = next.WithChild(e, c)
			}
		}
		conf = conf.WithChild(old, next)
	}
	return conf
}

// manage has the cluster leave a resource alone, or care for it again.
func (a *admin) manage(r *resource, value bool) {
	if !r.removed {
		a.write(r.id+"-u", fmt.Sprint(value), modify("resources", "<resources>%s</resources>",
			r.within(fmt.Sprintf(`<meta_attributes id="%s-t"><nvpair id="%[1]s-u" name="is-managed" value="%v"/></meta_attributes>`, r.id, value))))
	}
}

// maintain has the cluster leave all resources alone, or care for them again.
func (a *admin) maintain(value bool) {
	a.write("maintenance", fmt.Sprint(value), modify("crm_config",
		`<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="maintenance" name="maintenance-mode" value="%v"/></cluster_property_set></crm_config>`, value))
}

// refresh deletes what the cluster knows of a resource, so that it is probed anew.
func (a *admin) refresh(r *resource) {
	if dc := a.c.leader(); dc != nil {
		a.c.note("administrator: refresh %s", r.id)
		dc.ask(func(ticket int) controller.Input {
			return controller.Cleanup{Ticket: ticket, Request: api.CleanupRequest{Resource: r.id, Refresh: true}}
		}, func(controller.Answer) {})
	}
}

// save keeps a copy of the configuration and puts it back after a while.
func (a *admin) save(pause time.Duration) {
	dc := a.c.leader()
	if dc == nil || len(a.writes) > 0 {
		return
	}
	saved := dc.machine.Document().Child("configuration")
	a.c.net.At(pause, func() {
		if !a.c.calm {
			a.putBack(saved)
		}
	})
}

func (a *admin) putBack(saved *cibxml.Element) {
	values := make(map[string]string)
	for _, place := range a.places {
		values[place] = valueAt(saved, place)
	}
	for _, w := range a.writes { // which come before this one
		values[w.place] = valueAt(saved, w.place)
		for place := range w.others {
			values[place] = valueAt(saved, place)
		}
	}
	var reshaped []func()
	for _, r := range a.c.site.resources {
		agent := valueAt(saved, r.id)
		if r.removed = agent == ""; agent != "" {
			r.agent = agent
		}
		if clone := saved.Child("resources").Find("clone", r.id+"-clone") != nil; clone != r.clone {
			reshaped = append(reshaped, a.reshape(r, clone))
		}
	}
	a.c.note("administrator: an old configuration comes back")
	a.writeAll("mark0", valueAt(saved, "mark0"), values, func() cib.Command {
		return cib.Command{Op: cib.OpReplace, Section: "configuration", Input: saved}
	}).then = func() {
		for _, known := range reshaped {
			known()
		}
	}
}

// checkLeftRunning checks that a node that shuts down leaves only unmanaged resources running.
func (c *Cluster) checkLeftRunning(n *node) {
	for _, s := range c.agents.services {
		if s.n == n && !s.dead && !c.site.device(s.rsc) {
			if c.managed(s.rsc) && managedIn(n.disk.content().Doc.Child("configuration"), s.rsc) { // it may be cut off
				c.fail("%s leaves while %s is active there", n.name, s.rsc)
			}
		}
	}
}

func (c *Cluster) managed(rsc string) bool { return managedIn(c.newest(), rsc) }

func managedIn(conf *cibxml.Element, rsc string) bool {
	return valueAt(conf, "maintenance") != "true" && valueAt(conf, rsc+"-u") != "false"
}

// fenceByHand has a lost node fenced in maintenance mode, in which the cluster fences nobody. If two nodes were cut, nothing could be
// written otherwise, and so the maintenance would not end.
func (a *admin) fenceByHand() {
	for _, n := range a.c.present() {
		if n.crm == nil || n.fencer == nil || n.paused || !n.crm.machine.Acting() || n.crm.view.Stale || !n.crm.view.Quorum.Quorate || a.c.configured("maintenance") != "true" {
			continue
		}
		for _, d := range n.crm.view.Departed {
			if a.c.now().Sub(a.byHand) > time.Minute && d.How == api.DepartureLost {
				a.byHand = a.c.now()
				a.c.note("administrator: fences %s from %s", d.Name, n.name)
				n.fencer.do(func() {
					n.fencer.request(api.FenceRequest{ID: a.c.name(), Target: d.Name, Action: "reboot", Timeout: 20000, Client: "stonith_admin", Origin: n.name}, false, func(api.FenceResult) {})
				})
			}
		}
	}
}
