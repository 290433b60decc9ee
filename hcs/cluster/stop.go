package cluster

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/internal/control"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// stopLimit is how long this node's resources may take to stop: shutdown-escalation's default and a little.
const stopLimit = 21 * time.Minute

func stop(s *session.Session) *cobra.Command {
	var all, atOnce bool
	limit := stopLimit
	return verb.New(verb.Verb{
		Use: "stop [NODE...]", Short: "Stop this node or others cleanly: their resources stop or move first", Max: -1,
		Long: `With --all every node and every resource is stopped. If the remaining nodes would lose quorum, the
command warns, and at a terminal asks first.

` + remoteHelp + `
While this node runs, the other members can be stopped without that socket.`,
		Complete: complete.ClusterNodes(s),
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&all, "all", false, "every node of the cluster")
			verb.Span(f, &limit, "limit", "how long to wait for the resources")
			f.BoolVar(&atOnce, "at-once", false,
				"stop the daemons of a node that has not joined, and leave its resources running")
			f.Lookup("at-once").Hidden = true // other nodes would fence this one
		},
		Run: func(ctx context.Context, names []string) (err error) {
			switch {
			case atOnce && (all || len(names) > 0):
				return session.Fail(api.CodeUsage, "--at-once stops only this node")
			case atOnce:
				return endAtOnce(ctx, s)
			case all || len(names) > 0:
				err = stopTargets(ctx, s, names, all, limit)
			default:
				err = stopThisNode(ctx, s, limit)
			}
			if err != nil {
				return err
			}
			return doneWith(s, "stopped", "yes")
		},
	})
}

// stopThisNode is the stop of an administrator on this node, who is warned of a loss of quorum.
func stopThisNode(ctx context.Context, s *session.Session, limit time.Duration) error {
	if st, err := crmStatus(ctx, s); err == nil {
		if err := warnOfQuorumLoss(s, &st.View, []string{st.Node}); err != nil {
			return err
		}
	}
	if err := stopNode(ctx, s, limit, false); err != nil {
		return err
	}
	s.Say("The stack is stopped on this node.")
	return nil
}

// stopTargets stops the nodes of a command line. The DC learns of all members first, so that it does not move
// resources to a node that stops next.
func stopTargets(ctx context.Context, s *session.Session, names []string, all bool, limit time.Duration) error {
	t, err := selectTargets(ctx, s, names, all)
	if err != nil {
		return err
	}
	if all {
		if err := s.Confirm("Stop the whole cluster with all of its resources?"); err != nil {
			return err
		}
	}
	if t.status != nil {
		if all {
			warnOfStartupFencing(ctx, s, &t.status.View)
		} else if err := warnOfQuorumLoss(s, &t.status.View, t.names); err != nil {
			return err
		}
		if err := requestShutdownOfMembers(ctx, s, t); err != nil {
			return err
		}
	}
	return t.perform(s, control.Stop, func(name string) (control.Reply, error) {
		request := control.Request{LimitMs: limit.Milliseconds(), ShutdownRequested: t.isMember(name)}
		if name == t.self {
			return performLocally(ctx, s, control.Stop, request)
		}
		reply, err := performRemotely(ctx, s, name, control.Stop, request)
		switch {
		case !errors.As(err, new(unreachableError)):
			return reply, err
		case t.isMember(name):
			return awaitDeparture(ctx, s, name, limit)
		case all && t.status != nil:
			return control.Reply{Warning: "not a member, and its state is unknown: " + err.Error()}, nil
		}
		return reply, err
	})
}

// requestShutdownOfMembers asks for this node's shutdown last, because its crmd passes the requests on.
func requestShutdownOfMembers(ctx context.Context, s *session.Session, t *targets) error {
	others := slices.DeleteFunc(slices.Clone(t.names), func(name string) bool {
		return name == t.self || !t.isMember(name)
	})
	nodes, also := others, ""
	if slices.Contains(t.names, t.self) {
		nodes, also = append(slices.Clone(others), t.self), " and this node"
	}
	for _, node := range nodes {
		if err := requestShutdown(ctx, s, node); err != nil {
			return err
		}
	}
	if len(others) > 0 {
		s.Say("Stopping %s%s.", strings.Join(others, ", "), also)
	}
	return nil
}

// requestShutdown has crmd stop a node's resources and take it out of the cluster.
func requestShutdown(ctx context.Context, s *session.Session, node string) error {
	crm := s.CRM()
	defer crm.Close()
	if err := crm.Call(ctx, http.MethodPost, api.PathShutdown, api.ShutdownRequest{Node: node}, nil); err != nil {
		return session.Fail(session.Code(err), "%s cannot be stopped: %v", node, err)
	}
	return nil
}

