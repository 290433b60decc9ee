// Package notify runs the programs that an administrator wants to be told of events: alert agents of the CIB and hooks of
// alarms.
package notify

import (
	"context"
	"fmt"
	"log/slog"
	"os/user"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/alert"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/envfile"
	"github.com/holdfast-ha/holdfast/internal/ocfexec"
)

// Config says where programs run.
type Config struct {
	Node     string
	Programs *ocfexec.Runner
	// Spawn runs a task until it ends; its context ends with the daemon.
	Spawn func(task func(ctx context.Context))
	Log   *slog.Logger
}

// SearchPath is where these programs find others.
const SearchPath = "/usr/sbin:/usr/bin:/sbin:/bin"

// Agents runs the alert agents of the CIB.
type Agents struct {
	cfg     Config
	began   time.Time
	dropped func()

	mu       sync.Mutex
	conf     *cibxml.Element
	view     *effective.Config // of conf, when agents were read
	agents   []alert.Agent
	queue    []call
	workers  int // goroutines that run agents
	sequence uint64
	fenced   map[string]bool // fence events that were told
	order    []string        // of fenced
}

// NewAgents makes a runner without agents. dropped is called for each alert that is dropped.
func NewAgents(cfg Config, dropped func()) *Agents {
	return &Agents{cfg: cfg, began: time.Now(), dropped: dropped, fenced: make(map[string]bool)}
}

// Configure takes the agents of a configuration.
func (a *Agents) Configure(conf *cibxml.Element) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.conf = conf
}

// refreshAgents reads the agents again if the configuration or a date rule has changed. The caller holds mu.
func (a *Agents) refreshAgents() {
	now := time.Now()
	if view := a.view.Refresh(a.conf, now); view != a.view {
		a.view, a.agents = view, alert.Read(a.conf, now)
	}
}

// wanted reports whether any agent hears of events of that kind.
func (a *Agents) wanted(kind string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refreshAgents()
	for i := range a.agents {
		if a.agents[i].Wants(&alert.Event{Kind: kind}) || kind == alert.Attribute && len(a.agents) > 0 {
			return true
		}
	}
	return false
}

// Tell runs the agents that want to hear of an event. It does not wait for them.
func (a *Agents) Tell(ev alert.Event) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refreshAgents()
	for i := range a.agents {
		agent := a.agents[i]
		if !agent.Wants(&ev) {
			continue
		}
		a.sequence++
		if !a.enqueue(call{agent, agent.Environment(&ev, a.sequence)}) {
			a.dropped()
			a.cfg.Log.Warn("dropped an alert: the queue is full", "alert", agent.ID, "kind", ev.Kind, "node", ev.Node)
		}
	}
}

func (a *Agents) run(ctx context.Context, agent alert.Agent, env []string) {
	host, _ := envfile.ReadAgentEnvironment("/") // crmd logs the bad lines when it starts
	env = envfile.Merge([]string{"PATH=" + SearchPath}, host, env)
	exit, err := a.cfg.Programs.Exec(ctx, ocfexec.Command{Path: agent.Path, Env: env, Timeout: agent.Timeout, As: haclient(), Label: "alert " + agent.ID})
	switch {
	case err != nil:
		a.cfg.Log.Warn("skipped an alert agent", "alert", agent.ID, "err", err)
	case exit.Code != 0:
		a.cfg.Log.Warn("an alert agent failed", "alert", agent.ID, "path", agent.Path, "exit", exit.Code, "timeout", exit.TimedOut, "output", strings.TrimSpace(string(exit.Stderr)))
	}
}

// haclient is the user as whom alert agents run, as in Pacemaker. nil is the user of this process, where there is no such
// user or this process is not root's.
var haclient = sync.OnceValue(func() *syscall.Credential {
	u, err := user.Lookup("hacluster")
	if err != nil || syscall.Geteuid() != 0 {
		return nil
	}
	uid, err1 := strconv.ParseUint(u.Uid, 10, 32)
	gid, err2 := strconv.ParseUint(u.Gid, 10, 32)
	if err1 != nil || err2 != nil {
		return nil
	}
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
})

