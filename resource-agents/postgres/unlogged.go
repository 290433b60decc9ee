package postgres

import (
	"context"
	"os"
	"slices"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// PostgreSQL empties unlogged tables whenever it starts as a standby. So a primary that was shut down cleanly and has
// such tables is parked: it stays stopped and counts as a locked replica, like a demoted server. If it is promoted, it
// starts as a primary and continues its timeline. Otherwise it is started like every replica.

// parkedMark is the content of the rest file of such a server.
const parkedMark = "parked"

func (x lifecycle) isParked() bool {
	raw, _ := os.ReadFile(x.restFile())
	return string(raw) == parkedMark && x.process().postmaster() == 0
}

func (x dataDir) hasUnloggedTables() bool {
	return slices.ContainsFunc([]string{"base/*/*_init", "pg_tblspc/*/*/*/*_init"}, func(pattern string) bool {
		return len(x.glob(pattern)) > 0
	})
}

// isLastWriter reports whether no other server has been promoted since this one wrote.
func (x lifecycle) isLastWriter(c configuration, all []arbitration.Member) bool {
	isOtherPrimary := func(m arbitration.Member) bool { return m.Primary && m.Node != x.node }
	if c.other != "" || slices.ContainsFunc(all, isOtherPrimary) {
		return false
	}
	return c.record.Generation == 0 || c.record.Primary == x.node && c.record.Term == x.engine.term(facts{})
}

// stayParked parks the server, or renews what a parked one has published. It returns false if the server has to start.
func (x lifecycle) stayParked(ctx context.Context) bool {
	pg, ok := x.postgres()
	if !ok {
		return false
	}
	f, err := parkedServer{pg}.facts(ctx)
	if err != nil || x.restorer().isBackup() || !x.isParked() &&
		(!x.dir().hasUnloggedTables() || x.dir().checkVolumes() != nil || x.config().checkConfig(ctx) != nil) {
		return false
	}
	c, err := x.peers().configured(ctx)
	all, unknown := x.peers().members(ctx)
	if err != nil || unknown != nil {
		return x.isParked()
	}
	if !x.isLastWriter(c, all) || !x.watermarks().reachesWatermark(c.record, f.position) ||
		x.dir().signalStandby() != nil ||
		leave(x.restFile(), parkedMark) != nil {
		return false
	}
	m := arbitration.Member{Node: x.node, Term: pg.term(f), Position: f.position, Locked: c.record.Generation}
	x.scores().updateSite(ctx, &m)
	x.peers().publishHealth(ctx, x.inspector().baseHealth(f.position))
	if err = x.peers().publish(ctx, m); err == nil {
		err = x.peers().loadReports(ctx)
	}
	if err == nil {
		err = x.scores().rank(ctx, c, m, withMember(all, m))
	}
	if err != nil {
		x.call.Logf("%v", err)
	}
	return x.peers().checkFirstPrimary(c, withMember(all, m)) == nil
}

// reportParked is the result of a monitor of a parked server.
func (x lifecycle) reportParked(ctx context.Context) error {
	c, err := x.peers().configured(ctx)
	all, unknown := x.peers().members(ctx)
	if err == nil && unknown == nil {
		if err := x.scores().checkFirstCandidate(ctx, c, all); err != nil {
			return degraded(false, []string{err.Error()})
		}
	}
	return nil
}

// mayContinueTimeline reports whether every recorded member is locked. An absent one could have more of the timeline,
// if this data directory is an old copy.
func mayContinueTimeline(r arbitration.Record, all []arbitration.Member) bool {
	return !slices.ContainsFunc(r.Members, func(node string) bool {
		i := at(all, node)
		return i < 0 || all[i].Dead || all[i].Locked != r.Generation
	})
}

// parkedServer is the engine during the promotion of a parked server.
type parkedServer struct{ postgreSQL }

func (x parkedServer) facts(context.Context) (facts, error) {
	checkpoint, err := x.dir().end()
	if err != nil {
		return facts{}, err
	}
	end, ok := x.wal().listWAL().recordEnd(x.wal().newestTerm(false), checkpoint)
	if !ok {
		return facts{}, errIncomplete
	}
	return facts{position: end, replayed: end, whole: true}, nil
}

func (x parkedServer) set(_ context.Context, pairs ...string) error {
	settings := map[string]string{}
	for pair := range slices.Chunk(pairs, 2) {
		settings[pair[0]] = pair[1]
	}
	return x.dir().preset(settings)
}

func (x parkedServer) prepare(r arbitration.Record, m arbitration.Member,
) (arbitration.Record, func() error, error) {
	next := r.After(m)
	next.Term = m.Term
	return next, func() error { return nil }, nil
}

func (x parkedServer) promote(ctx context.Context, _ uint64) (facts, error) {
	x.engine = x.postgreSQL
	removeIfExists(x.lifecycle().restFile())
	if err := x.startAsPrimary(ctx); err != nil {
		return facts{}, err
	}
	return x.postgreSQL.facts(ctx)
}
