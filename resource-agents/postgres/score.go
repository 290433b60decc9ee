package postgres

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// rank sets this node's promotion score.
func (x scores) rank(ctx context.Context, c configuration, m arbitration.Member, all []arbitration.Member) error {
	all = withMember(all, m)
	score := x.computeScore(x.scoringSnapshot(ctx, c, all), m.Node)
	all = arbitration.WithoutForeignTerms(c.record, all, x.reports)
	if score != 0 && (x.peers().checkFirstPrimary(c, all) != nil || x.peers().usurps(c, all) != nil ||
		x.checkFirstCandidate(ctx, c, all) != nil || x.outdated(ctx, c.record, m, all)) {
		score = 0
	}
	if score > 0 && c.record.Generation == 0 && x.dir().hasUnloggedTables() && x.lifecycle().isParked() {
		score++ // only this server has their rows
	}
	if x.preferred(ctx) == score {
		return nil
	}
	return x.prefer(ctx, x.node, score)
}

// computeScore is Snapshot.Score, but a candidate that a pause or site_wait holds back stays eligible for a switchover.
func (x scores) computeScore(s arbitration.Snapshot, node string) int {
	automatic := s.Score(node)
	if m := s.Member(node); !m.Primary && x.defers(s.Record, m, s.Members) {
		automatic = 0
	}
	s.Paused = false
	if automatic == 0 && s.Score(node) != 0 {
		return arbitration.PromotionOnRequest
	}
	return automatic
}

// withdraw rules this node out, so that the cluster chooses again after a failed promotion. The next start sets
// a new score.
func (x scores) withdraw(ctx context.Context) {
	if err := x.prefer(ctx, x.node, 0); err != nil {
		x.call.Logf("cannot withdraw the promotion score: %v", err)
	}
}

// rateForReads sets or clears the attribute that keeps the read address off this node.
func (x scores) rateForReads(ctx context.Context) {
	name := arbitration.UnfitAttribute(x.rsc)
	var c configuration
	var all []arbitration.Member
	var marked []attribute
	err := together(
		func() (err error) { c, err = x.peers().fetchConfigurationUnchecked(ctx); return err },
		func() (err error) { all, err = x.peers().members(ctx); return err },
		func() (err error) { marked, err = x.stack.attributes(ctx, name); return err })
	value := "1"
	if x.snapshot(c, all).ServesReads(x.node) {
		value = ""
	}
	if err == nil && (value != "") != (sumOf(marked, x.node) != 0) {
		err = x.stack.publish(ctx, x.node, name, value, false)
	}
	if err != nil {
		x.call.Logf("cannot publish whether this server is fit for reads: %v", err)
	}
}

// outdated reports whether this member cannot get what a better one has, while there is no primary: it would have to be rewound to a newer term, or
// replicas do not send.
func (x scores) outdated(ctx context.Context, r arbitration.Record, m arbitration.Member,
	all []arbitration.Member) bool {
	newest, relays := m, x.engine.traits().relays
	for _, o := range all {
		if o.Primary && !o.Dead {
			return false
		}
		better := o.Term > newest.Term || !relays && o.Locked == r.Generation && arbitration.Newest(o, newest) < 0
		if better && !o.Dead && o.Node != m.Node && slices.Contains(r.Members, o.Node) {
			newest = o
		}
	}
	if newest.Node == m.Node {
		return false
	}
	if !relays {
		return true
	}
	apart, err := x.engine.apart(ctx, facts{replayed: m.Position}, m.Term, newest.Node)
	return err == nil && apart
}

// date tells an administrator how old the data of this replica is, while there is no primary: he may have to give up what is newer.
func (x scores) date(ctx context.Context, m arbitration.Member, all []arbitration.Member) {
	if slices.ContainsFunc(all, func(o arbitration.Member) bool { return o.Primary && !o.Dead }) {
		return
	}
	at, err := x.engine.sql(ctx, "select extract(epoch from pg_last_xact_replay_timestamp())::bigint")
	if err == nil && at != "" {
		at += " " + strconv.FormatUint(m.Position, 10)
	}
	if err == nil {
		err = x.stack.publish(ctx, x.node, arbitration.CommitAttribute(x.rsc), at, true)
	}
	if err != nil {
		x.call.Logf("cannot publish the time of the newest commit: %v", err)
	}
}

