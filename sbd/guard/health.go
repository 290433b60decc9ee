package guard

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

// Stack asks this node's corosyncd, crmd and fenced.
type Stack struct {
	// Disks tells that shared disks are watched too: a loss of quorum is then enough to be unhealthy.
	Disks    bool
	Watchdog time.Duration

	members, manager, fencer *ipc.Client
	// left is the file by which crmd tells that it has left the cluster in order.
	left string
	// joined is the file that exists from crmd's start until the node leaves the cluster.
	joined string
	// togetherOnce tells that both nodes of a two-node cluster have been members: from then on one alone
	// proves nothing, because there the half of a cut cluster is quorate too. Members owns it.
	togetherOnce bool
	// quorateOnce, policy and policyAt belong to Manager.
	quorateOnce bool
	policy      effective.QuorumPolicy
	policyAt    time.Time
}

// NewStack makes clients for the daemons; they connect when they are used.
func NewStack(dirs paths.Dirs) *Stack {
	return &Stack{members: ipc.NewClient(dirs.Socket("corosyncd")), manager: ipc.NewClient(dirs.Socket("crmd")),
		fencer: ipc.NewClient(dirs.Socket("fenced")), left: dirs.Left(), joined: dirs.Joined()}
}

// Close drops connections.
func (s *Stack) Close() {
	s.members.Close()
	s.manager.Close()
	s.fencer.Close()
}

// managesLimit bounds the question whether there is a crmd.
const managesLimit = 2 * time.Second

// Manages reports whether crmd runs, so that the node may have resources.
func (s *Stack) Manages(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, managesLimit)
	defer cancel()
	return s.manager.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &api.CRMStatus{}) == nil
}

// mayRunResources reports whether crmd has started, and has not left the cluster cleanly.
func (s *Stack) mayRunResources() bool { return exists(s.joined) && !exists(s.left) }

// IsAbandoned reports whether resources may be running although crmd is not. The other nodes then fence this one.
func (s *Stack) IsAbandoned(ctx context.Context) bool { return s.mayRunResources() && !s.Manages(ctx) }

// Resume continues after a watcher that has crashed, and reports whether the node may be running resources. It then
// needs quorum from the start.
func (s *Stack) Resume() bool {
	s.quorateOnce = s.mayRunResources()
	return s.quorateOnce
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// Members asks corosyncd for its view.
func (s *Stack) Members(ctx context.Context) Verdict {
	var c api.CorosyncStatus
	if err := s.members.Call(ctx, http.MethodGet, api.PathCorosyncStatus, nil, &c); err != nil {
		return Verdict{State: Unknown, Why: err.Error()}
	}
	v := &c.View
	switch {
	case !v.Has(v.Local) || v.Local == 0: // a restarted corosyncd is waiting for the other members
		return Verdict{State: Unknown, Why: "corosyncd has no view with this node in it yet"}
	case v.Stale && !v.Quorum.Undecided:
		return Verdict{State: Unhealthy, Why: "this node stalled for longer than the token timeout; the others may have declared it lost"}
	}
	s.togetherOnce = s.togetherOnce || len(v.Members) > 1
	if v.TwoNode && s.togetherOnce && len(v.Members) == 1 && s.peerIsDown(ctx, v) {
		s.togetherOnce = false
	}
	if v.TwoNode && s.togetherOnce && len(v.Members) == 1 {
		return Verdict{State: Unhealthy, Why: "the peer of this two-node cluster is gone, and this node is quorate without it"}
	}
	return Verdict{State: Healthy}
}

// peerIsDown reports whether the other node of two has shut down cleanly or was fenced, so that it cannot be waiting for
// this node's watchdog. Without wait_for_all it could come back alone and do that.
func (s *Stack) peerIsDown(ctx context.Context, v *api.View) bool {
	if len(v.Departed) != 1 || !slices.Contains(v.Quorum.Flags, "WaitForAll") {
		return false
	}
	peer := v.Departed[0]
	if peer.How == api.DepartureLeft {
		return true
	}
	var events []api.FenceEvent
	if s.fencer.Call(ctx, http.MethodGet, api.PathFenceHistory+"?target="+url.QueryEscape(peer.Name), nil, &events) != nil {
		return false
	}
	return slices.ContainsFunc(events, func(e api.FenceEvent) bool {
		return e.State == api.FenceDone && e.Action != "on" && e.Incarnation == peer.Incarnation &&
			e.Result.Device != "watchdog"
	})
}

// Manager asks crmd.
func (s *Stack) Manager(ctx context.Context) Verdict {
	var c api.CRMStatus
	if err := s.manager.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &c); err != nil {
		if exists(s.left) {
			return Verdict{State: Gone, Why: "this node has left the cluster cleanly"}
		}
		return Verdict{State: Unknown, Why: err.Error()}
	}
	if by := s.condemned(ctx, &c); by != "" {
		return Verdict{State: Unhealthy, Why: by}
	}
	return s.judgeQuorum(ctx)
}

