package postgres

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// near is how far a replica may lag behind, in bytes, to begin to count for commits, and far how far to go on. One that lags further would delay them. But
// who writes much at once is that far ahead for a moment, and as long as no replica counts none can take over.
const (
	near = 16 << 20
	far  = 16 * near
)

// enforce has the server acknowledge commits by a rule from now on.
func (x quorum) enforce(ctx context.Context, r arbitration.Rule) error {
	return x.engine.set(ctx, "synchronous_standby_names", formatNames(r, x.node))
}

// nobody is a name that no replica has. PostgreSQL waits for it where there are fewer replicas than are asked for.
const nobody = "holdfast_nobody"

// unready is the rule of a replica: if it took writes, it would acknowledge none. PostgreSQL heeds a rule late where there was none (see heeded), and
// after a promotion that would be too late.
const unready = "ANY 1 (" + nobody + ")"

// formatNames writes a rule as a value of synchronous_standby_names.
func formatNames(r arbitration.Rule, primary string) string {
	if r.Copies <= 1 {
		return ""
	}
	var names []string
	for _, name := range r.Members {
		if name != primary {
			names = append(names, `"`+standbyName(name)+`"`)
		}
	}
	for len(names) < r.Copies-1 {
		names = append(names, nobody+strconv.Itoa(len(names)))
	}
	return fmt.Sprintf("ANY %d (%s)", r.Copies-1, strings.Join(names, ", "))
}

// parseNames reads that value, and expands the shortened names of the given nodes. What the agent has not written is a
// rule without members, which it replaces.
func parseNames(text, primary string, nodes []string) arbitration.Rule {
	if text == "" {
		return arbitration.Rule{Copies: 1, Members: []string{primary}}
	}
	n := 0
	before, list, _ := strings.Cut(text, "(")
	if _, err := fmt.Sscanf(before, "ANY %d", &n); err != nil {
		return arbitration.Rule{}
	}
	r := arbitration.Rule{Copies: n + 1, Members: []string{primary}}
	for _, name := range strings.Split(strings.TrimSuffix(list, ")"), ",") {
		if name = strings.Trim(name, ` "`); !strings.HasPrefix(name, nobody) {
			r.Members = append(r.Members, findStandbyNode(name, nodes))
		}
	}
	slices.Sort(r.Members)
	return r
}

// correctRecord makes the record true again after an administrator has changed the primary behind the agent's back.
func (x quorum) correctRecord(ctx context.Context, c configuration, f facts, all []arbitration.Member,
) (configuration, error) {
	next := c.record
	next.Term = max(next.Term, x.engine.term(f)) // a restore by hand begins a timeline
	if i := at(all, x.node); i >= 0 {
		next.Site = all[i].Site
	}
	if next.Copies > 1 && !parseNames(f.names, x.node, next.Members).Implies(next.Rule) {
		if err := x.watermarks().checkAgainstReplicas(ctx, c.record, all); err != nil {
			return c, err
		}
		x.call.Logf("synchronous_standby_names was changed to %s; no replica counts as synchronous until it has "+
			"caught up", quote(f.names))
		next.Rule = arbitration.Rule{Copies: 1, Members: []string{x.node}}
	}
	if next.Term == c.record.Term && next.Site == c.record.Site && next.Equal(c.record.Rule) {
		return c, nil
	}
	return x.peers().record(ctx, c, next)
}

// maintainSlots gives each running member a replication slot, and drops those that have lost their purpose.
func (x quorum) maintainSlots(ctx context.Context, f facts, all []arbitration.Member) error {
	here, quorate, err := x.stack.members(ctx)
	if err != nil || !quorate {
		return nil
	}
	running := slices.DeleteFunc(others(all, x.node), func(name string) bool { return !slices.Contains(here, name) })
	if f.slots {
		if err := x.engine.prune(ctx, running); err != nil {
			x.call.Logf("%v", err)
		}
	}
	return x.engine.admit(ctx, running)
}

