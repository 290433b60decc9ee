package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/control"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

// remoteHelp is the part of the help that the commands with node names share.
const remoteHelp = `With node names or --all it acts on those nodes in parallel, and prints a line for each.
Other nodes are reached through holdfast-control.socket (5429/tcp) with this node's certificate, which requires root.`

// targets are the nodes that a command acts on.
type targets struct {
	self  string
	names []string
	// status is that of this node's crmd, nil if it is not running.
	status *api.CRMStatus
}

// selectTargets checks the node names of a command line.
func selectTargets(ctx context.Context, s *session.Session, names []string, all bool) (*targets, error) {
	if all && len(names) > 0 {
		return nil, session.Fail(api.CodeUsage, "cannot use --all together with node names")
	}
	t := &targets{}
	var known []string
	switch status, err := crmStatus(ctx, s); {
	case err == nil:
		t.self, t.status = status.Node, status
		for _, n := range status.View.Nodes {
			known = append(known, n.Name)
		}
	case !session.NotRunning(err):
		return nil, err
	case !configured(s):
		return nil, errNotConfigured(s)
	}
	if len(known) == 0 {
		var err error
		if t.self, known, err = readNodeNames(s); err != nil {
			return nil, err
		}
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, session.Fail(api.CodeNoSuchObject, "there is no node %q; the nodes are %s", name,
				strings.Join(known, ", "))
		}
	}
	t.names = slices.DeleteFunc(known, func(name string) bool { return !all && !slices.Contains(names, name) })
	return t, nil
}

// readNodeNames returns the names of this node and of all nodes while no daemon can be asked.
func readNodeNames(s *session.Session) (self string, all []string, err error) {
	identity, err := pki.Load(s.Dirs.PKI())
	if err != nil {
		return "", nil, explainUnreadable(err)
	}
	file, err := control.ReadClusterFile(s.Dirs)
	if err != nil {
		return "", nil, explainUnreadable(err)
	}
	for _, n := range file.Nodes {
		all = append(all, n.Name)
	}
	return identity.Name, all, nil
}

func explainUnreadable(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return session.Fail(api.CodePermission, "Permission denied: %v. Run it as root.", err)
	}
	return session.Fail(api.CodeConfig, "%v", err)
}

// isMember reports whether the node was in this node's membership view when the command began.
func (t *targets) isMember(name string) bool {
	return t.status != nil && hasMember(&t.status.View, name)
}

func hasMember(view *api.View, name string) bool {
	return slices.ContainsFunc(view.Members, func(m api.Member) bool { return m.Name == name })
}

// perform runs a function for each target in parallel, and prints the outcomes in the order of the nodes. A failure on
// one node does not keep the others from acting.
func (t *targets) perform(s *session.Session, action control.Action,
	do func(name string) (control.Reply, error)) error {
	replies, errs := make([]control.Reply, len(t.names)), make([]error, len(t.names))
	var all sync.WaitGroup
	for i, name := range t.names {
		all.Go(func() { replies[i], errs[i] = do(name) })
	}
	all.Wait()
	var failures []string
	code := api.CodeOK
	for i, name := range t.names {
		switch reply := replies[i]; {
		case errs[i] != nil:
			code = cmp.Or(code, session.Code(errs[i]))
			failures = append(failures, fmt.Sprintf("cannot %s %s: %v", action, name, errs[i]))
		case reply.Warning != "":
			s.Warn("%s: %s", name, reply.Warning)
		case reply.Changed:
			s.Say("%s: %s", name, pastTense[action])
		default:
			s.Say("%s: already %s", name, pastTense[action])
		}
	}
	if len(failures) > 0 {
		return session.Fail(code, "%s", strings.Join(failures, "\n"))
	}
	return nil
}

var pastTense = map[control.Action]string{
	control.Start: "started", control.Stop: "stopped", control.Enable: "enabled", control.Disable: "disabled",
}

// performOnNodes starts, enables or disables the nodes of a command line.
func performOnNodes(ctx context.Context, s *session.Session, action control.Action, names []string, all bool,
	limit time.Duration) error {
	t, err := selectTargets(ctx, s, names, all)
	if err != nil {
		return err
	}
	request := control.Request{LimitMs: limit.Milliseconds()}
	return t.perform(s, action, func(name string) (control.Reply, error) {
		if name == t.self {
			return performLocally(ctx, s, action, request)
		}
		return performRemotely(ctx, s, name, action, request)
	})
}

// performLocally carries an action out on this node, for a local command or for another node.
func performLocally(ctx context.Context, s *session.Session, action control.Action,
	request control.Request) (reply control.Reply, err error) {
	limit := time.Duration(request.LimitMs) * time.Millisecond
	switch action {
	case control.Start:
		return startNode(ctx, s, limit)
	case control.Stop:
		reply.Changed = request.ShutdownRequested || len(running(ctx, s)) > 0
		err = stopNode(ctx, s, limit, request.ShutdownRequested)
	default:
		reply.Changed, err = setStartAtBoot(ctx, s, action)
	}
	return reply, err
}

// unreachableError means that a node's control socket has not answered. The node's state is unknown.
type unreachableError struct{ error }

func (e unreachableError) Unwrap() error { return e.error }

// replyMargin is what a remote action may take beyond its limit: the wait for the join, or for the daemons to exit.
const replyMargin = 2 * time.Minute

func performRemotely(ctx context.Context, s *session.Session, name string, action control.Action,
	request control.Request) (control.Reply, error) {
	identity, err := pki.Load(s.Dirs.PKI())
	if err != nil {
		return control.Reply{}, unreachableError{explainUnreadable(err)}
	}
	file, err := control.ReadClusterFile(s.Dirs)
	if err == nil && file.Node(name) == nil {
		err = fmt.Errorf("%s is not in %s yet", name, s.Dirs.ClusterFile())
	}
	if err != nil {
		return control.Reply{}, unreachableError{explainUnreadable(err)}
	}
	ctx, cancel := context.WithTimeout(ctx, time.Duration(request.LimitMs)*time.Millisecond+replyMargin)
	defer cancel()
	port := readControlPort(ctx, s)
	reply, err := control.Call(ctx, identity, file.Node(name), port, action, request)
	if answered := new(*ipc.Error); err == nil || errors.As(err, answered) && !session.NotRunning(err) {
		return reply, err
	}
	return reply, unreachableError{session.Fail(api.CodeNotConnected,
		"no answer from %s on port %d (%v). Check that the machine is up and the port is open, or run on %s: "+
			"hcs cluster %s", controlSocket, port, connectionCause(err), name, action)}
}

// connectionCause drops the client's guess that a daemon is not running.
func connectionCause(err error) string {
	text := err.Error()
	if _, cause, found := strings.Cut(text, " is not running: "); found {
		return cause
	}
	return text
}

// listenPort finds the port in the Listen property of a socket unit, such as "[::]:5429 (Stream)".
var listenPort = regexp.MustCompile(`:(\d+) \(Stream\)`)

// readControlPort returns the port of this node's control socket, which a drop-in may have changed.
func readControlPort(ctx context.Context, s *session.Session) int {
	if bySystemd(s) {
		listen := querySystemd(ctx, "show", "--property=Listen", "--value", controlSocket)
		if match := listenPort.FindStringSubmatch(listen); match != nil {
			port, _ := strconv.Atoi(match[1]) // digits
			return port
		}
	}
	return control.DefaultPort
}
