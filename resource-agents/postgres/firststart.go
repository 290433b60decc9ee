package postgres

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// Before the first promotion nothing says which database is the right one, and packages create one on every node.
// Positions of different databases do not compare. If only one of them has ever been used, it is chosen.

// isUnused reports whether the database has no objects besides those of initdb, which have OIDs below 16384. A login
// to template1 cannot tell.
func (x inspector) isUnused(ctx context.Context) bool {
	out, err := x.pg().sql(ctx, `select exists(select from pg_database where oid >= 16384) or `+postgresClosedSQL+`
 or exists(select from pg_class where oid >= 16384) or exists(select from pg_authid where oid >= 16384)`)
	return err == nil && out == "f"
}

// chooseSystem returns the database with which the set begins, "" if the members report none.
func chooseSystem(all []arbitration.Member, reports map[string]arbitration.Health) (string, error) {
	nodes, used := map[string][]string{}, map[string]bool{}
	for _, m := range all {
		if h := reports[m.Node]; !m.Dead && m.Term != 0 && h.System != "" {
			nodes[h.System] = append(nodes[h.System], m.Node)
			if !h.Unused {
				used[h.System] = true
			}
		}
	}
	systems := slices.Sorted(maps.Keys(nodes))
	switch {
	case len(systems) <= 1:
		return strings.Join(systems, ""), nil
	case len(used) == 1:
		return slices.Collect(maps.Keys(used))[0], nil
	}
	var groups []string
	for _, system := range systems {
		slices.Sort(nodes[system])
		groups = append(groups, strings.Join(nodes[system], " and ")+" ("+system+")")
	}
	slices.Sort(groups)
	return "", fmt.Errorf("the nodes have different databases: %s. Disable the resource, keep the right database, "+
		"and move the files of the others away", strings.Join(groups, ", "))
}

// checkHistories returns an error if two members have forked from each other. Either may have the acknowledged
// commits: the newer timeline is the result of a failover, or of a replica that was promoted for a trial.
func checkHistories(all []arbitration.Member, reports map[string]arbitration.Health) error {
	all = slices.DeleteFunc(slices.Clone(all), func(m arbitration.Member) bool { return m.Dead || m.Term == 0 })
	for _, older := range all {
		for _, newer := range all {
			forks := reports[newer.Node].Forks // only the last ones
			if older.Term >= newer.Term || len(forks) == 0 || older.Term < forks[0].Timeline {
				continue
			}
			if !slices.ContainsFunc(forks, func(f arbitration.Horizon) bool {
				return f.Timeline == older.Term && f.Position >= older.Position
			}) {
				return fmt.Errorf("%s and %s have diverged. Disable the resource, keep the right database, and move "+
					"the files of the other away", older.Node, newer.Node)
			}
		}
	}
	return nil
}

// checkFirstPrimary returns why this node must not be the first primary. It is nil after the first promotion.
func (x peers) checkFirstPrimary(c configuration, all []arbitration.Member) error {
	if c.record.Generation > 0 {
		return nil
	}
	system, err := chooseSystem(all, x.reports)
	if err == nil && system != "" && system != x.dir().system() {
		return fmt.Errorf("the database here is unused, and another node has a different database (%s)", system)
	}
	return cmp.Or(err, checkHistories(x.withoutOtherSystems(all), x.reports))
}

// withoutOtherSystems makes the members with another database count as having no data.
func (x peers) withoutOtherSystems(all []arbitration.Member) []arbitration.Member {
	all = slices.Clone(all)
	for i, m := range all {
		if system := x.reports[m.Node].System; m.Node != x.node && system != "" && system != x.dir().system() {
			all[i].Term, all[i].Position = 0, 0
		}
	}
	return all
}
