package worker

import (
	"maps"
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/history"
)

// Started describes with what a resource was started on this node. Operations that end the resource are run with the same
// agent and parameters, even if the configuration has changed.
type Started struct {
	Resource string            `json:"resource"`
	Class    string            `json:"class"`
	Provider string            `json:"provider,omitempty"`
	Type     string            `json:"type"`
	Params   map[string]string `json:"params,omitempty"`
	// Meta is the environment that the agent gets beside the parameters, without the prefix CRM_meta_.
	Meta map[string]string `json:"meta,omitempty"`
	// Secrets are the values of the parameters that are kept out of the CIB.
	Secrets map[string]string `json:"secrets,omitempty"`
	// Timeouts, in ms, are those of the tasks that end the resource.
	Timeouts map[string]int64 `json:"timeouts,omitempty"`
	// NeverRan is set when the agent refused to start the resource, so that nothing has run.
	NeverRan bool `json:"never_ran,omitempty"`
	// SentTo is the node to which the resource was sent live, from the moment at which that begins.
	SentTo string `json:"sent_to,omitempty"`
	// Unfinished is the last operation that changes the resource's state, from before it begins until it succeeds.
	Unfinished string `json:"unfinished,omitempty"`
	// Promoted is set from the end of a promotion, even a failed one, until a demotion succeeds or a monitor
	// shows another role.
	Promoted bool `json:"promoted,omitempty"`
	// Block is set until the failure is cleared, or an operation changes the resource's state.
	Block *BlockingFailure `json:"block,omitempty"`
}

// Remember asks for this to be stored, so that it survives the end of this process, though not a reboot.
type Remember struct{ Started Started }

// Forget asks for it to be deleted, because the resource is stopped.
type Forget struct{ Rsc string }

func (Remember) output() {}
func (Forget) output()   {}

// run is what this node knows about a resource since the resource was started, or since a probe found it.
type run struct {
	Started
	// over: the resource has been stopped. If another stop is ordered, it still uses what the resource was started with.
	over bool
	// again: the resource was running when it was started once more. So if the agent refuses this start, something may
	// still run.
	again bool
	// found: it was not started under this name, a probe has found it.
	found bool
	// refused is the code with which the agent has refused to start it: something is missing here, or configured wrongly.
	refused lrm.RC
	// interrupted: the unfinished operation has no answer from its agent, or is a failed start that no stop has
	// followed. A cleanup does not acknowledge it.
	interrupted bool
	// unreported: it belongs to an earlier session, and this one has not reported it as a failure yet.
	unreported bool
	// mayHaveStarted says that the agent may have done a part of a start, even if NeverRan is set.
	mayHaveStarted bool
	// repeatsStop is set by the first cleanup after a failed start and stop.
	repeatsStop bool
}

// environment are the meta attributes that say which group, clone or bundle the resource is part of. The others belong to
// one operation.
var environment = []string{"clone", "clone_max", "clone_node_max", "globally_unique", "notify", "promoted_max", "promoted_node_max",
	"master_max", "master_node_max", "container", "container_attribute_target", "physical_host", "remote_node"}

func begins(task string) bool { return task == "start" || task == "migrate_from" }

func ends(task string) bool { return task == "stop" || task == "demote" || task == "migrate_to" }

func isProbe(o api.Order) bool { return o.Task == "monitor" && o.Interval == 0 }

// Recall takes over what an earlier session of this crmd has stored. What was refused then is tried again, because nobody
// knows whether something has appeared since.
func (w *Worker) Recall(all []Started) {
	for _, s := range all {
		w.runs[s.Resource] = &run{Started: s, interrupted: s.Unfinished != "",
			mayHaveStarted: s.Unfinished != "", unreported: s.Unfinished != ""}
		for _, r := range s.listBlockResults() {
			w.hist.Record(w.result(r))
		}
		if _, instance := s.Meta["clone_max"]; s.NeverRan {
			w.refusals[s.Resource] = &refusal{due: true, single: !instance}
		}
	}
}

