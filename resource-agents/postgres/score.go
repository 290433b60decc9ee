package postgres

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// rank tells the cluster how much this node suits as the next primary, in the order of package arbitration.
func (x *instance) rank(ctx context.Context, c configuration, m arbitration.Member, all []arbitration.Member) error {
	score := x.standing(c.record, m)
	all = arbitration.WithoutForeignTerms(c.record, withMember(all, m), x.reports)
	if all[at(all, m.Node)].Term != m.Term { // it cannot fetch what it lacks
		score /= 10
	}
	if x.checkFirstPrimary(c, withMember(all, m)) != nil {
		score = 0
	}
	if m.Term == 0 || x.usurps(c, all) != nil || c.paused && c.record.Generation > 0 && c.record.Primary != x.node || x.defers(c.record, m, all) || x.hopeless(ctx, c, withMember(all, m)) || x.outdated(ctx, c.record, m, all) {
		score = 0
	}
	if x.preferred(ctx) == score {
		return nil
	}
	if score > 0 && x.failures(ctx, c) >= arbitration.Tries {
		score = 0
	}
	return x.prefer(ctx, x.node, score)
}

// standing is the promotion score that the record, the parameters and the member's health allow. A replica whose replay
// is held up comes after all others, because it has to catch up before it takes writes.
func (x *instance) standing(r arbitration.Record, m arbitration.Member) int {
	h := x.reports[m.Node]
	switch score := arbitration.Standing(r, m); {
	case m.Primary:
		return score
	case h.Replay == arbitration.ReplayStuck || h.Config.ReloadBlocked || x.kind(m.Node) != "" && m.Node != r.Primary:
		return 0
	case r.Generation == 0: // the first time whoever has the database
		return 1
	case h.Replay != "" || h.Replayed != 0 && h.Position > h.Replayed+far:
		return score / 10
	default:
		return score
	}
}

// outdated reports whether this member cannot get what a better one has, while there is no primary: it would have to be rewound to a newer term, or
// replicas do not send.
func (x *instance) outdated(ctx context.Context, r arbitration.Record, m arbitration.Member, all []arbitration.Member) bool {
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

// hopeless reports whether every promotion would fail, because a member that is needed is not there. The cluster is to try none then: after some failures
// it would try none when that member is back.
func (x *instance) hopeless(ctx context.Context, c configuration, all []arbitration.Member) bool {
	if c.record.Generation == 0 || slices.ContainsFunc(all, func(m arbitration.Member) bool { return m.Primary && !m.Dead }) {
		return false
	}
	here, _, err := x.stack.members(ctx)
	return err == nil && arbitration.Awaited(c.record, c.buried(all, here)) != nil
}

// date tells an administrator how old the data of this replica is, while there is no primary: he may have to give up what is newer.
func (x *instance) date(ctx context.Context, m arbitration.Member, all []arbitration.Member) {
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

// buried adds the members that are proven dead: the cluster promotes nobody before a lost node is fenced, or has left in order.
func (c configuration) buried(all []arbitration.Member, here []string) []arbitration.Member {
	for _, name := range c.record.Members {
		if c.fencing && !slices.Contains(here, name) {
			all = withMember(all, arbitration.Member{Node: name, Dead: true})
		}
	}
	return all
}

// withFencedMembers adds, during a promotion, the members that were fenced and have rejoined at once. The cluster has
// ordered the promotion knowing that no server runs there, and starts none before the promotion has ended.
func (x *instance) withFencedMembers(c configuration, all []arbitration.Member) []arbitration.Member {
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
func (x *instance) hollow(ctx context.Context, m arbitration.Member) error {
	m.Locked, m.Term, m.Claim, m.Renew = 0, 0, 0, false
	err := x.publish(ctx, m)
	if x.preferred(ctx) != 0 {
		err = errors.Join(err, x.prefer(ctx, x.node, 0))
	}
	return err
}

// prefer sets the promotion score of a node, from which the cluster chooses. With 0 there is none, and it is not chosen.
func (x *instance) prefer(ctx context.Context, node string, score int) error {
	text := ""
	if score != 0 {
		text = strconv.Itoa(score)
	}
	return x.stack.publish(ctx, node, "master-"+x.rsc, text, false)
}

// preferred is the promotion score that this node has.
func (x *instance) preferred(ctx context.Context) int {
	list, _ := x.stack.attributes(ctx, "master-"+x.rsc)
	return sumOf(list, x.node)
}

// failures is how many promotions of members have failed since the last one that succeeded, or since the resource was cleaned up.
func (x *instance) failures(ctx context.Context, c configuration) int {
	counts, _ := x.stack.attributes(ctx, "fail-count-"+x.rsc+"#promote_0")
	if sumOf(counts, "") == 0 {
		return 0
	}
	times, _ := x.stack.attributes(ctx, "last-failure-"+x.rsc+"#promote_0")
	succeeded := 0
	if h := arbitration.ParseHistory(c.history); len(h) > 0 {
		succeeded = int(h[len(h)-1].At.Unix())
	}
	return sumOf(slices.DeleteFunc(counts, func(a attribute) bool {
		at := sumOf(times, a.node)
		return c.record.Generation > 0 && !slices.Contains(c.record.Members, a.node) || at > 0 && at <= succeeded
	}), "")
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

// gaveUp is the error after too many failed promotions.
func (x *instance) gaveUp() error {
	return ocf.Errorf(ocf.ErrGeneric, "%d promotions have failed; look at the servers' logs, then run hcs resource cleanup %s", arbitration.Tries, x.rsc)
}