// awaitDeparture follows the shutdown of a member in this node's membership view, for as long as there is one.
func awaitDeparture(ctx context.Context, s *session.Session, name string, limit time.Duration) (control.Reply, error) {
	reply := control.Reply{Changed: true}
	left := session.Until(ctx, limit, func() bool {
		st, err := corosyncStatus(ctx, s)
		if session.NotRunning(err) {
			reply.Warning = "was asked to stop, but this node stopped first; check there with: hcs cluster status"
			return true
		}
		return err == nil && !hasMember(&st.View, name)
	})
	if !left {
		return reply, session.Fail(api.CodeTimeout,
			"it is still a member after %s, and is still stopping; see hcs status", limit)
	}
	return reply, nil
}

// stopNode stops this node's resources and daemons. requested tells that crmd has been asked already.
func stopNode(ctx context.Context, s *session.Session, limit time.Duration, requested bool) error {
	wasRunning, err := leaveCluster(ctx, s, limit, requested)
	if err != nil {
		return err
	}
	return endRest(ctx, s, wasRunning || requested)
}

// leaveCluster returns when crmd has stopped this node's resources and has exited. It reports whether crmd ran.
func leaveCluster(ctx context.Context, s *session.Session, limit time.Duration, requested bool) (bool, error) {
	st, err := crmStatus(ctx, s)
	switch {
	case session.NotRunning(err):
		return false, nil
	case requested:
	case err != nil:
		return false, err
	default:
		if err := requestShutdown(ctx, s, st.Node); err != nil {
			return true, err
		}
	}
	gone := session.Until(ctx, limit, func() bool {
		_, err := crmStatus(ctx, s)
		return session.NotRunning(err)
	})
	if !gone {
		return true, session.Fail(api.CodeTimeout,
			"the resources of this node have not stopped after %s; see hcs status. The shutdown continues.", limit)
	}
	return true, nil
}

// endLimit is how long the daemons may take to end once the resources have stopped.
const endLimit = 30 * time.Second

// checkStopped fails if a daemon runs. It waits for systemd's jobs first: if holdfast.service has not started,
// "systemctl stop holdfast" returns before the daemons have stopped.
func checkStopped(ctx context.Context, s *session.Session) error {
	var list []string
	session.Until(ctx, endLimit, func() bool {
		// A job that ends between the two queries must not leave its daemon in the list.
		hasJobs := bySystemd(s) && slices.ContainsFunc(daemonUnits, func(unit string) bool { return hasJob(ctx, unit) })
		list = running(ctx, s)
		return len(list) == 0 || !hasJobs
	})
	if len(list) > 0 {
		return session.Fail(api.CodeUnsafe, "%s is running; stop the node first: hcs cluster stop",
			strings.Join(list, ", "))
	}
	return nil
}

// endRest ends what still runs when crmd has left. A supervisor ends by itself then; when crmd was not there to be
// asked it has to be told.
func endRest(ctx context.Context, s *session.Session, asked bool) error {
	if bySystemd(s) {
		return stopUnits(ctx, asked)
	}
	if pid := supervisorPID(s); pid > 0 {
		if !asked || !session.Until(ctx, endLimit/2, func() bool { return supervisorPID(s) == 0 }) {
			// Any other error means that it has exited meanwhile.
			if err := syscall.Kill(pid, syscall.SIGTERM); errors.Is(err, syscall.EPERM) {
				return session.Fail(api.CodePermission,
					"Permission denied: crmd is not running here, so only root can stop the other daemons")
			}
		}
	}
	if !session.Until(ctx, endLimit, func() bool { return len(running(ctx, s)) == 0 }) {
		return session.Fail(api.CodeTimeout, "%s still runs", strings.Join(running(ctx, s), ", "))
	}
	return nil
}

// endAtOnce ends the daemons without asking the cluster. It is for a node whose cluster has not formed, so
// that nobody could answer.
func endAtOnce(ctx context.Context, s *session.Session) error {
	if bySystemd(s) {
		return stopUnits(ctx, false)
	}
	// A supervisor that is told once waits for the cluster, one that is told again does not.
	gone := session.Until(ctx, endLimit, func() bool {
		if pid := supervisorPID(s); pid > 0 {
			_ = syscall.Kill(pid, syscall.SIGTERM) // it may be gone meanwhile
			return false
		}
		return len(running(ctx, s)) == 0
	})
	if !gone {
		return session.Fail(api.CodeTimeout, "%s still runs", strings.Join(running(ctx, s), ", "))
	}
	return nil
}
