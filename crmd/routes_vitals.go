package crmd

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/rights"
	"github.com/holdfast-ha/holdfast/crmd/supervision"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/vitals/detect"
	"github.com/holdfast-ha/holdfast/vitals/observer"
)

// vitalsRoutes tell how the nodes are doing.
type vitalsRoutes struct {
	dc         toDC
	control    *control
	file       *clusterFile
	observer   *observer.Observer
	supervisor *supervision.Supervisor
}

// alarms are every node's, as this one knows them.
func (v vitalsRoutes) alarms(r *http.Request) (any, error) {
	sight, err := v.dc.sight(r)
	if err != nil {
		return nil, err
	}
	nodes := rights.Keep(v.dc.completeAlarms(r.Context(), v.observer.Nodes()), func(n api.NodeAlarms) bool {
		removed := n.Node != v.dc.node && v.file.load().Node(n.Node) == nil
		return sight.Node(n.Node) && !removed
	})
	for i := range nodes {
		nodes[i].Alarms, nodes[i].Ended = sight.Alarms(nodes[i].Alarms), sight.Alarms(nodes[i].Ended)
	}
	return api.AlarmStatus{Node: v.dc.node, Nodes: nodes}, nil
}

// vitalsSpan is how many seconds of vitals are given unless the request says otherwise, vitalsTimeout how long
// another node may take to give its own.
const (
	vitalsSpan    = 60
	vitalsTimeout = time.Second
)

// vitals are a node's samples, of another one with the digests that this node holds.
func (v vitalsRoutes) vitals(r *http.Request) (any, error) {
	seconds := vitalsSpan
	if s := r.URL.Query().Get("since"); s != "" {
		n, err := strconv.Atoi(s)
		if err != nil || n < 0 {
			return nil, ipc.Errorf(api.CodeUsage, "since is %q, must be a number of seconds", s)
		}
		seconds = n
	}
	sight, err := v.dc.sight(r)
	if err != nil {
		return nil, err
	}
	node := r.URL.Query().Get("node")
	if node == "" || node == v.dc.node {
		host := v.observer.Host()
		out := api.VitalsReport{Node: v.dc.node, Host: &host}
		for _, x := range v.observer.Samples(time.Now().Add(-time.Duration(seconds) * time.Second).UnixMilli()) {
			sample := *x
			sample.Processes = rights.Keep(x.Processes, func(p api.ProcessVitals) bool { return sight.Sees(p.Resource) })
			sample.Degraded = rights.Keep(x.Degraded, func(d api.DegradedResource) bool { return sight.Sees(d.Resource) })
			if !sight.All() {
				sample.Risks = nil
			}
			out.Samples = append(out.Samples, sample)
		}
		return out, nil
	}
	if v.file.load().Node(node) == nil {
		return nil, ipc.Errorf(api.CodeNoSuchObject, "there is no node %s", node)
	}
	if watcher := v.dc.findWatcher(node); watcher != "" {
		if out, ok := fetchFrom[api.VitalsReport](r.Context(), v.dc, watcher, r.URL.RequestURI()); ok {
			return out, nil
		}
	}
	out, err := v.vitalsOf(r.Context(), node, seconds)
	if err != nil {
		out = api.VitalsReport{Node: node, Silent: err.Error()}
	}
	out.Digests = v.observer.Digests(node, seconds) // also those from before it was lost
	return out, nil
}

func (v vitalsRoutes) vitalsOf(ctx context.Context, node string, seconds int) (out api.VitalsReport, err error) {
	ctx, cancel := context.WithTimeout(ctx, vitalsTimeout)
	defer cancel()
	path := fmt.Sprintf("%s%s?since=%d", pathClient, api.PathVitals, seconds)
	err = v.dc.client(node).Call(ctx, http.MethodGet, path, nil, &out)
	return out, err
}

// detectors are all detectors with this node's settings.
func (v vitalsRoutes) detectors(*http.Request) (any, error) {
	cfg := v.file.load().watch.Detect
	var out []api.DetectorStatus
	for _, r := range detect.Rules() {
		set, ok := cfg[r.Name]
		if !ok {
			set, _ = detect.Default(r.Name)
		}
		s := api.DetectorStatus{Name: r.Name, Title: r.Title, Doc: r.Doc, Enabled: set.Enabled, Raise: set.Raise.Milliseconds(),
			Clear: set.Clear.Milliseconds(), Thresholds: set.Limits, Advice: r.Advice}
		if a := set.Action; !a.None() {
			if a.Attribute != "" {
				s.Action = a.Attribute + "=" + a.Value
			}
			if a.Hook != "" {
				s.Action += " " + a.Hook
			}
			s.Action += " from " + a.From
		}
		out = append(out, s)
	}
	return out, nil
}

// throttle is what limits each node and why; the DC knows the limits, each node its own inputs.
func (v vitalsRoutes) throttle(r *http.Request) (any, error) {
	sight, err := v.dc.sight(r)
	if err != nil {
		return nil, err
	}
	return runOnDC(v.dc, r, nil, func(ctx context.Context) (api.ThrottleStatus, error) {
		t, err := loop.Ask(ctx, v.control.calls, func() api.ThrottleStatus { return v.control.machine.Throttle(time.Now()) })
		if err != nil {
			return t, err
		}
		var all sync.WaitGroup
		for i := range t.Nodes {
			n := &t.Nodes[i]
			n.Waiting = rights.Keep(n.Waiting, func(w api.ThrottleWaiter) bool { return sight.Operation(w.Action) })
			if n.Node == v.dc.node {
				n.Inputs = v.observer.Throttle().Inputs
				continue
			}
			if r.URL.Query().Get("inputs") == "false" {
				continue
			}
			all.Go(func() {
				// A node that does not answer is shown without its inputs.
				if x, err := v.vitalsOf(ctx, n.Node, 2); err == nil && len(x.Samples) > 0 {
					n.Inputs = x.Samples[len(x.Samples)-1].Throttle.Inputs
				}
			})
		}
		all.Wait()
		return t, nil
	})
}

// supervised says how each resource's processes are watched here, or on another node.
func (v vitalsRoutes) supervised(r *http.Request) (any, error) {
	var out []api.Supervision
	if elsewhere, err := v.dc.from(r, api.PathSupervise, &out); elsewhere {
		return &out, err
	}
	sight, err := v.dc.sight(r)
	if err != nil {
		return nil, err
	}
	list, err := v.supervisor.Report(r.Context())
	return rights.Keep(list, func(s api.Supervision) bool { return sight.Sees(s.Resource) }), err
}
