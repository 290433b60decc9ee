package controller

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/sched/graph"
	"github.com/holdfast-ha/holdfast/vitals/throttle"
)

var update = flag.Bool("update", false, "rewrite the transcripts in testdata")

// TestScripts runs testdata/*.txt. A line that begins with a verb is an input. The indented lines after it are the outputs
// of the controller. `go test -update` rewrites them.
func TestScripts(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	for _, f := range files {
		t.Run(strings.TrimSuffix(filepath.Base(f), ".txt"), func(t *testing.T) {
			raw, err := os.ReadFile(f)
			if err != nil {
				t.Fatal(err)
			}
			got := runScript(t, string(raw))
			if *update {
				if err := os.WriteFile(f, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
				return
			}
			if got != string(raw) {
				t.Errorf("transcript differs; got:\n%s", got)
			}
		})
	}
}

// world is a controller, and what a script knows about it.
type world struct {
	t     *testing.T
	m     *Machine
	now   time.Time
	start time.Time
	nodes []string
	keys  map[string]string // "NODE OPKEY" or "fence TARGET" -> transition key or request id
	runs  int
	saved *cibxml.Element
	// relations and unmanaged are those of the next plans.
	relations Relations
	unmanaged []string
	// Settings of the next "cluster".
	watchdog bool
	maxGroup int
}

func (w *world) run() int { number, _ := w.m.plans.LastRun(); return number }

func (w *world) reason() string { _, reason := w.m.plans.LastRun(); return reason }

func runScript(t *testing.T, text string) string {
	w := &world{t: t, start: time.Unix(100000, 0), keys: make(map[string]string)}
	w.now = w.start
	var out strings.Builder
	for _, line := range strings.Split(strings.TrimRight(text, "\n"), "\n") {
		if strings.HasPrefix(line, "    ") {
			continue
		}
		out.WriteString(line + "\n")
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		answers := w.verb(strings.Fields(line))
		if d := w.m.Deadline(); !d.IsZero() && !d.After(w.now) {
			t.Errorf("after %q the controller wants to be woken at once, for ever", line)
		}
		for _, o := range answers {
			if s := w.describe(o); s != "" {
				out.WriteString("    " + s + "\n")
			}
		}
	}
	return out.String()
}

// arg is the value of NAME=VALUE among the words, or the fallback.
func arg(words []string, name, fallback string) string {
	for _, x := range words {
		if v, ok := strings.CutPrefix(x, name+"="); ok {
			return v
		}
	}
	return fallback
}

func list(s string) []string { return strings.FieldsFunc(s, func(r rune) bool { return r == ',' }) }

func (w *world) verb(f []string) []Output {
	switch f[0] {
	case "cluster": // cluster SELF NODE...
		w.nodes = f[2:]
		cfg := Config{Node: f[1], ID: w.id(f[1]), UUID: "uuid", Version: "1.0", FeatureSet: "3.16.1", Throttle: ThrottleChanged{All: throttle.Default()}, Times: DefaultTimes()}
		cfg.Watchdog, cfg.MaxGroup = w.watchdog, w.maxGroup
		w.m = New(cfg)
		return w.m.Step(w.now, ConfigChanged{w.config(nil)})
	case "options": // options NAME=VALUE...
		return w.m.Step(w.now, ConfigChanged{w.config(f[1:])})
	case "view":
		return w.m.Step(w.now, ViewChanged{w.view(f[1:])})
	case "raft":
		n := func(name string) uint64 { v, _ := strconv.ParseUint(arg(f, name, "1"), 10, 64); return v }
		return w.m.Step(w.now, RaftChanged{RaftState{Leader: arg(f, "leader", ""), Learners: list(arg(f, "learners", "")),
			Voters: list(arg(f, "voters", strings.Join(w.nodes, ","))), Volatile: list(arg(f, "volatile", "")),
			Epoch: n("epoch"), Term: n("term"), Started: true, Last: Progress{Epoch: n("epoch"), Term: n("term"), Index: n("index")}}})
	case "progress": // progress NODE index=N
		i, _ := strconv.ParseUint(arg(f, "index", "1"), 10, 64)
		return w.m.Step(w.now,
			PeerProgress{Node: f[1], Progress: Progress{1, 1, i}, Volatile: arg(f, "volatile", "") != ""})
	case "expect-state": // expect-state STATE
		if got := w.m.State(); got != f[1] {
			w.t.Errorf("after %v the state is %s, want %s", w.now.Sub(w.start), got, f[1])
		}
		return nil
	case "give-up":
		return w.m.Step(w.now, GivenUp{f[1:]})
	case "enlisted":
		return w.answerJoins(f)
	case "mirrored": // mirrored DC [index=N]: it sends its status, and how far the log is committed
		i, _ := strconv.ParseUint(arg(f, "index", "0"), 10, 64)
		return w.m.Step(w.now, Mirrored{DC: f[1], Status: w.m.cluster.Status.XML(), Committed: Progress{w.m.cluster.Raft.Epoch, w.m.cluster.Raft.Term, i}})
	case "fenced-elsewhere": // fenced-elsewhere NODE: the mirrored status shows it as down
		w.m.cluster.EditStatus(f[1]).Update(livestatus.Stopped("fenced"))
		return nil
	case "met": // met NODE: it was online before crmd restarted
		return w.m.Step(w.now, Remembered{append(w.m.Met(), Met{Node: f[1], Incarnation: 1})})
	case "refused", "declined": // refused NODE WHY...: its crmd is not reached; declined NODE WHY...: that is its answer
		return w.m.Step(w.now, EnlistResult{Node: f[1], Err: fmt.Errorf("%s", strings.Join(f[2:], " ")),
			IsRefusal: f[0] == "declined"})
	case "crm-gone":
		return w.m.Step(w.now, CRMGone{Node: f[1], Session: "s1", Reason: strings.Join(f[2:], " ")})
	case "planned": // planned [batch=N] [ACTION...], ACTION = TASK:RSC@NODE[:INTERVALMS][!ONFAIL][<INPUT+INPUT], for stonith ACTION as RSC and priority-fencing-delay in s as INTERVALMS; inputs by position from 1
		return w.m.Step(w.now, Planned{Run: w.run(), Graph: w.graph(f[1:]), Load: map[string]int{"n1": 5, "n2": 1},
			Relations: w.relations, Unmanaged: w.unmanaged})
	case "unmanaged": // unmanaged [NODE...]: the next plans find unmanaged resources active there
		w.unmanaged = f[1:]
		return nil
	case "known-down":
		return []Output{Note{Kind: "=", Text: fmt.Sprint(join.ReportDown(w.m.cluster, w.m.incarnations))}}
	case "left-active":
		return []Output{Note{Kind: "=", Text: fmt.Sprint(ListLeftActive(w.m))}}
	case "boot": // this node boots, and knows only the cluster-wide attributes
		saved := slices.DeleteFunc(w.m.OwnAttrs(), func(e attrs.Entry) bool { return e.Node != api.ClusterScope })
		w.verb(append([]string{"cluster", w.m.cluster.Node}, w.nodes...))
		return w.m.Step(w.now, AttrReceived{saved})
	case "related": // related RSC...: constraints connect these, and no others
		w.relations.Components = make(map[string]string)
		for _, rsc := range f[1:] {
			w.relations.Components[rsc] = f[1]
		}
		return nil
	case "restart": // this crmd restarts, and knows only what it has saved
		met := w.m.Met()
		return append(w.verb(append([]string{"cluster", w.m.cluster.Node}, w.nodes...)), w.m.Step(w.now, Remembered{met})...)
	case "refresh": // refresh [node=NODE]
		req := api.CleanupRequest{Node: arg(f, "node", ""), Refresh: true}
		return w.m.Step(w.now, Cleanup{Ticket: 3, Request: req})
	case "result": // result NODE OPKEY rc=N [status=N] [seq=N] [as=last_failure]
		return w.m.Step(w.now, NodeReported{w.result(f)})
	case "deleted": // deleted NODE RSC: the node confirms the end of a history
		w.runs++
		return w.m.Step(w.now, NodeReported{api.Updates{Node: f[1], Session: "s1", Mode: "negligible",
			Updates: []api.NodeUpdate{{Seq: uint64(w.runs), Rsc: f[2], Event: &api.OpEvent{Rsc: f[2], Op: lrm.Op{Task: "delete", CallID: -1}}}}}})
	case "cleared": // cleared NODE RSC: the node has forgotten the failure of a resource that is stopped
		w.runs++
		history := cibxml.New("lrm_resource", "id", f[2], "class", "ocf", "provider", "pacemaker", "type", "Dummy")
		return w.m.Step(w.now, NodeReported{api.Updates{Node: f[1], Session: "s1", Mode: "negligible", Updates: []api.NodeUpdate{{Seq: uint64(w.runs), Rsc: f[2], XML: history.Compact()}}}})
	case "fence-done": // fence-done TARGET ok|REASON [incarnation=N, when it is not the last request] [overlapped=N took=D]
		r := api.FenceResult{Delegate: "n2", Action: "reboot", Reason: strings.Join(f[2:], " ")}
		if f[2] != "ok" {
			r.Status, r.RC = int(lrm.Timeout), 1
		}
		if later, err := strconv.ParseUint(arg(f, "overlapped", ""), 10, 64); err == nil {
			took, _ := time.ParseDuration(arg(f, "took", ""))
			r.Effect, r.Done = &api.FenceEffect{Overlapped: api.Incarnation(later)}, took.Milliseconds()
		}
		return w.m.Step(w.now, FenceDone{ID: w.keys["fence "+f[1]+arg(f, "incarnation", "")], Result: r})
	case "history": // history TARGET incarnation=N [action=on]: an entry that fenced had while nobody listened
		inc, _ := strconv.ParseUint(arg(f, "incarnation", "1"), 10, 64)
		return w.m.Step(w.now, FenceHistory{[]api.FenceEvent{{ID: "y", Target: f[1], State: arg(f, "state", "done"), Action: arg(f, "action", "off"), Client: "stonith_admin.7",
			Incarnation: api.Incarnation(inc), Result: api.FenceResult{Delegate: "n1"}}}})
	case "fenced-by-other":
		return w.m.Step(w.now, FenceHappened{api.FenceEvent{ID: "x", Target: f[1], State: "done", Action: "off", Client: "stonith_admin.7", Result: api.FenceResult{Delegate: "n3"}}})
	case "attr": // attr NODE NAME VALUE [dampen=MS]
		dampen, _ := strconv.ParseInt(arg(f, "dampen", "-1"), 10, 64)
		u := api.AttrUpdate{Op: "update", Node: f[1], Name: f[2], Value: f[3], Dampen: dampen}
		return w.m.Step(w.now, AttrRequest{Ticket: 1, Update: u})
	case "repeated": // repeated NODE NAME VALUE: a node that is back repeats its attribute
		return w.m.Step(w.now, AttrReceived{repeated(f[1], f[2]+":"+f[3])})
	case "property": // property NAME VALUE
		nv := cibxml.New("nvpair", "id", "cib-bootstrap-options-"+f[1], "name", f[1], "value", f[2])
		in := cibxml.New("crm_config").Append(cibxml.New("cluster_property_set", "id", "cib-bootstrap-options").Append(nv))
		return w.m.Step(w.now, CIBCommand{Ticket: 9, Command: cib.Command{Op: cib.OpModify, Section: "crm_config", AllowCreate: true, Input: in}})
	case "remove": // remove NODE from the configuration
		in := cibxml.New("node", "id", w.id(f[1]).String())
		return w.m.Step(w.now, CIBCommand{Ticket: 9, Command: cib.Command{Op: cib.OpDelete, Section: "nodes", Input: in}})
	case "cib": // cib OP SECTION [XML]: a client's write; SECTION - is the whole document, a path an XPath
		c := cib.Command{Op: cib.Op(f[1]), Section: strings.Trim(f[2], "-"), AllowCreate: true}
		if strings.HasPrefix(f[2], "/") {
			c.Section, c.XPath, c.All = "", f[2], true
		}
		c.Input, _ = cibxml.Parse(strings.Join(f[3:], " "))
		return w.m.Step(w.now, CIBCommand{Ticket: 9, Command: c})
	case "save": // the whole CIB as it is now
		w.saved = w.m.Document()
		return nil
	case "restore": // restore [SECTION...]: put it back without these sections
		doc := cib.WithAttrs(w.saved, "epoch", strconv.Itoa(cib.VersionOf(w.m.writes.Head()).Epoch+10))
		for _, s := range f[1:] {
			if e := cib.Section(doc, s); s == "status" {
				doc = cib.WithStatus(doc, nil)
			} else {
				doc = cib.WithConfiguration(doc, doc.Child("configuration").WithChild(e, cibxml.New(s)))
			}
		}
		return w.m.Step(w.now, CIBCommand{Ticket: 9, Command: cib.Command{Op: cib.OpReplace, Input: doc}})
	case "nodes": // the entries of nodes in the committed configuration
		return []Output{Note{Kind: "=", Text: w.m.cluster.Config.Child("configuration").Child("nodes").Compact()}}
	case "value": // value PROPERTY in the committed configuration
		return []Output{Note{Kind: "=", Text: cib.Option(cib.Section(w.m.cluster.Config, "crm_config"), f[1])}}
	case "committed": // committed [WHY]: every proposal so far is, or has failed
		out, head, failed := []Output(nil), w.m.writes.Head(), error(nil)
		if len(f) > 1 {
			head, failed = w.m.cluster.Config, errors.New(strings.Join(f[1:], " "))
		}
		for _, id := range w.m.writes.ListQueued() {
			out = append(out, w.m.Step(w.now, Committed{ID: id, Err: failed})...)
		}
		return append(out, w.m.Step(w.now, ConfigChanged{head})...)
	case "cleanup":
		return w.m.Step(w.now, Cleanup{Ticket: 3, Request: api.CleanupRequest{Resource: f[1]}})
	case "after": // after DURATION
		d, err := time.ParseDuration(f[1])
		if err != nil {
			w.t.Fatal(err)
		}
		return w.pass(w.now.Add(d))
	case "show": // show NODE...: node states
		for _, node := range f[1:] {
			n := w.m.cluster.Status.XML().Find("node_state", w.id(node).String())
			text := "nothing is known of " + node
			if n != nil {
				text = strings.TrimSpace(n.Format(cibxml.Style{}))
			}
			w.m.out = append(w.m.out, Note{Kind: "=", Text: text})
		}
		out := w.m.out[len(w.m.out)-len(f)+1:]
		return out
	}
	w.t.Fatalf("unknown verb %s", f[0])
	return nil
}

// pass wakes the controller at each of its deadlines until then.
func (w *world) pass(until time.Time) []Output {
	var out []Output
	for range 1000 {
		d := w.m.Deadline()
		if d.IsZero() || d.After(until) {
			break
		}
		w.now = d
		out = append(out, w.m.Step(w.now, Wake{})...)
	}
	w.now = until
	return append(out, w.m.Step(w.now, Wake{})...)
}

func (w *world) id(node string) api.NodeID { return api.NodeID(slices.Index(w.nodes, node) + 1) }

func (w *world) config(options []string) *cibxml.Element {
	set := cibxml.New("cluster_property_set", "id", "cib-bootstrap-options")
	for _, o := range append([]string{"have-watchdog=false", "dc-version=1.0", "cluster-infrastructure=corosync", "cluster-name=shop"}, options...) {
		n, v, _ := strings.Cut(o, "=")
		set.Append(cibxml.New("nvpair", "id", "o-"+n, "name", n, "value", v))
	}
	nodes := cibxml.New("nodes")
	for _, n := range w.nodes {
		nodes.Append(cibxml.New("node", "id", w.id(n).String(), "uname", n))
	}
	conf := cibxml.New("configuration").Append(cibxml.New("crm_config").Append(set), nodes, cibxml.New("resources"), cibxml.New("constraints"))
	return cibxml.New("cib", "crm_feature_set", "3.16.1", "validate-with", "pacemaker-3.9", "epoch", "5", "num_updates", "0", "admin_epoch", "0").Append(conf)
}

func (w *world) graph(actions []string) *graph.Graph {
	g := &graph.Graph{ClusterDelayMs: 60000, StonithTimeoutMs: 60000}
	if batch := arg(actions, "batch", ""); batch != "" {
		g.BatchLimitN, _ = strconv.Atoi(batch)
		actions = actions[1:]
	}
	for i, text := range actions {
		spec, inputs, _ := strings.Cut(text, "<")
		spec, onFail, _ := strings.Cut(spec, "!")
		task, rest, _ := strings.Cut(spec, ":")
		rsc, at, _ := strings.Cut(rest, "@")
		node, interval, _ := strings.Cut(at, ":")
		a := &graph.Action{ID: i + 1, Kind: graph.Resource, Task: task, Node: node, Key: fmt.Sprintf("%s_%s_%s", rsc, task, max(interval, "0")),
			Attrs: []cibxml.Attr{{Name: "CRM_meta_timeout", Value: "20000"}}}
		if interval != "" {
			name := "CRM_meta_interval"
			if task == graph.TaskFence {
				name = "CRM_meta_priority_fencing_delay"
			}
			a.Attrs = append(a.Attrs, cibxml.Attr{Name: name, Value: interval})
		}
		if onFail != "" {
			a.Attrs = append(a.Attrs, cibxml.Attr{Name: "CRM_meta_on_fail", Value: onFail})
		}
		switch task {
		case graph.TaskFence, graph.TaskShutdown:
			a.Kind, a.Key = graph.Cluster, task+"-"+node
			if rsc != "" { // stonith:ACTION@NODE
				a.Attrs = append(a.Attrs, cibxml.Attr{Name: "CRM_meta_stonith_action", Value: rsc}, cibxml.Attr{Name: "CRM_meta_digests_all", Value: "dev:fence_scsi:all,"},
					cibxml.Attr{Name: "CRM_meta_digests_secure", Value: "dev:fence_scsi:secure,"})
			}
		default:
			a.Resource = &graph.Primitive{ID: rsc, Class: "ocf", Provider: "pacemaker", Type: "Dummy"}
			if rsc == "device" {
				a.Resource.Class, a.Resource.Provider, a.Resource.Type = "stonith", "", "fence_ipmilan"
			}
		}
		s := &graph.Synapse{ID: i, Action: a}
		for _, in := range strings.FieldsFunc(inputs, func(r rune) bool { return r == '+' }) {
			n, _ := strconv.Atoi(in)
			s.Inputs = append(s.Inputs, g.Synapses[n-1].Action)
		}
		g.Synapses = append(g.Synapses, s)
	}
	return g
}

func (w *world) result(f []string) api.Updates {
	node, opKey := f[1], f[2]
	rsc, task, interval, err := lrm.ParseOpKey(opKey)
	if err != nil {
		w.t.Fatal(err)
	}
	n := func(name string) int { v, _ := strconv.Atoi(arg(f, name, "0")); return v }
	key := arg(f, "key", w.keys[node+" "+opKey])
	k, _ := lrm.ParseKey(key)
	op := lrm.Op{ID: rsc + "_" + arg(f, "as", "last") + "_0", Key: opKey, Task: task, IntervalMs: interval, Transition: k, RC: lrm.RC(n("rc")), Status: lrm.Status(n("status"))}
	history := cibxml.New("lrm_resource", "id", rsc, "class", "ocf", "provider", "pacemaker", "type", "Dummy").Append(op.XML())
	w.runs++
	cancelled := op.Status == lrm.Cancelled
	return api.Updates{Node: node, Session: arg(f, "session", "s1"), Mode: "negligible",
		Updates: []api.NodeUpdate{{Seq: uint64(w.runs), Rsc: rsc, XML: history.Compact(), Event: &api.OpEvent{Key: key, Rsc: rsc, Op: op, Recorded: !cancelled, Cancelled: cancelled}}}}
}