// unseen is the history of the resources that were started here and that nobody has found since: an earlier session has started them, or
// their history was deleted. If they were removed from the configuration meanwhile, nobody else knows that they run.
func (w *Worker) unseen() []string {
	before := history.New(w.node)
	for rsc, l := range w.runs {
		if !w.hist.Answered(rsc) && !l.over && (!l.NeverRan || l.Unfinished != "") {
			before.Record(w.result(Result{CallID: 1, Order: l.startOrder()}))
		}
	}
	var out []string
	for _, rsc := range before.Known() {
		out = append(out, before.Element(rsc).Compact())
	}
	return out
}

// sent are the nodes to which an earlier session has begun to send resources, and this one for what it expects. Nobody has heard how that ended.
func (w *Worker) sent() map[string]string {
	out := make(map[string]string)
	for rsc := range w.expects {
		out[rsc] = w.node
	}
	for rsc, l := range w.runs {
		if _, known := w.hist.Agent(rsc); !known && !l.over && l.SentTo != "" {
			out[rsc] = l.SentTo
		}
	}
	return out
}

func startedWith(o api.Order) Started {
	return Started{Resource: o.Rsc, Class: o.Class, Provider: o.Provider, Type: o.Type, Params: maps.Clone(o.Params), Meta: environmentOf(o), Timeouts: o.Ends}
}

// environmentOf is the part of an order's meta attributes that is remembered; nil when there is none.
func environmentOf(o api.Order) (env map[string]string) {
	for _, name := range environment {
		if v, ok := o.Meta[name]; ok {
			if env == nil {
				env = make(map[string]string)
			}
			env[name] = v
		}
	}
	return env
}

// sameAgent reports whether an order is for the agent that started the resource.
func (s *Started) sameAgent(o api.Order) bool {
	return s.Class == o.Class && s.Provider == o.Provider && s.Type == o.Type
}

// like reports whether an order is for the same agent, with the parameters and the environment with which the resource was
// started.
func (s *Started) like(o api.Order) bool {
	return s.sameAgent(o) && maps.Equal(s.Params, o.Params) && maps.Equal(s.Meta, environmentOf(o))
}

// within returns the meta attributes of an order with the environment in which the resource was started.
func (s *Started) within(meta map[string]string) map[string]string {
	out := make(map[string]string, len(meta)+len(s.Meta))
	maps.Copy(out, meta)
	for _, name := range environment {
		delete(out, name)
	}
	maps.Copy(out, s.Meta)
	return out
}

// as changes an order so that it uses the agent, parameters and environment with which the resource was started. An agent may
// refuse to stop an address because it has become a clone since, or may take another instance for the one it is asked about.
// The operation's own parameters, such as trace_ra, still apply.
func (s *Started) as(o api.Order) api.Order {
	configured := o.Ends[o.Task] != 0 && s.sameAgent(o)
	o.Class, o.Provider, o.Type, o.Params = s.Class, s.Provider, s.Type, s.Params
	if len(o.OpParams) > 0 {
		o.Params = make(map[string]string)
		maps.Copy(o.Params, s.Params)
		maps.Copy(o.Params, o.OpParams)
	}
	meta := s.within(o.Meta)
	// What is configured is not for a resource that was deleted, or that had another agent. The longer of the two timeouts is
	// used then.
	if ms := s.Timeouts[o.Task]; ms > o.Timeout && !configured {
		o.Timeout, meta["timeout"] = ms, strconv.FormatInt(ms, 10)
	}
	o.Meta = meta
	return o
}

