package crmd

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/crmd/archive"
	"github.com/holdfast-ha/holdfast/crmd/executor"
	"github.com/holdfast-ha/holdfast/crmd/internal/inspect"
	"github.com/holdfast-ha/holdfast/crmd/internal/readiness"
	"github.com/holdfast-ha/holdfast/internal/cibsecret"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// wireReadiness connects the readiness check.
func (d *Daemon) wireReadiness() {
	d.readiness = readinessChecks{node: d.node, snaps: &d.snaps, file: &d.file, tasks: &d.tasks, client: d.peers.Client,
		certificates: d.certificates.vitals, attributes: d.control.queryAttribute,
		inspector: inspect.Inspector{Node: d.node, SecretsDir: cmp.Or(d.cfg.Executor.SecretsDir, cibsecret.Dir),
			Corosync: d.corosync, Fencer: ipc.NewClient(d.cfg.Dirs.Socket("fenced")),
			FindAgent: func(ctx context.Context, n readiness.Need) string {
				return d.exec.CheckInstalled(ctx, n.Agent.Class, n.Agent.Provider, n.Agent.Type)
			},
			RunAgent: func(ctx context.Context, n readiness.Need, task string) (lrm.RC, string, error) {
				return runAgent(ctx, d.exec, n, task)
			},
			ListDurations: func() []api.OperationTime { return listDurations(d.archive) }}}
}

// runAgent runs an action that changes nothing. By the OCF standard, validate-all checks the host at level 10.
func runAgent(ctx context.Context, e *executor.Executor, n readiness.Need, task string) (lrm.RC, string, error) {
	params := maps.Clone(n.Params)
	if task == "validate-all" {
		params["OCF_CHECK_LEVEL"] = "10"
	}
	a := e.ByHand(ctx, executor.Op{Rsc: n.Owner, Class: n.Agent.Class, Provider: n.Agent.Provider, Type: n.Agent.Type,
		Task: task, Params: params})
	if a.Status != lrm.Done {
		return a.RC, "", errors.New(cmp.Or(a.ExitReason, a.Status.String()))
	}
	lines := strings.Split(strings.TrimSpace(a.Stderr), "\n")
	return a.RC, cmp.Or(a.ExitReason, lines[len(lines)-1], a.RC.String()), nil
}

// maxMeasured bounds the incidents that are read for the durations of their actions.
const maxMeasured = 32

// listDurations returns how long the newest start and promotion of each resource have taken.
func listDurations(a *archive.Archive) (list []api.OperationTime) {
	heads := slices.DeleteFunc(a.List(), func(in api.Incident) bool { return len(in.Resources) == 0 })
	seen := map[[2]string]bool{}
	for _, head := range heads[:min(len(heads), maxMeasured)] {
		in, _ := a.Get(head.ID) // an unreadable incident has no actions
		for _, x := range slices.Backward(in.Actions) {
			key := [2]string{model.BaseName(x.Subject), x.Kind}
			if x.OK && (x.Kind == "start" || x.Kind == "promote") && !seen[key] {
				seen[key] = true
				list = append(list, api.OperationTime{Resource: key[0], Task: x.Kind, Took: max(x.Done-x.At, 0)})
			}
		}
	}
	return list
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