// keepRule adapts the rule for commits to the replicas that are there, and returns the configuration after that.
func (x quorum) keepRule(ctx context.Context, c configuration, f facts, all []arbitration.Member,
) (configuration, error) {
	here, quorate, err := x.stack.members(ctx)
	if err != nil || !quorate || x.peers().undecided(ctx, c, here) { // the others may have agreed on something else
		return c, err
	}
	if c, err = x.correctRecord(ctx, c, f, all); err != nil {
		return c, err
	}
	here = slices.DeleteFunc(here, func(name string) bool { i := at(all, name); return name == x.node || i < 0 || all[i].Dead })
	// Until its copy begins, a replica confirms commits that it will not have any more.
	withData := slices.DeleteFunc(slices.Clone(here), func(name string) bool { return all[at(all, name)].Term == 0 })
	present, err := x.awaitPresent(ctx, withData, c.record)
	if err != nil {
		return c, err
	}
	// Right after a promotion, no replica has WAL that this server could have lost.
	if !exists(x.election().turnFile()) {
		absent := slices.DeleteFunc(slices.Clone(all), func(m arbitration.Member) bool {
			return slices.Contains(present, m.Node) || !slices.Contains(here, m.Node)
		})
		if err := x.watermarks().checkAgainstReplicas(ctx, c.record, absent); err != nil {
			return c, err
		}
	}
	enforced := parseNames(f.names, x.node, slices.Concat(c.record.Members, here))
	if c, err = x.adapt(ctx, c, enforced, present); err != nil {
		return c, err
	}
	return c, x.rate(ctx, c, all, present)
}

// rate gives a promotion score to replicas that have just become synchronous, so that they can take over before their
// next monitor. It also sets the primary's own score, which a restart of the cluster's daemons may have removed.
func (x quorum) rate(ctx context.Context, c configuration, all []arbitration.Member, present []string) error {
	scores, err := x.stack.attributes(ctx, "master-"+x.rsc)
	if err != nil {
		return err
	}
	s := x.snapshot(c, all)
	for _, m := range all { // a stopped server cannot withdraw its score when it leaves the quorum
		if m.Dead && !slices.Contains(c.record.Members, m.Node) && isCandidateScore(findScore(scores, m.Node)) {
			if err := x.scores().prefer(ctx, m.Node, 0); err != nil {
				return err
			}
		}
	}
	for _, node := range present {
		score, has := x.scores().computeScore(s, node), findScore(scores, node)
		if score == has || node != x.node && isCandidateScore(has) {
			continue
		}
		if node != x.node {
			now, err := x.peers().configured(ctx) // a pause may have begun since the configuration was read
			if err != nil {
				return err
			}
			s.Paused = now.paused
			score = x.scores().computeScore(s, node)
		} else if score == 0 {
			if x.prober().reachesAnyReplica(ctx, c.record, all) { // the reports may be from the end of an outage
				continue
			}
			x.call.Logf("giving up the primary role: the other servers reach each other, but not this one")
		}
		if err := x.scores().prefer(ctx, node, score); err != nil {
			return err
		}
	}
	return nil
}

// adapt goes from the rule that is in force to the one that suits those who are present.
func (x quorum) adapt(ctx context.Context, c configuration, enforced arbitration.Rule, present []string) (configuration,
	error) {
	u := arbitration.Upkeep{Recorded: c.record.Rule, Enforced: enforced, Present: present, Least: x.call.Int("min_standbys")}
	if u.Enforced.Copies == 1 { // then it says nothing of the members
		u.Enforced.Members = u.Recorded.Members
	}
	for range 20 {
		step := u.Next()
		switch step.Do {
		case arbitration.Nothing:
			return c, nil
		case arbitration.Enforce:
			if err := x.enforce(ctx, step.Rule); err != nil {
				return c, err
			}
			u.Enforced = step.Rule
			continue
		case arbitration.Confirm:
			if ok, err := x.settled(ctx, step.Rule); err != nil || !ok {
				return c, err // the next monitor tries again
			}
		}
		next := c.record
		next.Rule = step.Rule
		var err error
		if c, err = x.peers().record(ctx, c, next); err != nil {
			return c, err
		}
		x.call.Logf("each acknowledged commit is on %v", next.Rule)
		u.Recorded = next.Rule
	}
	return c, nil
}

// receiver is a replica as the primary sees it.
type receiver struct {
	node      string
	streaming bool   // it has caught up
	flushed   uint64 // the position up to which it has everything on its disk

	// Only PostgreSQL reports the rest.
	replayed      uint64
	async         bool // commits do not wait for it
	pid           int
	slot, address string
	age           time.Duration // of the connection
}

