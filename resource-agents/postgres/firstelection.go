package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// Before the first promotion, no record says which nodes have the newest commits. So each node that is meant to run a
// server has to take part in the election, or report that it has no database.

var errAbsentData = errors.New("may have newer data")

// publishEmptiness says whether this node has a database. It runs in each stop, and in a probe that finds no server.
func (x peers) publishEmptiness(ctx context.Context) error {
	value := ""
	if x.dir().empty() && x.dir().findMissingVolume() == nil {
		value = "1"
	}
	return x.stack.publish(ctx, x.node, arbitration.EmptyAttribute(x.rsc), value, true)
}

// withdrawLeftoverScore runs in a probe. Scores outlast a deleted database of the same name, and with one the cluster
// would keep any primary that it finds running, without an election.
func (x scores) withdrawLeftoverScore(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	if !isCandidateScore(x.preferred(ctx)) {
		return
	}
	if c, err := x.peers().fetchConfigurationUnchecked(ctx); err == nil && c.text == "" {
		x.withdraw(ctx)
	}
}

// checkAbsentData returns errAbsentData if the first election would lack a node. The starting nodes count as present.
func (x peers) checkAbsentData(ctx context.Context, all []arbitration.Member, starting []string) error {
	for _, m := range all {
		if m.IsReplaying() && m.Node != x.node {
			return fmt.Errorf("%s %w, and is still replaying its WAL", m.Node, errAbsentData)
		}
	}
	present := slices.Concat(others(all, x.node), starting, []string{x.node})
	slices.Sort(present)
	present = slices.Compact(present)
	if limit, _ := strconv.Atoi(x.call.Meta("clone_max")); limit > 0 && len(present) >= limit {
		return nil
	}
	r, configErr := x.fetchResource(ctx)
	empty, err := x.stack.attributes(ctx, arbitration.EmptyAttribute(x.rsc))
	if err = errors.Join(configErr, err); err != nil {
		return fmt.Errorf("cannot read which nodes may have the database: %w", err)
	}
	absent := strings.Join(slices.DeleteFunc(r.ListEligibleNodes(x.node), func(node string) bool {
		return slices.Contains(present, node) || sumOf(empty, node) > 0
	}), " ")
	if absent == "" {
		return nil
	}
	return fmt.Errorf("%s %w; start it, or continue without it: hcs constraint location %s avoids %[1]s",
		absent, errAbsentData, r.Top().ID)
}

// checkFirstCandidate is checkAbsentData for a promotion score. Nodes that are starting count as present, and a score
// stays once it is given, so the order of the starts does not choose the primary. The promotion checks again.
func (x scores) checkFirstCandidate(ctx context.Context, c configuration, all []arbitration.Member) error {
	if c.record.Generation > 0 || isCandidateScore(x.preferred(ctx)) {
		return nil
	}
	return x.peers().checkAbsentData(ctx, all, strings.Fields(x.call.Meta("notify_start_uname")))
}

func (x peers) fetchResource(ctx context.Context) (*effective.Resource, error) {
	text, err := x.stack.query(ctx, "/cib/configuration")
	if err != nil {
		return nil, err
	}
	conf, err := cibxml.Parse(text)
	if err != nil {
		return nil, err
	}
	if r := effective.New(conf, time.Now()).Resource(x.rsc); r != nil {
		return r, nil
	}
	return nil, fmt.Errorf("%s is not configured", x.rsc)
}
