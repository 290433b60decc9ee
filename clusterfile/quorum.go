package clusterfile

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/clusteropt"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// Quorum is section [quorum], with votequorum's names.
type Quorum struct {
	// ExpectedVotes is 0 when the file does not set it. Then the sum of the nodes' votes counts.
	ExpectedVotes int
	// TwoNode is on by default when the cluster has two nodes that could not continue without each other, see pair.
	TwoNode bool
	// WaitForAll is on by default when a part of the cluster can continue without the rest: with two_node,
	// last_man_standing, auto_tie_breaker, allow_downscale and a quorum device. In Corosync, only two_node turns it on.
	WaitForAll bool
	// WaitOnce is set when a quorum device has turned WaitForAll on. The node then waits for all nodes only once. It does
	// not wait again when it loses quorum, because the others fence every node that they leave behind.
	WaitOnce        bool
	AutoTieBreaker  bool
	TieBreaker      TieBreaker
	TieBreakerNodes []api.NodeID // for TieBreakerList
	LastManStanding bool
	LastManWindow   time.Duration
	AllowDownscale  bool
	// ExpectedTracking stores the highest number of expected votes, so that it survives restarts.
	ExpectedTracking bool
	// Device is the quorum device, nil when there is none.
	Device *Device
}

// TieBreaker is auto_tie_breaker_node. It says which half continues after an even split.
type TieBreaker uint8

const (
	TieBreakerLowest TieBreaker = iota
	TieBreakerHighest
	TieBreakerList
)

// maxExpected bounds expected_votes. It is the sum when every node has the highest number of votes.
const maxExpected = maxNodes * maxVotes

func readQuorum(root *Section, nodes []Node) Quorum {
	s := root.Table("quorum")
	q := Quorum{
		ExpectedVotes:    s.Int("expected_votes", 0, 1, maxExpected),
		AutoTieBreaker:   s.Bool("auto_tie_breaker", false),
		LastManStanding:  s.Bool("last_man_standing", false),
		LastManWindow:    s.Millis("last_man_standing_window", 10*time.Second, minTimer, maxTimer),
		AllowDownscale:   s.Bool("allow_downscale", false),
		ExpectedTracking: s.Bool("expected_votes_tracking", false),
	}
	q.Device = readDevice(s, nodes)
	q.TwoNode = s.Bool("two_node", pair(root, s, q, nodes))
	q.WaitForAll = s.Bool("wait_for_all", q.TwoNode || q.LastManStanding || q.AutoTieBreaker || q.AllowDownscale || q.Device != nil)
	q.WaitOnce = q.Device != nil && !s.Has("wait_for_all")
	q.TieBreaker, q.TieBreakerNodes = readTieBreaker(s, nodes)
	if provider := s.Str("provider", "corosync_votequorum"); provider != "corosync_votequorum" {
		s.Problem("provider", "is %q, the only provider is corosync_votequorum", provider)
	}
	s.Ignore("votes", "votes are set in [[node]] votes")
	s.Ignore("leaving_timeout", "a node's leave message takes effect at once")
	checkQuorum(s, q, nodes)
	s.Done()
	return q
}

// pair reports whether the file describes two equal nodes, and nothing in it says how one of them could continue alone.
// two_node is then safe because both nodes wait for each other at the start, and because fencing decides which one survives
// a split.
func pair(root, s *Section, q Quorum, nodes []Node) bool {
	if len(nodes) != 2 || nodes[0].Votes != 1 || nodes[1].Votes != 1 || q.ExpectedVotes > 2 ||
		q.Device != nil || q.AutoTieBreaker || q.LastManStanding || q.AllowDownscale || s.Raw("wait_for_all") == false {
		return false
	}
	properties, _ := root.Raw("properties").(map[string]any)
	for _, name := range clusteropt.ListNames("stonith-enabled") {
		if v, ok := properties[name]; ok {
			return !scalar.IsFalse(fmt.Sprint(v))
		}
	}
	return true
}