// View tells of members that came and went. old is nil before the first view.
func (a *Agents) View(old, v *api.View) {
	for _, ev := range alert.Members(old, v, time.Now()) {
		a.Tell(ev)
	}
}

// Attributes tells of transient attributes that differ between two versions of the CIB. Only the DC calls it, so that every
// agent hears of them once.
func (a *Agents) Attributes(old, doc *cibxml.Element) {
	if old == nil || doc == nil || !a.wanted(alert.Attribute) {
		return
	}
	for _, ev := range alert.Attributes(old.Child("status"), doc.Child("status"), time.Now()) {
		a.Tell(ev)
	}
}

// Ended tells of an operation that has ended, but not of probes that found what was expected.
func (a *Agents) Ended(r opqueue.Result) { a.tellResult(a.cfg.Node, r) }

func (a *Agents) tellResult(node string, r opqueue.Result) {
	key, err := lrm.ParseKey(r.Op.Tag)
	if err != nil {
		return
	}
	if r.Op.Task == "monitor" && r.Op.IntervalMs == 0 && r.RC == key.TargetRC {
		return
	}
	desc, took := r.RC.String(), r.ExecMs
	if r.Status != lrm.Done {
		desc = r.Status.String()
	}
	if r.Status == lrm.Timeout && r.Op.IntervalMs > 0 {
		took = r.Op.TimeoutMs
	}
	a.Tell(alert.Event{Kind: alert.Resource, At: time.Now(), Node: node, Desc: desc, Task: r.Op.Task, RC: int(r.RC), Resource: r.Op.Rsc,
		Interval: r.Op.IntervalMs, TargetRC: int(key.TargetRC), Status: int(r.Status), ExecTime: took})
}

// maxFenced bounds the memory of fence events.
const maxFenced = 256

// Fence tells of a fence that has ended, once. Fences that ended before this crmd began were told by other nodes.
func (a *Agents) Fence(ev api.FenceEvent) {
	if ev.State != api.FenceDone && ev.State != api.FenceFailed || max(ev.At, ev.Result.Done) < a.began.UnixMilli() {
		return
	}
	if !a.first(ev.ID + " " + ev.State) {
		return
	}
	rc, outcome := 0, "OK"
	if ev.State == api.FenceFailed {
		rc, outcome = fenceErrno(lrm.Status(ev.Result.Status)), lrm.Status(ev.Result.Status).String()
		if ev.Result.Reason != "" && ev.Result.Status != int(lrm.NoFenceDevice) { // which says it all
			outcome += " (" + ev.Result.Reason + ")"
		}
	}
	by := ev.Result.Delegate
	if by == "" {
		by = "the cluster"
	}
	a.Tell(alert.Event{Kind: alert.Fencing, At: time.Now(), Node: ev.Target, Task: "st_notify_fence", RC: rc,
		Desc: fmt.Sprintf("Operation %s of %s by %s for %s@%s: %s (ref=%s)", ev.Action, ev.Target, by, ev.Client, ev.Origin, outcome, ev.ID)})
}

// first reports whether a fence event comes for the first time.
func (a *Agents) first(key string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.fenced[key] {
		return false
	}
	a.fenced[key] = true
	a.order = append(a.order, key)
	if len(a.order) > maxFenced {
		delete(a.fenced, a.order[0])
		a.order = a.order[1:]
	}
	return true
}

// fenceErrno is what agents are told of a fence that failed: a negative errno.
func fenceErrno(s lrm.Status) int {
	switch s {
	case lrm.Timeout:
		return -int(syscall.ETIME)
	case lrm.NoFenceDevice:
		return -int(syscall.ENODEV)
	case lrm.Cancelled:
		return -int(syscall.ECANCELED)
	case lrm.NotSupported:
		return -int(syscall.EOPNOTSUPP)
	}
	return -int(syscall.ENODATA)
}