// begin notes what an order starts. If the order ends something, begin makes it use what the resource was started with. The
// outputs that it returns have to come before the operation.
func (w *Worker) begin(o api.Order) (Submit, []Output) {
	l := w.runs[o.Rsc]
	if o.Task == "monitor" && !isProbe(o) && !w.neverRanHere(o.Rsc) {
		o.Meta = l.within(o.Meta)
	}
	submit, changed := Submit{Order: o}, false
	switch {
	case o.Class == "stonith": // fenced remembers the device's parameters itself
	case begins(o.Task):
		l, changed = &run{Started: startedWith(o), again: !w.neverRanHere(o.Rsc)}, true
		w.runs[o.Rsc] = l
	case l == nil:
	case isProbe(o) && l.repeatsStop && l.NeverRan && !l.over && !l.like(o): // the old parameters have failed the stop
		l.Started, changed = startedWith(o), true
		l.NeverRan, l.Unfinished, l.interrupted = true, "stop", true
	case o.Task == "migrate_to" && !l.over:
		l.SentTo, changed = o.Meta["migrate_target"], true
		submit = Submit{Order: l.as(o), Secrets: l.Secrets}
	case ends(o.Task), !l.over && !isProbe(o) && !l.sameAgent(o):
		submit = Submit{Order: l.as(o), Secrets: l.Secrets}
	case o.Task == "promote" && !l.over && !maps.Equal(l.Meta, environmentOf(o)):
		l.Meta, changed = environmentOf(o), true // a clone may have become promotable since the start
	case len(o.Ends) > 0 && !l.over && !maps.Equal(l.Timeouts, o.Ends):
		l.Timeouts, changed = o.Ends, true
	}
	if l.markUnfinished(submit.Order) || changed {
		return submit, []Output{Remember{l.Started}}
	}
	return submit, nil
}

// learn finds out from a result what runs on the node. It returns the result that counts. That is nil when the agent that
// may have started the resource has to be asked first.
func (w *Worker) learn(r Result) (*Result, []Output) {
	o, l := r.Order, w.runs[r.Order.Rsc]
	ok := r.Status == lrm.Done && r.RC == lrm.RCOK
	switch {
	case o.Class == "stonith":
	case isProbe(o):
		return w.probed(r)
	case o.Task == "monitor" && found(r) && w.neverRan(o):
		return &r, w.adopt(r)
	case l == nil:
	case begins(o.Task):
		refused := o.Task == "start" && !ok && answered(r) && !l.again // a migration may have left something here
		if refused && slices.Contains([]lrm.RC{lrm.RCInvalidParam, lrm.RCNotInstalled, lrm.RCNotConfigured}, r.RC) {
			l.refused = r.RC
		}
		l.mayHaveStarted = l.refused == lrm.RCOK
		if refused != l.NeverRan || len(r.Secrets) > 0 {
			l.NeverRan, l.Secrets = refused, r.Secrets
			return &r, []Output{Remember{l.Started}}
		}
	case lrm.Reloads(o.Task) && ok && l.sameAgent(o):
		return &r, w.adopt(r)
	case o.Task == "stop" && answered(r) && lrm.StopDisowned(o.Provider, r.RC):
		l.NeverRan = true // the probe that found it was wrong, so its parameters must not outlive a correction
		return &r, []Output{Remember{l.Started}}
	case o.Task == "stop" && r.Status == lrm.Timeout && l.NeverRan && !l.over && l.mayHaveStarted:
		l.NeverRan = false // the failed start has left something that does not stop
		return &r, []Output{Remember{l.Started}}
	case o.Task == "stop" && ok && !w.starts(o.Rsc):
		if l.repeatsStop {
			w.hist.ClearFailure(o.Rsc, "monitor", 0) // or the inconclusive probe would need another cleanup
		}
		return &r, append(w.ended(o.Rsc), w.renamed(l)...)
	}
	return &r, nil
}

// adopt assumes that a resource runs with the parameters of this operation.
func (w *Worker) adopt(r Result) []Output {
	next := &run{Started: startedWith(r.Order), found: r.Order.Task == "monitor"}
	next.Secrets = r.Secrets
	if l := w.runs[r.Order.Rsc]; l != nil {
		next.Promoted = l.Promoted && !l.over
		if len(next.Timeouts) == 0 {
			next.Timeouts = l.Timeouts
		}
		if w.isChanging(l.Resource) {
			next.Unfinished = l.Unfinished
		}
	}
	w.runs[r.Order.Rsc] = next
	return []Output{Remember{next.Started}}
}

// answered reports whether the agent itself ended the operation, or could not be run at all. Without an answer the agent
// may have done anything.
func answered(r Result) bool {
	return r.Status == lrm.Done || r.Status == lrm.NotInstalled || r.Status == lrm.Error && r.RC != lrm.RCError
}

