package crmd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/crmd/executor"
	"github.com/holdfast-ha/holdfast/crmd/internal/inspect"
	"github.com/holdfast-ha/holdfast/crmd/internal/readiness"
	"github.com/holdfast-ha/holdfast/internal/cibsecret"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/sched"
)

// wireReadiness connects the readiness check.
func (d *Daemon) wireReadiness() {
	d.readiness = readinessChecks{node: d.node, snaps: &d.snaps, file: &d.file, tasks: &d.tasks, client: d.peers.Client,
		certificates: d.certificates.vitals,
		inspector: inspect.Inspector{Node: d.node, SecretsDir: cmp.Or(d.cfg.Executor.SecretsDir, cibsecret.Dir),
			Corosync: d.corosync, Fencer: ipc.NewClient(d.cfg.Dirs.Socket("fenced")),
			FindAgent: func(ctx context.Context, n readiness.Need) string {
				return d.exec.CheckInstalled(ctx, n.Agent.Class, n.Agent.Provider, n.Agent.Type)
			},
			Validate: func(ctx context.Context, n readiness.Need) string { return validateAgent(ctx, d.exec, n) }}}
}

// validateAgent runs validate-all. Only "not installed" counts: agents report other errors also for what merely is not
// there yet on a node that does not run the resource.
func validateAgent(ctx context.Context, e *executor.Executor, n readiness.Need) string {
	a := e.ByHand(ctx, executor.Op{Rsc: n.Owner, Class: n.Agent.Class, Provider: n.Agent.Provider, Type: n.Agent.Type,
		Task: "validate-all", Params: n.Params})
	if a.Status != lrm.Done || a.RC != lrm.RCNotInstalled {
		return ""
	}
	lines := strings.Split(strings.TrimSpace(a.Stderr), "\n")
	return "validate-all of " + n.Name + " reports: " + cmp.Or(a.ExitReason, lines[len(lines)-1], a.RC.String())
}

// listNeeds returns what the configuration and the detectors' hooks need on a node.
func listNeeds(doc *cibxml.Element, file *config, node string) (needs []readiness.Need, unchecked []string) {
	defer func() {
		if recover() != nil {
			needs, unchecked = nil, []string{"the resources, because the scheduler crashed on this CIB"}
		}
	}()
	if doc != nil {
		m := sched.Parse(sched.Input{Doc: doc, Now: time.Now().Unix(), Zone: time.Local})
		needs, unchecked = readiness.ListNeeds(m, node)
	}
	for _, name := range slices.Sorted(maps.Keys(file.watch.Detect)) {
		if hook := file.watch.Detect[name].Action.Hook; hook != "" {
			p := api.Prerequisite{Kind: api.NeedsAlert, Owner: "the hook of " + name, Name: hook}
			needs = append(needs, readiness.Need{Prerequisite: p})
		}
	}
	return needs, unchecked
}

// describeQuorum returns the member that breaks a tie, and how long the quorum device needs to detect a dead node.
func describeQuorum(q *clusterfile.Quorum, v *api.View) (tieBreaker api.NodeID, deviceDelay int64) {
	if q.TieBreaker == clusterfile.TieBreakerHighest {
		tieBreaker = v.Members[len(v.Members)-1].ID
	} else if i := slices.IndexFunc(q.TieBreakerNodes, v.Has); i >= 0 {
		tieBreaker = q.TieBreakerNodes[i]
	}
	if q.Device != nil { // the server waits for 1.5 heartbeats, which come every 0.8 timeouts
		deviceDelay = q.Device.Timeout.Milliseconds() * 12 / 10
	}
	return tieBreaker, deviceDelay
}