// withFencedMembers adds, during a promotion, the members that were fenced and have rejoined at once. The cluster has
// ordered the promotion knowing that no server runs there, and starts none before the promotion has ended.
func (x election) withFencedMembers(c configuration, all []arbitration.Member) []arbitration.Member {
	lists := func(meta, node string) bool { return slices.Contains(strings.Fields(x.call.Meta(meta)), node) }
	for _, name := range c.record.Members {
		runs := lists("notify_active_uname", name) && !lists("notify_stop_uname", name) || lists("notify_start_uname", name)
		if c.fencing && c.record.Generation > 0 && at(all, name) < 0 && !runs {
			all = withMember(all, arbitration.Member{Node: name, Dead: true})
		}
	}
	return all
}

// hollow says that this node has no data until that is copied or rewound, so that nobody counts on it or promotes it.
func (x peers) hollow(ctx context.Context, m arbitration.Member) error {
	m.Locked, m.Term, m.Claim, m.Renew, m.Restored = 0, 0, 0, false, arbitration.Horizon{}
	err := x.publish(ctx, m)
	if x.scores().preferred(ctx) != 0 {
		err = errors.Join(err, x.scores().prefer(ctx, x.node, 0))
	}
	return err
}

// prefer sets the promotion score of a node, from which the cluster chooses. With 0 it is not chosen.
func (x scores) prefer(ctx context.Context, node string, score int) error {
	text := arbitration.NoPromotion
	if score != 0 {
		text = strconv.Itoa(score)
	}
	return x.stack.publish(ctx, node, "master-"+x.rsc, text, false)
}

// preferred is the promotion score that this node has.
func (x scores) preferred(ctx context.Context) int {
	list, _ := x.stack.attributes(ctx, "master-"+x.rsc)
	return findScore(list, x.node)
}

// findScore returns 0 for a node that must not be promoted, and -1 for one without a score, as the scheduler assumes.
func findScore(scores []attribute, node string) int {
	if !slices.ContainsFunc(scores, func(a attribute) bool { return a.node == node && a.value != "" }) {
		return -1
	}
	return sumOf(scores, node)
}

func isCandidateScore(score int) bool { return score > 0 || score == arbitration.PromotionOnRequest }

// promotionBackoff is how long a failed candidate leaves the promotion to the others, whatever the constraints say.
const promotionBackoff = 10 * time.Second

// failures counts, by node, the promotions that have failed since the last successful one or since a cleanup. It
// also lists the nodes that are within promotionBackoff.
func (x scores) failures(ctx context.Context, c configuration) (failed map[string]int, recent []string) {
	counts, _ := x.stack.attributes(ctx, "fail-count-"+x.rsc+"#promote_0")
	if sumOf(counts, "") == 0 {
		return nil, nil
	}
	times, _ := x.stack.attributes(ctx, "last-failure-"+x.rsc+"#promote_0")
	succeeded := 0
	if h := arbitration.ParseHistory(c.history); len(h) > 0 {
		succeeded = int(h[len(h)-1].At.Unix())
	}
	failed = map[string]int{}
	for _, a := range counts {
		if at := sumOf(times, a.node); at == 0 || at > succeeded {
			failed[a.node] = sumOf(counts, a.node)
			if time.Since(time.Unix(int64(at), 0)).Abs() < promotionBackoff {
				recent = append(recent, a.node)
			}
		}
	}
	return failed, recent
}

// hasFailedPromotion reports whether the cluster has counted one on this node since the last successful promotion. The
// agent may have been killed in it.
func (x scores) hasFailedPromotion(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	c, err := x.peers().configured(ctx)
	if err != nil {
		return false
	}
	failed, _ := x.failures(ctx, c)
	return failed[x.node] > 0
}

// sumOf adds up an attribute of one node, or of all.
func sumOf(list []attribute, node string) (sum int) {
	for _, a := range list {
		if node != "" && a.node != node {
			continue
		}
		if n, err := strconv.Atoi(a.value); err == nil {
			sum += n
		} else if a.value == "INFINITY" {
			sum += 1000000
		}
	}
	return sum
}
