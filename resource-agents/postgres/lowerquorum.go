package postgres

import (
	"context"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// lowerWithoutLogin keeps commits from waiting for lost replicas when the server refuses the statements of keepRule. It
// edits the configuration file, and reloads by signal. That needs no confirmation, because the old and the new setting
// both satisfy the record.
func (x quorum) lowerWithoutLogin(ctx context.Context, c configuration, all []arbitration.Member) error {
	// A server that was started by hand may have been reverted, which only queries reveal.
	if !x.isPostgres() || c.record.Primary != x.node || !x.programs().hasServiceFile() {
		return nil
	}
	s, least := x.snapshot(c, all), x.call.Int("min_standbys")
	enforced := parseNames(x.dir().readStandbyNames(), x.node, c.record.Members)
	if !s.Member(x.node).Primary || enforced.Copies <= max(s.CountRunning(), least+1) {
		return nil
	}
	here, quorate, err := x.stack.members(ctx)
	if err != nil || !quorate || x.peers().undecided(ctx, c, here) {
		return err
	}
	next := c.record
	next.Rule = s.LowerRule(least)
	if _, err := x.peers().record(ctx, c, next); err != nil { // even if it is unchanged: this copy may be stale
		return err
	}
	x.call.Logf("each acknowledged commit is on %v", next.Rule)
	next.Copies = max(next.Copies, least+1)
	err = x.dir().preset(map[string]string{"synchronous_standby_names": formatNames(next.Rule, x.node)})
	if err != nil {
		return err
	}
	return x.process().signalReload()
}
