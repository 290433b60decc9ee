package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/hcs/incidents"
	"github.com/holdfast-ha/holdfast/internal/verdict"
)

// recorder gives every crmd its incident machine and every node its archive. Vitals, alarms and gossip are not
// simulated, so there is less evidence than in a real cluster.
type recorder struct {
	c        *Cluster
	machines map[*crm]*incident.Machine
	archives map[*node]map[string]api.Incident
}

func newRecorder(c *Cluster) *recorder {
	r := &recorder{c, map[*crm]*incident.Machine{}, map[*node]map[string]api.Incident{}}
	for _, n := range c.nodes {
		r.archives[n] = map[string]api.Incident{}
	}
	c.happened = r.happened
	var tick func()
	tick = func() { r.exchange(); c.net.At(time.Second, tick) }
	tick()
	return r
}

func (r *recorder) happened(d *crm, ev incident.Event) {
	if _, isIdle := ev.(incident.Idle); isIdle {
		r.step(d, incident.Idle{AwaitsVerdict: true})
		ev = incident.Judged{At: d.clock(),
			Verdict: verdict.Judge(verdict.Input{Doc: d.machine.Document(), Now: d.clock(), Explain: true})}
	}
	r.step(d, ev)
	if lost, ok := ev.(incident.Lost); ok && lost.LastHeard != 0 {
		n := r.c.node(lost.Node)
		r.step(d, incident.Heard{Node: n.name, Answered: n.crm != nil && !n.crm.stands() && r.c.connects(d.n, n)})
	}
	r.exchange()
}

func (r *recorder) step(d *crm, ev incident.Event) {
	if r.machines[d] == nil {
		r.machines[d] = incident.New(d.n.name)
		for _, in := range r.list(d.n) {
			if in.Ended == 0 {
				r.step(d, incident.Stored{Incident: in})
			}
		}
	}
	for _, o := range r.machines[d].Step(d.clock(), ev) {
		r.archives[d.n][o.Incident.ID] = o.Incident
	}
}

// exchange copies the records between the members that can connect.
func (r *recorder) exchange() {
	for _, from := range r.c.nodes {
		for _, to := range r.c.nodes {
			if from.crm == nil || to.crm == nil || from.crm.stands() || to.crm.stands() || !r.c.connects(from, to) ||
				!slices.Contains(from.crm.members(), to.name) {
				continue
			}
			for _, in := range r.list(from) {
				if in.Seq > r.archives[to][in.ID].Seq {
					r.step(to.crm, incident.Stored{Incident: in})
					if in.Seq > r.archives[to][in.ID].Seq {
						r.archives[to][in.ID] = in
					}
				}
			}
		}
	}
}

// list has the records of a node, the newest first.
func (r *recorder) list(n *node) []api.Incident {
	return slices.SortedFunc(maps.Values(r.archives[n]), func(a, b api.Incident) int {
		return cmp.Or(cmp.Compare(b.Started, a.Started), cmp.Compare(b.ID, a.ID))
	})
}

// explain is the incident that hcs explain SUBJECT describes, of those since a time.
func (r *recorder) explain(subject string, since time.Time) *api.Incident {
	list := slices.DeleteFunc(r.list(r.c.leader().n), func(in api.Incident) bool {
		about := in.Subject == subject || in.Node == subject || slices.Contains(in.Resources, subject)
		return in.Started < since.UnixMilli() || !about
	})
	if len(list) == 0 {
		return nil
	}
	return &list[incidents.Pick(list)]
}

// knownFault is a fault with the causes that explain it, separated by blanks. It happens to a resource and the node
// that runs it, and returns what hcs explain is asked about.
type knownFault struct {
	name, cause string
	inject      func(c *Cluster, n *node, r *resource) (subject string)
}

