package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

const (
	// joinWait is how long start waits for a node to join the running ones.
	joinWait = 30 * time.Second
	// partialWait replaces it while nodes are missing. They may be next in a script, and would be fenced if it waited.
	partialWait = 5 * time.Second
	// peerWait is how long a starting node may take to hear the running ones.
	peerWait = 1500 * time.Millisecond
	// raftVoters is how many nodes vote in raft at most.
	raftVoters = 7
)

// awaitJoin waits until a node that has just started could take over from the running ones, so that a script can stop
// the next one at once. It returns false if the time is over.
func awaitJoin(ctx context.Context, s *session.Session) bool {
	began := time.Now()
	return session.Until(ctx, joinWait, func() bool {
		st, err := crmStatus(ctx, s)
		if err != nil {
			return true
		}
		if !st.View.Quorum.Quorate || len(st.View.Members) < 2 {
			return len(st.View.Nodes) == 1 || time.Since(began) > peerWait // the cluster is not running yet
		}
		joined := st.DC != "" && (slices.Contains(st.Voters, st.Node) || len(st.Voters) >= raftVoters)
		return joined || len(st.View.Members) < len(st.View.Nodes) && time.Since(began) > partialWait
	})
}

// notJoinedWarning follows an awaitJoin that has timed out.
var notJoinedWarning = fmt.Sprintf("this node has not joined within %s: do not stop another node yet; see hcs status",
	joinWait)

// warnOfUnseenNodes names the nodes that will be fenced unless they are started.
func warnOfUnseenNodes(ctx context.Context, s *session.Session) {
	st, err := crmStatus(ctx, s)
	if err != nil {
		return
	}
	doc, err := s.Document(ctx)
	if err != nil {
		return
	}
	if unseen := unseenNodes(&st.View, doc); len(unseen) > 0 && startupFencing(doc, s.Now()) != "" {
		s.Warn("start %s too: %s", strings.Join(unseen, ", "), startupFencing(doc, s.Now()))
	}
}

// unseenNodes lists the configured nodes that are not members, and that the cluster does not know to be down.
func unseenNodes(v *api.View, doc *cibxml.Element) (names []string) {
	for _, n := range v.Nodes {
		if !v.Has(n.ID) && doc.Child("status").Find("node_state", n.ID.String()) == nil {
			names = append(names, n.Name)
		}
	}
	return names
}

// startupFencing says what happens to a node that is missing when the cluster starts, "" if nothing does.
func startupFencing(doc *cibxml.Element, now time.Time) string {
	options := effective.New(doc, now).Options()
	if !options.FencingEnabled || !options.StartupFencing {
		return ""
	}
	return fmt.Sprintf("when the cluster starts, a node that is still missing %s after the others have quorum "+
		"is fenced (property dc-deadtime)", options.DCDeadtime)
}

// warnOfStartupFencing tells how a cluster that is about to stop has to be started.
func warnOfStartupFencing(ctx context.Context, s *session.Session, v *api.View) {
	// With wait_for_all there is no quorum, and so no fencing, before all nodes are back.
	doc, err := s.Document(ctx)
	waitsForAll := slices.Contains(v.Quorum.Flags, "WaitForAll")
	if err == nil && len(v.Nodes) > 1 && !waitsForAll && startupFencing(doc, s.Now()) != "" {
		s.Warn("start all nodes together later: %s", startupFencing(doc, s.Now()))
	}
}

// warnOfQuorumLoss tells what stopping these nodes does to the others. It returns an error if the administrator
// declines. Without a terminal nobody is asked, so that scripts go on.
func warnOfQuorumLoss(s *session.Session, v *api.View, leaving []string) error {
	if !costsQuorum(v, leaving) {
		return nil
	}
	who := strings.Join(leaving, ", ")
	if self := v.Member(v.Local); self != nil && self.Name == who {
		who = "this node"
	}
	s.Warn("without %s the cluster loses quorum (now %s), and the other nodes stop their resources "+
		"unless no-quorum-policy says otherwise", who, v.Quorum.Reason)
	if !s.AnswerFrom {
		return nil
	}
	return s.Confirm("Stop " + who + " anyway?")
}

// costsQuorum reports whether the other members lose quorum when these nodes leave.
func costsQuorum(v *api.View, leaving []string) bool {
	left, staying := v.Quorum.Votes, 0
	for _, m := range v.Members {
		if slices.Contains(leaving, m.Name) {
			left -= m.Votes
		} else {
			staying++
		}
	}
	if !v.Quorum.Quorate || staying == 0 || staying == len(v.Members) {
		return false
	}
	if slices.Contains(v.Quorum.Flags, "AutoTieBreaker") && 2*left == v.Quorum.Expected {
		return slices.Contains(leaving, v.Members[0].Name) // by default, the half with the lowest node id goes on
	}
	return left < v.Quorum.Needed
}