// parseReceivers reads a line with the primary's position, and one with name, state and position for each replica.
func parseReceivers(out string) (own uint64, list []receiver) {
	first, rest, _ := strings.Cut(out, "\n")
	for line := range strings.Lines(rest) {
		c := strings.Split(strings.TrimSpace(line), "|")
		if len(c) < 3 || c[2] == "" || c[1] == "startup" { // between two timelines, it has no slot and confirms nothing
			continue
		}
		r := receiver{node: c[0], streaming: strings.EqualFold(c[1], "streaming"), flushed: lsn(c[2])}
		if len(c) == 9 {
			seconds, _ := strconv.Atoi(c[8])
			r.pid, _ = strconv.Atoi(c[5])
			r.replayed, r.async, r.slot, r.address = lsn(c[3]), c[4] == "async", c[6], c[7]
			r.age = time.Duration(seconds) * time.Second
		}
		list = append(list, r)
	}
	return lsn(first), list
}

// followGrace is how long a new primary waits for its replicas to connect.
const followGrace = 2 * time.Second

// awaitPresent is present, but after a promotion it first waits for the replicas, which are notified at the same time.
// Otherwise the primary would continue alone, and no failover would be possible until a later monitor.
func (x quorum) awaitPresent(ctx context.Context, here []string, r arbitration.Record) ([]string, error) {
	expected := 1
	for _, node := range here {
		if slices.Contains(r.Members, node) && x.reports[node].IsLockable() {
			expected++
		}
	}
	mayWait := x.call.Action == "notify" && exists(x.election().turnFile())
	for end := time.Now().Add(followGrace); ; {
		names, err := x.present(ctx, here, r.Members)
		if err != nil || !mayWait || len(names) >= min(expected, r.Copies) || time.Now().After(end) ||
			pause(ctx, 50*time.Millisecond) != nil {
			return names, err
		}
	}
}

// present are this node and the replicas that may count for commits, or do so already.
func (x quorum) present(ctx context.Context, here, counted []string) ([]string, error) {
	own, list, err := x.engine.receivers(ctx)
	if err != nil {
		return nil, err
	}
	names := []string{x.node}
	for _, r := range list {
		if !x.maySync(r.node) || x.contradicts(r, slices.Contains(counted, r.node)) ||
			x.reports[r.node].Disk == arbitration.DiskHung || x.reports[x.node].IsReplicaAtFault(r.node, r.flushed) ||
			slices.ContainsFunc(list, func(o receiver) bool { return x.isImpostor(o, r.node) }) {
			continue
		}
		lag := own - min(own, r.flushed)
		// The server takes a minute to notice that a node is gone; the cluster knows.
		if r.streaming && slices.Contains(here, r.node) && !slices.Contains(names, r.node) && (lag < near || lag < far && slices.Contains(counted, r.node)) {
			names = append(names, r.node)
		}
	}
	// A member that cannot be locked would keep the others from being promoted. One that has to restart for it would
	// delay them.
	isQuickToLock := func(h arbitration.Health) bool { return h.IsLockable() && h.Login != arbitration.LoginPending }
	for _, isPreferred := range []func(arbitration.Health) bool{isQuickToLock, arbitration.Health.IsLockable} {
		preferred := slices.DeleteFunc(slices.Clone(names), func(node string) bool {
			return node != x.node && !isPreferred(x.reports[node])
		})
		if len(preferred) > max(1, x.call.Int("min_standbys")) {
			return preferred, nil
		}
	}
	return names, nil
}

// settled waits a moment for everything that was written until now to be on as many replicas as the rule wants.
func (x quorum) settled(ctx context.Context, r arbitration.Rule) (bool, error) {
	// By then every process of the server works by the rule.
	if err := pause(ctx, 200*time.Millisecond); err != nil {
		return false, err
	}
	for tries := 0; ; tries++ {
		if heeded, err := x.engine.heeded(ctx); err != nil || !heeded && tries == 20 {
			return false, err
		} else if heeded {
			break
		}
		if err := pause(ctx, 50*time.Millisecond); err != nil {
			return false, err
		}
	}
	var written uint64
	for range 20 {
		own, list, err := x.engine.receivers(ctx)
		if err != nil {
			return false, err
		}
		written = cmp.Or(written, own)
		// A replica that has connected again may be in the list twice.
		copies := 1
		for _, name := range r.Members {
			if slices.ContainsFunc(list, func(o receiver) bool {
				return o.node == name && o.flushed >= written && !o.async && !x.isImpostor(o, name)
			}) {
				copies++
			}
		}
		if copies >= r.Copies {
			return true, nil
		}
		if err := pause(ctx, 50*time.Millisecond); err != nil {
			return false, err
		}
	}
	return false, nil
}
