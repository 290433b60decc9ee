package database

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/interrupt"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// restartTimeout is how long each step of a rolling restart may take, unless --wait says otherwise.
const restartTimeout = 5 * time.Minute

// Restarted is what restart prints with --json.
type Restarted struct {
	Database string   `json:"database"`
	Nodes    []string `json:"nodes"` // in order
}

func restart(s *session.Session) *cobra.Command {
	pending := false
	return verb.New(verb.Verb{
		Use: "restart NAME [NODE]...", Short: "Restart the servers one at a time", Min: 1, Max: -1,
		Complete: complete.Each(complete.Found(s, databases), complete.Nodes(s)),
		Long: `The replicas restart first, then the primary, which keeps its role. After each server the command waits
until replication works again, and it stops at the first failure. A server whose configuration has an error is left
running. If a setting such as max_connections was lowered, the replicas restart once more after the primary.`,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&pending, "pending", false, "restart only the servers with settings that need it")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			if s.CIBFile != "" {
				return session.Fail(api.CodeUsage, "cannot restart servers in a CIB file")
			}
			x, err := find(ctx, s, args[0])
			if err != nil {
				return err
			}
			order, err := x.restartOrder(args[1:], pending)
			if err != nil {
				return err
			}
			done := Restarted{Database: x.name, Nodes: []string{}}
			for i := 0; i < len(order); i++ {
				if x, err = x.restartServer(ctx, s, order[i]); err != nil {
					return err
				}
				done.Nodes = append(done.Nodes, order[i])
				if order[i] == x.primary() { // a replica can lower a setting only after the primary has
					order = append(order, slices.DeleteFunc(x.pendingRestarts(), func(node string) bool {
						return !slices.Contains(order[:i], node)
					})...)
				}
			}
			if s.JSON {
				return s.PrintJSON(done)
			}
			if len(order) == 0 {
				s.Say("No server of %s needs a restart.", x.name)
			} else if left := x.pendingRestarts(); len(left) > 0 {
				s.Warn("a restart is still pending on %s; see: hcs database status %s", strings.Join(left, ", "),
					x.name)
			}
			return nil
		},
	})
}

func (x *set) pendingRestarts() (nodes []string) {
	for _, m := range x.members {
		if h, _ := x.report(m.Node); len(h.Config.PendingRestart) > 0 {
			nodes = append(nodes, m.Node)
		}
	}
	return nodes
}

// restartOrder returns the servers to restart, the primary last. It refuses before the first restart if one of them
// could not be restarted.
func (x *set) restartOrder(named []string, pending bool) (order []string, err error) {
	if x.primary() == "" {
		return nil, session.Fail(api.CodeError, "%s has no primary. Why: hcs explain %s", x.name, x.name)
	}
	var nodes []string
	for _, name := range named {
		node := edit.NodeName(x.conf, name)
		if m := x.member(node); m == nil || m.Dead {
			return nil, session.Fail(api.CodeNoSuchObject, "%s is not running on %s", x.name, name)
		}
		nodes = append(nodes, node)
	}
	var last []string
	for _, m := range x.members {
		h, ok := x.report(m.Node)
		why := ""
		switch {
		case m.Dead || nodes != nil && !slices.Contains(nodes, m.Node) || pending && len(h.Config.PendingRestart) == 0:
		case m.Term == 0:
			why = "it is being copied, rewound or recovered"
		case !ok:
			why = "its agent has not reported, or cannot restart it in place"
		case h.Login != "" && h.Login != arbitration.LoginFull:
			why = strings.Join(h.Alarms, "; ")
		case h.Config.Error != "":
			why = "it would not start again: " + h.Config.Error
		case m.Primary:
			last = append(last, m.Node)
		default:
			order = append(order, m.Node)
		}
		if why != "" {
			return nil, session.Fail(api.CodeError, "cannot restart %s on %s: %s. Nothing was restarted", x.name,
				m.Node, why)
		}
	}
	return append(order, last...), nil
}