// refusedAlike reports whether an agent refuses a stop with the code with which it has refused the start. It has looked at
// the same things before it did anything, so there is nothing to stop. The resource may then run on other nodes, where
// nothing is missing.
func (w *Worker) refusedAlike(r Result) bool {
	l := w.runs[r.Order.Rsc]
	return r.Order.Task == "stop" && answered(r) && r.RC != lrm.RCOK && l != nil && !l.over && l.NeverRan && l.refused == r.RC
}

// starts reports whether the resource is being started.
func (w *Worker) starts(rsc string) bool {
	for _, o := range w.running {
		if o.Rsc == rsc && begins(o.Task) {
			return true
		}
	}
	return false
}

// ended notes that a resource is stopped. That its agent has refused to start it stays stored for Recall.
func (w *Worker) ended(rsc string) []Output {
	l := w.runs[rsc]
	if l == nil || l.over {
		return nil
	}
	l.over = true
	if l.NeverRan {
		return nil
	}
	return []Output{Forget{rsc}}
}

// renamed looks for what a stop has ended together with its resource: a resource that gets another name is stopped under the
// old one and found under the new one at the same time. Nobody would notice before the next monitor. So its history is
// deleted, and it is probed again.
func (w *Worker) renamed(stopped *run) []Output {
	for key, o := range w.running {
		if isProbe(o) && stopped.sameAgent(o) && maps.Equal(stopped.Params, o.Params) {
			w.during[key] = events{came: w.during[key].came, ended: true}
		}
	}
	var out []Output
	for _, rsc := range slices.Sorted(maps.Keys(w.runs)) {
		l := w.runs[rsc]
		if l.found && !l.over && l.Class == stopped.Class && l.Provider == stopped.Provider && l.Type == stopped.Type && maps.Equal(l.Params, stopped.Params) {
			out = append(append(out, w.ended(rsc)...), w.order(api.Order{Kind: api.OrderDelete, Rsc: rsc})...)
		}
	}
	return out
}

// found reports whether a probe found the resource active.
func found(r Result) bool {
	return r.Status != lrm.Timeout && slices.Contains([]lrm.RC{lrm.RCOK, lrm.RCPromoted, lrm.RCFailedPromoted}, r.RC.Effective())
}

// probed takes the result of a probe. The configuration may have changed while this node was not in the cluster. So if the
// resource does not run as it is configured now, it may still run as it was started.
func (w *Worker) probed(r Result) (*Result, []Output) {
	o, l := r.Order, w.runs[r.Order.Rsc]
	first, second := w.probes[o.Key]
	delete(w.probes, o.Key)
	if l != nil && l.Unfinished != "" && w.isChanging(o.Rsc) { // it is queued behind the probe, and its result decides
		return &r, nil
	}
	if failure := l.distrustProbe(r); failure != nil {
		return failure, nil
	}
	switch {
	case w.during[o.Key].ended && found(r):
		delete(w.during, o.Key)
		return nil, []Output{Submit{Order: o}}
	case second && r.RC != lrm.RCNotRunning:
		return &r, nil
	case second:
		return &first, w.ended(o.Rsc)
	case found(r):
		if !w.neverRan(o) && l.sameAgent(o) && maps.Equal(l.Params, o.Params) {
			return &r, l.clearUnfinished()
		}
		return &r, w.adopt(r)
	case !w.neverRan(o) && !l.like(o):
		w.probes[o.Key] = r
		return nil, []Output{Submit{Order: l.as(o), Secrets: l.Secrets}}
	case r.RC == lrm.RCNotRunning:
		return &r, w.ended(o.Rsc)
	case w.neverRan(o):
		// It is not known what is there. If the resource has to be stopped, the stop uses what this probe used.
		w.runs[o.Rsc] = &run{Started: startedWith(o)}
		w.runs[o.Rsc].NeverRan = true
	}
	return &r, nil
}

// neverRan reports whether it is certain that no part of a resource runs on this node, even if its stop fails.
func (w *Worker) neverRan(o api.Order) bool {
	return o.Class != "stonith" && w.neverRanHere(o.Rsc)
}

func (w *Worker) neverRanHere(rsc string) bool {
	l := w.runs[rsc]
	return l == nil || l.over || l.NeverRan
}
