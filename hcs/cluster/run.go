package cluster

import (
	"context"
	"errors"
	"io/fs"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/watch"
	"github.com/holdfast-ha/holdfast/daemon/node"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/internal/control"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

func start(s *session.Session) *cobra.Command {
	var all bool
	limit := startLimit
	return verb.New(verb.Verb{
		Use: "start [NODE...]", Short: "Start the stack on this node or on others", Max: -1, Complete: complete.ClusterNodes(s),
		Long: `On a systemd machine, systemd starts the daemons; otherwise hcs node run does, in the background.
The command returns when the node has joined the running nodes and could take over their services. If no other node
runs, it returns when the daemons answer. Resources start when there is quorum.

` + remoteHelp,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&all, "all", false, "every node of the cluster")
			verb.Span(f, &limit, "limit", "how long to wait for the stack")
		},
		Run: func(ctx context.Context, names []string) error {
			if all || len(names) > 0 {
				err := performOnNodes(ctx, s, control.Start, names, all, limit)
				warnOfUnseenNodes(ctx, s)
				if err != nil {
					return err
				}
				return doneWith(s, "running", "started")
			}
			reply, err := startNode(ctx, s, limit)
			if err != nil {
				return err
			}
			if !reply.Changed {
				s.Say("The stack is already running.")
				return doneWith(s, "running", "already")
			}
			s.Say("The stack is running on this node.")
			if reply.Warning != "" {
				s.Warn("%s", reply.Warning)
			}
			warnOfUnseenNodes(ctx, s)
			return doneWith(s, "running", "started")
		},
	})
}

func errNotConfigured(s *session.Session) error {
	return session.Fail(api.CodeConfig, "this machine belongs to no cluster: there is no %s. Create one with hcs "+
		"cluster init, or join one with hcs cluster join.", s.Dirs.ClusterFile())
}

// startNode starts this node and waits until it has joined.
func startNode(ctx context.Context, s *session.Session, limit time.Duration) (reply control.Reply, err error) {
	if !configured(s) {
		return reply, errNotConfigured(s)
	}
	if err := admitted(ctx, s); err != nil || len(running(ctx, s)) == len(daemons) {
		return reply, err
	}
	if err := checkClusterFile(s); err != nil {
		return reply, err
	}
	if err := startStack(ctx, s, limit); err != nil {
		return reply, err
	}
	if !awaitJoin(ctx, s) {
		reply.Warning = notJoinedWarning
	}
	reply.Changed = true
	return reply, awaitNodeUnit(ctx, s)
}

// checkClusterFile reports a mistake to the person who starts the node. The daemons would only log it.
func checkClusterFile(s *session.Session) error {
	_, err := node.ReadFile(s.Dirs, func(f *clusterfile.File) { watch.Read(f) })
	if err == nil || errors.Is(err, fs.ErrPermission) { // the daemons run as root
		return nil
	}
	remedy := "Correct the file"
	if good := s.Dirs.ClusterFile() + paths.LastGoodSuffix; syscall.Access(good, syscall.F_OK) == nil {
		remedy += ", or replace it with " + good
	}
	return session.Fail(api.CodeError, "cannot start this node: %v\n%s.", err, remedy)
}

// doneWith prints one fact with --json.
func doneWith(s *session.Session, key, value string) error {
	if s.JSON {
		return s.PrintJSON(map[string]string{key: value})
	}
	return nil
}