// restartServer has the agent of a node restart its server, and returns the database when it has recovered.
func (x *set) restartServer(ctx context.Context, s *session.Session, node string) (*set, error) {
	s.Say("Restarting %s on %s.", x.name, node)
	limit := cmp.Or(s.Wait, restartTimeout)
	if err := x.requestRestart(ctx, s, node, limit); err != nil {
		return nil, err
	}
	now, why := x, "the cluster does not answer"
	if !session.Until(ctx, limit, func() bool {
		found, err := find(ctx, s, x.name)
		if err != nil {
			return false
		}
		now, why = found, found.lacksSince(x, node)
		return why == "" || now.record.Generation != x.record.Generation
	}) {
		return nil, session.Fail(api.CodeTimeout, "stopped after the restart on %s: %s", node, why)
	}
	if now.record.Generation != x.record.Generation {
		return nil, session.Fail(api.CodeError, "stopped after the restart on %s: %s was promoted meanwhile", node,
			now.record.Primary)
	}
	if h, _ := now.report(node); h.Config.Rejected != "" {
		return nil, session.Fail(api.CodeError, "%s rejects the settings: %s", node, h.Config.Rejected)
	}
	return now, nil
}

// lacksSince says what does not work yet as it did before the restart on a node, "" if everything does.
func (x *set) lacksSince(before *set, restarted string) string {
	if h, _ := x.report(restarted); h.Login == arbitration.LoginPending {
		return strings.Join(h.Alarms, "; ")
	} else if h.Config.Digest == "" {
		return restarted + " has not reported"
	}
	primary, _ := x.report(x.primary())
	for _, m := range before.members {
		was, _ := before.report(m.Node)
		h, _ := x.report(m.Node)
		sends := slices.ContainsFunc(primary.Senders, func(r arbitration.Sender) bool { return r.Node == m.Node })
		switch {
		case was.Stream == arbitration.Streaming && h.Replay != arbitration.ReplayDelayed &&
			(h.Stream != arbitration.Streaming || !sends):
			return m.Node + " is not streaming"
		case x.readiness().NetworkObstacle(m.Node) != "" && before.readiness().NetworkObstacle(m.Node) == "":
			return m.Node + " " + x.readiness().NetworkObstacle(m.Node)
		case m.Node == restarted && primary.ProbeOf(m.Node, x.record.Generation).Result == arbitration.ProbeSuspect:
			return m.Node + " does not accept connections from " + x.primary()
		case slices.Contains(before.record.Members, m.Node) && !m.Dead && !slices.Contains(x.record.Members, m.Node):
			return m.Node + " has not become synchronous again"
		}
	}
	return ""
}

// requestRestart waits for the answer of the agent, which looks with every monitor and writes a checkpoint first.
func (x *set) requestRestart(ctx context.Context, s *session.Session, node string, limit time.Duration) error {
	defer interrupt.Hold(ctx)()
	crm := s.CRM()
	defer crm.Close()
	name := arbitration.RestartAttribute(x.name)
	update := func(ctx context.Context, op, name, value string) error {
		u := api.AttrUpdate{Op: op, Name: name, Node: node, Value: value, Dampen: -1, Private: true}
		return crm.Call(ctx, http.MethodPost, api.PathAttrs, u, nil)
	}
	if err := update(ctx, "update", arbitration.FlushAttribute(x.name), "1"); err != nil {
		return err
	}
	defer func() { // a request that stayed would restart the server at another time
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), known)
		defer cancel()
		_ = update(ctx, "delete", name, "")
	}()
	if err := update(ctx, "update", name, arbitration.RestartRequested); err != nil {
		return err
	}
	answer := ""
	if !session.Until(ctx, limit, func() bool {
		list, err := published(ctx, crm, name)
		if i := slices.IndexFunc(list, func(v api.AttrValue) bool { return v.Node == node }); i >= 0 {
			answer = list[i].Value
		} else if err == nil {
			answer = "the node has left the cluster"
		}
		return err == nil && answer != arbitration.RestartRequested
	}) {
		return cmp.Or(ctx.Err(), session.Fail(api.CodeTimeout, "the agent on %s has not restarted %s within %v; "+
			"is the resource in maintenance mode?", node, x.name, limit))
	}
	if answer != arbitration.RestartDone {
		return session.Fail(api.CodeError, "cannot restart %s on %s: %s", x.name, node, answer)
	}
	return nil
}