// judgeQuorum asks corosyncd. crmd's copy of the view is no evidence, because crmd still answers while its loop hangs.
func (s *Stack) judgeQuorum(ctx context.Context) Verdict {
	var c api.CorosyncStatus
	if err := s.members.Call(ctx, http.MethodGet, api.PathCorosyncStatus, nil, &c); err != nil {
		return Verdict{State: Unknown, Why: err.Error()}
	}
	switch q := c.View.Quorum; {
	case q.Quorate:
		s.quorateOnce = true
		if c.QuorumAge == 0 {
			return Verdict{State: Healthy}
		}
		return Verdict{State: Healthy, Age: time.Duration(c.QuorumAge) * time.Millisecond,
			Why: "this node's quorum is not confirmed, and the other nodes may have gone on without it"}
	case s.Disks:
		return Verdict{State: Unhealthy, Why: "no quorum: " + q.Reason}
	case !s.quorateOnce:
		return Verdict{State: Healthy}
	case s.noQuorumPolicy(ctx) == effective.QuorumFence:
		return Verdict{State: Unhealthy, Why: "no quorum (" + q.Reason + "), and no-quorum-policy is fence (suicide)"}
	default:
		return Verdict{State: Unknown, Why: "no quorum: " + q.Reason}
	}
}

// condemned tells who has this incarnation of the node fenced now, "" when nobody does. A member can be fenced too, because it
// could not stop a resource for example: the cluster relies on its end, also where this node cannot read the message.
func (s *Stack) condemned(ctx context.Context, c *api.CRMStatus) string {
	var events []api.FenceEvent
	if s.fencer.Call(ctx, http.MethodGet, api.PathFenceHistory+"?target="+url.QueryEscape(c.Node), nil, &events) != nil {
		return "" // it restarts; crmd tells what is wrong with it for long
	}
	var incarnation api.Incarnation
	if m := c.View.Member(c.View.Local); m != nil {
		incarnation = m.Incarnation
	}
	for _, e := range events {
		if e.Pending() && strings.EqualFold(e.Target, c.Node) && e.Action != "on" && (e.Incarnation == 0 || e.Incarnation == incarnation) {
			return fmt.Sprintf("this node is being fenced (%s) for %s on %s", e.Action, e.Client, e.Origin)
		}
	}
	return ""
}

// noQuorumPolicy is the cluster option, read again now and then. One that cannot be read stays what it was; the
// default is stop.
func (s *Stack) noQuorumPolicy(ctx context.Context) effective.QuorumPolicy {
	if s.policy != "" && time.Since(s.policyAt) < s.Watchdog/2 {
		return s.policy
	}
	config, err := effective.Fetch("crm_config", time.Now(), func(xpath string) (string, error) {
		var r api.CIBReply
		req := api.CIBRequest{Op: "query", XPath: xpath, Local: true, Client: "sbd"}
		err := s.manager.Call(ctx, http.MethodPost, api.PathCIB, req, &r)
		return r.XML, err
	})
	if err != nil {
		return s.policy
	}
	s.policy, s.policyAt = config.Options().NoQuorum, time.Now()
	return s.policy
}
