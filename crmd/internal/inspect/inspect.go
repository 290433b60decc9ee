// Package inspect gathers the facts about this node that the readiness check judges.
package inspect

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/crmd/internal/readiness"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// Inspector checks one node. It changes nothing there.
type Inspector struct {
	Node string
	// Root is the root of the file system, "" unless a test has its own.
	Root             string
	SecretsDir       string
	Corosync, Fencer *ipc.Client
	// FindAgent returns why an agent cannot be run.
	FindAgent func(ctx context.Context, need readiness.Need) string
	// RunAgent runs validate-all or monitor. An error means that the agent has not answered.
	RunAgent func(ctx context.Context, need readiness.Need, task string) (rc lrm.RC, reason string, err error)
	// ListDurations reads the incident archive.
	ListDurations func() []api.OperationTime

	mu sync.Mutex
	// running are the checks that have not returned, for example because of a hung mount. None is started twice.
	running map[string]*check
}

// Request says what is checked.
type Request struct {
	Needs []readiness.Need
	File  *clusterfile.File
	View  *api.View
	Booth []string // the config parameters of the booth-site resources
	// Active also runs the agents, tests the fence devices and connects to the ports of the other members.
	Active bool
	// Proposal identifies the configuration that Needs come from, "" for the one in effect. A proposal's agents run.
	Proposal string
}

// check is one step of an inspection. apply is set before done is closed.
type check struct {
	done  chan struct{}
	apply func(*api.NodeFacts)
}

// checkTimeout ends a check that outlives its request.
const checkTimeout = 20 * time.Second

// start runs a check in the background, or joins the one of that name that is still running.
func (i *Inspector) start(ctx context.Context, name string, run func(context.Context) func(*api.NodeFacts)) *check {
	i.mu.Lock()
	defer i.mu.Unlock()
	if c := i.running[name]; c != nil {
		return c
	}
	if i.running == nil {
		i.running = map[string]*check{}
	}
	c := &check{done: make(chan struct{})}
	i.running[name] = c
	go func() {
		ctx, cancel := context.WithTimeout(ctx, checkTimeout)
		defer cancel()
		c.apply = run(ctx)
		i.mu.Lock()
		defer i.mu.Unlock()
		delete(i.running, name)
		close(c.done)
	}()
	return c
}

// Inspect returns what it has found within a time, and names the checks that have not finished. A check that has begun
// continues until ctx ends, because an interrupted fence agent may leave a session open on its BMC.
func (i *Inspector) Inspect(ctx context.Context, r Request, within time.Duration) api.NodeFacts {
	wait, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	var names []string
	var checks []*check
	start := func(name string, run func(context.Context) func(*api.NodeFacts)) {
		names, checks = append(names, name), append(checks, i.start(ctx, r.Proposal+name, run))
	}
	start("agents, files and interfaces", func(ctx context.Context) func(*api.NodeFacts) { return i.checkHost(ctx, r) })
	start("links", i.askCorosync)
	if len(r.Booth) > 0 {
		start("booth", func(context.Context) func(*api.NodeFacts) { return i.readBooth(r) })
	}
	facts := api.NodeFacts{Node: i.Node}
	i.askFencer(wait, &facts)
	if r.Active {
		start("ports", func(ctx context.Context) func(*api.NodeFacts) { return i.checkPorts(ctx, r) })
		for _, id := range devicesOf(facts.Fencing) {
			start("a test of fence device "+id, func(ctx context.Context) func(*api.NodeFacts) {
				return i.testDevice(ctx, id)
			})
		}
		start("the durations of past starts", func(context.Context) func(*api.NodeFacts) {
			durations := i.ListDurations()
			return func(f *api.NodeFacts) { f.Durations = durations }
		})
	}
	if r.Active || r.Proposal != "" {
		i.startAgents(wait, r, start)
	}
	var late []string
	for k, c := range checks {
		select {
		case <-c.done:
		case <-wait.Done():
		}
		select {
		case <-c.done:
			c.apply(&facts)
		default:
			late = append(late, names[k])
		}
	}
	if len(late) > 0 {
		facts.Unchecked = append(facts.Unchecked,
			fmt.Sprintf("not finished within %s: %s", within, abridge(late)))
	}
	return facts
}

// maxLate bounds the unfinished checks that are named.
const maxLate = 12

func abridge(names []string) string {
	if len(names) > maxLate {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxLate], ", "), len(names)-maxLate)
	}
	return strings.Join(names, ", ")
}

func (i *Inspector) askCorosync(ctx context.Context) func(*api.NodeFacts) {
	var links []api.LinkStatus
	err := i.Corosync.Call(ctx, http.MethodGet, api.PathLinks, nil, &links)
	device := &api.QdeviceStatus{}
	if i.Corosync.Call(ctx, http.MethodGet, api.PathQdevice, nil, device) != nil {
		device = nil // none is configured
	}
	return func(f *api.NodeFacts) {
		f.Links, f.QuorumDevice = links, device
		if err != nil {
			f.Unchecked = append(f.Unchecked, "links: "+err.Error())
		}
	}
}

func (i *Inspector) askFencer(ctx context.Context, f *api.NodeFacts) {
	var health api.FenceHealth
	var status api.FenceStatus
	err := i.Fencer.Call(ctx, http.MethodGet, api.PathFenceHealth, nil, &health)
	if err == nil {
		err = i.Fencer.Call(ctx, http.MethodGet, api.PathFenceStatus, nil, &status)
	}
	switch {
	case err == nil:
		f.Fencing, f.Guarded = &health, status.Guarded
	case ctx.Err() != nil: // a slow answer is no evidence against the node's devices
		f.Unchecked = append(f.Unchecked, "the fence devices, because fenced has not answered in time")
	default:
		f.FencerError = err.Error()
	}
}