var knownFaults = []knownFault{
	{"power cut", "node-down", func(_ *Cluster, n *node, _ *resource) string { n.cut("an accident"); return n.name }},
	{"freeze", "node-down", func(_ *Cluster, n *node, _ *resource) string { n.pause(); return n.name }},
	{"partition", "heartbeat.network", func(c *Cluster, n *node, _ *resource) string {
		c.disturb(c.apart(1<<n.index), 5*time.Second)
		return n.name
	}},
	{"firewall", "crmd-unreachable", func(c *Cluster, n *node, r *resource) string {
		const span = reaction + 20*time.Second // a crmd that times out has a second grace period
		n.filtered = c.now().Add(span)
		c.disturb(wire{}, span)
		return n.name
	}},
	{"crmd stays down", "crmd-unreachable", func(_ *Cluster, n *node, _ *resource) string {
		n.killCRM(time.Hour)
		return n.name
	}},
	{"service dies", "agent", func(c *Cluster, _ *node, r *resource) string { c.agents.die(r.id); return r.id }},
	{"stop fails", "agent resource-failure", func(c *Cluster, n *node, r *resource) string {
		c.agents.upset(mood{rsc: r.id, task: "stop", how: refuses})
		c.admin.setRole(r, "Stopped")
		return n.name
	}},
	{"ban", "asked", func(c *Cluster, n *node, r *resource) string {
		c.admin.move(r, n.name, "-INFINITY")
		return r.id
	}},
	{"standby", "asked", func(c *Cluster, n *node, r *resource) string { c.admin.standby(n, "on"); return r.id }},
	{"shutdown", "asked", func(_ *Cluster, n *node, r *resource) string {
		n.restart(time.Hour, func() {})
		return r.id
	}},
	{"started by hand elsewhere", "multiple-active", func(c *Cluster, n *node, r *resource) string {
		other := c.nodes[(n.index+1)%c.size]
		c.agents.services = append(c.agents.services,
			&service{rsc: r.id, n: other, agent: r.agent, address: "0", started: true})
		other.killCRM(time.Second) // it probes again
		return r.id
	}},
	{"health turns red", "node-health", func(_ *Cluster, n *node, r *resource) string {
		n.crm.step(controller.AttrRequest{Update: api.AttrUpdate{Op: "update", Name: "#health-disk", Node: n.name,
			Value: "red", Dampen: -1}})
		return r.id
	}},
}

// The cause that hcs explain gives is the injected one, and a wrong one is never certain. SIMULATE_FAULTS sets the
// number of faults.
func TestExplain_NamesTheInjectedFault(t *testing.T) {
	first, count := number(t, "SIMULATE_FIRST", 0), number(t, "SIMULATE_FAULTS", uint64(len(knownFaults)))
	named := uint64(0)
	for seed := first; seed < first+count; seed++ {
		f := knownFaults[seed%uint64(len(knownFaults))]
		in, where := explainFault(seed, f)
		switch {
		case in == nil:
			t.Logf("seed %d: %s %s: no incident", seed, f.name, where)
		case slices.Contains(strings.Fields(f.cause), in.Cause.Name):
			named++
		case in.Cause.Confidence == api.Certain:
			t.Errorf("seed %d: %s %s is explained as %+v", seed, f.name, where, in.Cause)
		default:
			t.Logf("seed %d: %s %s is explained as %+v", seed, f.name, where, in.Cause)
		}
		if in != nil && in.Kind == api.IncidentLoss && in.State != api.IncidentRecovered {
			t.Errorf("seed %d: the failover after %s %s is %s: %s", seed, f.name, where, in.State, in.Result)
		}
	}
	if t.Logf("%d of %d faults are named", named, count); 100*named < 95*count {
		t.Error("that is less than 95 %")
	}
}

func explainFault(seed uint64, f knownFault) (in *api.Incident, where string) {
	rng := rand.New(rand.NewPCG(seed, 9))
	s := newSite(rng)
	s.nodes = max(s.nodes, 3) // of two nodes either may win a partition
	r := &resource{id: "subject", agent: "Service"}
	s.size, s.resources, s.followsHealth = s.nodes, append(s.resources, r), true
	c := newCluster(seed, s, nil)
	records := newRecorder(c)
	c.form()
	c.net.Run(5 * time.Second)
	n, since := c.node(c.agents.where(r.id)[0]), c.now()
	where = fmt.Sprintf("on %s of %d nodes (the DC is %s)", n.name, s.nodes, c.leader().n.name)
	subject := f.inject(c, n, r)
	c.net.Run(2 * reaction)
	return records.explain(subject, since), where
}

// A node that is cut off loses the remote nodes later than the members, when its quorum is already gone.
func TestExplain_ACutOffNodeRecordsEachLossAsIsolation(t *testing.T) {
	h := history{seed: findFullSite()}
	s, _ := h.site()
	c := newCluster(h.seed, s, nil)
	records := newRecorder(c)
	c.form()
	n := c.leader().n
	c.supply.brokenUntil = c.now().Add(time.Hour)
	c.disturb(c.apart(1<<n.index), time.Hour)
	c.remotes.all[0].cutPath(n, time.Hour)
	c.net.Run(2 * reaction)
	var lost []string
	for _, in := range records.list(n) {
		if in.Kind != api.IncidentLoss || in.Owner != n.name {
			continue
		}
		if lost = append(lost, in.Subject); !in.Isolated {
			t.Errorf("%s blames %s: %s", n.name, in.Subject, in.Headline)
		}
	}
	if !slices.Contains(lost, "far1") {
		t.Errorf("%s has lost %v, but not the remote node", n.name, lost)
	}
}
