package cluster

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

func start(s *session.Session) *cobra.Command {
	limit := startLimit
	return verb.New(verb.Verb{
		Use: "start", Short: "Start the stack on this node", Min: 0, Max: 0,
		Long: `If systemd runs the machine it starts the daemons; otherwise hcs node run does, in the background. The command returns when the node has
joined the running nodes and could take their services over. If no other node runs, it returns when the daemons answer. Resources start when there is quorum.`,
		Flags: func(f *pflag.FlagSet) {
			verb.Span(f, &limit, "limit", "how long to wait for the stack")
		},
		Run: func(ctx context.Context, _ []string) error {
			if !configured(s) {
				return session.Fail(api.CodeConfig, "this machine belongs to no cluster: there is no %s. Make one with hcs cluster init, or join one with hcs cluster join.", s.Dirs.ClusterFile())
			}
			if err := admitted(ctx, s); err != nil {
				return err
			}
			if list := running(ctx, s); len(list) == len(daemons) {
				s.Say("The stack runs already.")
				return doneWith(s, "running", "already")
			}
			if err := startStack(ctx, s, limit); err != nil {
				return err
			}
			s.Say("The stack runs on this node.")
			awaitJoin(ctx, s)
			return doneWith(s, "running", "started")
		},
	})
}

// doneWith prints one fact with --json.
func doneWith(s *session.Session, key, value string) error {
	if s.JSON {
		return s.PrintJSON(map[string]string{key: value})
	}
	return nil
}

// stopLimit is how long this node's resources may take to stop: shutdown-escalation's default and a little.
const stopLimit = 21 * time.Minute

func stop(s *session.Session) *cobra.Command {
	var all, atOnce bool
	limit := stopLimit
	return verb.New(verb.Verb{
		Use: "stop", Short: "Stop this node in order: its resources stop or move to others first", Min: 0, Max: 0,
		Long: `With --all every node and every resource is stopped. If the other nodes would lose quorum, the command warns, and at a terminal asks first.`,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&all, "all", false, "every node of the cluster")
			verb.Span(f, &limit, "limit", "how long to wait for the resources")
			f.BoolVar(&atOnce, "at-once", false, "end the daemons of a node that has not joined, and leave its resources running")
			f.Lookup("at-once").Hidden = true // other nodes would fence this one
		},
		Run: func(ctx context.Context, _ []string) error {
			if all {
				if err := s.Confirm("Stop the whole cluster with all of its resources?"); err != nil {
					return err
				}
			}
			if atOnce {
				return endAtOnce(ctx, s)
			}
			return stopNode(ctx, s, all, limit)
		},
	})
}

func stopNode(ctx context.Context, s *session.Session, all bool, limit time.Duration) error {
	st, err := crmStatus(ctx, s)
	asked := err == nil
	switch {
	case asked:
		if err := warnOfStop(ctx, s, &st.View, all); err != nil {
			return err
		}
		if err := askToLeave(ctx, s, st, all); err != nil {
			return err
		}
	case !session.NotRunning(err):
		return err
	case all:
		return session.Fail(session.Code(err), "crmd does not run here, so the other nodes cannot be stopped from here: %v", err)
	}
	gone := session.Until(ctx, limit, func() bool {
		_, err := crmStatus(ctx, s)
		return session.NotRunning(err)
	})
	if !gone {
		return session.Fail(api.CodeTimeout, "the resources of this node have not stopped after %s; see hcs status. The node goes on stopping.", limit)
	}
	if err := endRest(ctx, s, asked); err != nil {
		return err
	}
	s.Say("The stack is stopped on this node.")
	return doneWith(s, "stopped", "yes")
}

// askToLeave asks crmd to stop the resources of this node, with all those of the others too.
func askToLeave(ctx context.Context, s *session.Session, st *api.CRMStatus, all bool) error {
	crm := s.CRM()
	defer crm.Close()
	var others []string
	if all {
		for _, m := range st.View.Members {
			if m.Name != st.Node {
				others = append(others, m.Name)
			}
		}
	}
	for _, node := range append(others, st.Node) {
		if err := crm.Call(ctx, http.MethodPost, api.PathShutdown, api.ShutdownRequest{Node: node}, nil); err != nil {
			return session.Fail(session.Code(err), "%s cannot be stopped: %v", node, err)
		}
	}
	if len(others) > 0 {
		s.Say("Stopping %s and this node.", strings.Join(others, ", "))
	}
	return nil
}

// endLimit is how long the daemons may take to end once the resources have stopped.
const endLimit = 30 * time.Second

// endRest ends what still runs when crmd has left. A supervisor ends by itself then; when crmd was not there to be
// asked it has to be told.
func endRest(ctx context.Context, s *session.Session, asked bool) error {
	if bySystemd(s) {
		return systemctl(ctx, append([]string{"stop", "--no-block"}, daemonUnits...)...)
	}
	if pid := supervisorPID(s); pid > 0 {
		if !asked || !session.Until(ctx, endLimit/2, func() bool { return supervisorPID(s) == 0 }) {
			if err := syscall.Kill(pid, syscall.SIGTERM); errors.Is(err, syscall.EPERM) { // gone meanwhile when it fails otherwise
				return session.Fail(api.CodePermission, "Permission denied: crmd does not run here, and without it only root can stop the other daemons")
			}
		}
	}
	if !session.Until(ctx, endLimit, func() bool { return len(running(ctx, s)) == 0 }) {
		return session.Fail(api.CodeTimeout, "%s still runs", strings.Join(running(ctx, s), ", "))
	}
	return nil
}

// endAtOnce ends the daemons without asking the cluster. It is for a node whose cluster has not formed, so that nobody could answer.
func endAtOnce(ctx context.Context, s *session.Session) error {
	if bySystemd(s) {
		return systemctl(ctx, append([]string{"stop"}, daemonUnits...)...)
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