// checkQuorum reports combinations that Corosync refuses, and those in which it silently switches off one of the options.
func checkQuorum(s *Section, q Quorum, nodes []Node) {
	sum, most := 0, 0
	for _, n := range nodes {
		sum += n.Votes
		most = max(most, n.Votes)
	}
	expected := max(q.ExpectedVotes, sum)
	if q.TwoNode && len(nodes) != 2 {
		s.Problem("two_node", "is for a cluster of two nodes, the file has %d", len(nodes))
	}
	if q.Device != nil {
		checkDevice(s, q, nodes)
	}
	if q.TwoNode && q.AutoTieBreaker {
		s.Problem("auto_tie_breaker", "cannot be combined with two_node: both break ties")
	}
	if q.AutoTieBreaker && expected%2 == 1 {
		s.Problem("auto_tie_breaker",
			"needs an even number of expected votes, but there are %d: an odd number cannot tie", expected)
	}
	for _, x := range []struct {
		on  bool
		key string
	}{{q.LastManStanding, "last_man_standing"}, {q.AllowDownscale, "allow_downscale"}} {
		if x.on && !q.WaitForAll {
			s.Problem("wait_for_all", "must not be false with %s: nodes that are no longer expected could start together and form a second cluster", x.key)
		}
	}
	checkExpected(s, q, sum)
	if q.LastManStanding && most > 1 {
		s.Problem("last_man_standing", "needs exactly one vote per node, but a node has %d", most)
	}
	if len(nodes) > 0 && sum == 0 {
		s.Problem("", "no node has a vote, so no partition could ever be quorate")
	}
}

// checkExpected reports a number of expected votes that is so low that two partitions could both have a majority of it.
// With allow_downscale such a number is allowed. There it is the limit down to which nodes that leave lower the expected
// votes.
func checkExpected(s *Section, q Quorum, sum int) {
	if q.Device != nil {
		sum += q.Device.Votes
	}
	if need := q.ExpectedVotes/2 + 1; q.ExpectedVotes > 0 && !q.AllowDownscale && 2*need <= sum {
		s.Problem("expected_votes", "is %d, but there are %d votes: two partitions could each reach the quorum of "+
			"%d votes; remove the setting", q.ExpectedVotes, sum, need)
	}
}

// checkDevice reports settings with which Corosync switches the device off or does not start.
func checkDevice(s *Section, q Quorum, nodes []Node) {
	for _, x := range []struct {
		on       bool
		key, why string
	}{
		{q.TwoNode, "two_node", "both decide whether a single node keeps quorum; use only the device"},
		{q.AutoTieBreaker, "auto_tie_breaker", "both break ties"},
		{q.LastManStanding, "last_man_standing", "use the device's lms algorithm instead"},
		{q.AllowDownscale, "allow_downscale", "the device's votes would not be recalculated"},
	} {
		if x.on {
			s.Problem(x.key, "cannot be combined with a quorum device: %s", x.why)
		}
	}
	sum := 0
	for _, n := range nodes {
		sum += n.Votes
	}
	if q.ExpectedVotes > 0 && q.ExpectedVotes-q.Device.Votes < 2 {
		s.Problem("expected_votes", "is %d, including the quorum device's %d votes: at least two votes must belong "+
			"to nodes", q.ExpectedVotes, q.Device.Votes)
	}
	if len(nodes) == 1 {
		s.Problem("device", "needs at least two nodes")
	} else if q.Device.Votes >= sum && sum > 0 && q.Device.Net.Algorithm != "test" {
		s.Table("device").Problem("votes", "the quorum device has %d votes and all nodes together %d, so it would "+
			"be quorate without any node; give it at most %d", q.Device.Votes, sum, sum-1)
	}
}

// readTieBreaker reads auto_tie_breaker_node: "lowest", "highest", "3 1" or [3, 1].
func readTieBreaker(s *Section, nodes []Node) (TieBreaker, []api.NodeID) {
	const key = "auto_tie_breaker_node"
	var words []string
	switch v := s.Raw(key).(type) {
	case nil:
		return TieBreakerLowest, nil
	case string:
		words = strings.Fields(v)
	case int64:
		words = []string{strconv.FormatInt(v, 10)}
	case []any:
		for _, item := range v {
			n, ok := item.(int64)
			if !ok {
				s.Problem(key, "contains %s, must contain only node ids", kind(item))
				return TieBreakerLowest, nil
			}
			words = append(words, strconv.FormatInt(n, 10))
		}
	default:
		s.Problem(key, `is %s, must be "lowest", "highest" or node ids`, kind(v))
		return TieBreakerLowest, nil
	}
	switch {
	case slices.Equal(words, []string{"lowest"}):
		return TieBreakerLowest, nil
	case slices.Equal(words, []string{"highest"}):
		return TieBreakerHighest, nil
	}
	var ids []api.NodeID
	for _, w := range words {
		n, err := strconv.ParseUint(w, 10, 16)
		id := api.NodeID(n)
		if err != nil || !slices.ContainsFunc(nodes, func(n Node) bool { return n.ID == id }) {
			s.Problem(key, `%q is neither "lowest", "highest" nor the id of a node`, w)
			continue
		}
		ids = append(ids, id)
	}
	if len(words) == 0 {
		s.Problem(key, `is empty, must be "lowest", "highest" or node ids`)
	}
	return TieBreakerList, ids
}
