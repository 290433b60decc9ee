package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// forsaken reports whether the primary has not got a part of the log that this replica needs. It would wait for that for ever.
func (x postgreSQL) forsaken(ctx context.Context, f facts, primary string) bool {
	if f.receiver != 0 || f.position == 0 || !f.whole { // it asks for WAL only after it has replayed its own
		return false
	}
	// The primary checks its own WAL when it misses a replica. Until then, this one may have the only complete data.
	if slices.ContainsFunc(x.reports[primary].Senders, func(s arbitration.Sender) bool { return s.Node == x.node }) {
		return false
	}
	source, err := x.wal().identifyNode(ctx, primary)
	if err != nil {
		return false
	}
	term := x.wal().newestTerm(false)
	out, err := x.programs().remote(ctx, primary, "dbname=postgres",
		x.wal().lackingSQL(parseForks(source.historyFile), source.timeline, term, f.position))
	isRemoved := out == "t"
	if err != nil { // the role may not list WAL files
		isRemoved = x.wal().listWAL().isRemovedFrom(ctx, source, term, f.position)
	}
	if !isRemoved {
		return false
	}
	command := x.restorer().restoreCommand(ctx)
	if command == "" {
		return true
	}
	x.call.Logf("%s has removed WAL that this replica needs; restoring it from the archive", primary)
	if err := x.restorer().openArchive(command, 0); err != nil { // history files come from the primary
		x.call.Logf("%v", err)
	}
	return false
}

// lackingSQL asks a server whether it lacks a file that a replica needs to come from a position of an old timeline to the present one. The replica goes
// through all timelines in between. The segment in which one of them ends is sent from the file of the next one.
func (x timelineFiles) lackingSQL(forks []fork, now, term, position uint64) string {
	var lacks []string
	at := func(p uint64) string { return fmt.Sprintf("'%X/%X'::pg_lsn", (p+1)>>32, uint32(p+1)) }
	for i, f := range append(forks, fork{timeline: now}) {
		if f.timeline < term {
			continue
		}
		if name := fmt.Sprintf("%08X.history", f.timeline); f.timeline > term && !exists(x.file("pg_wal/"+name)) {
			lacks = append(lacks, "'"+name+"' not in (select name from pg_ls_waldir())")
		}
		if i > 0 {
			position = max(position, forks[i-1].at)
		}
		segment := fmt.Sprintf("substr(pg_walfile_name(%s), 9)", at(position))
		file := fmt.Sprintf("'%08X' || %s", f.timeline, segment)
		if i < len(forks) {
			next := now
			if i+1 < len(forks) {
				next = forks[i+1].timeline
			}
			file = fmt.Sprintf("case when %s = substr(pg_walfile_name(%s), 9) then '%08X' else '%08X' end || %[1]s", segment, at(f.at), next, f.timeline)
		}
		lacks = append(lacks, fmt.Sprintf("%s <= pg_current_wal_lsn() and %s not in (select name from pg_ls_waldir())", at(position), file))
	}
	return "select " + strings.Join(append(lacks, "false"), " or ")
}

// strayed reports whether this replica has gone on with the log of an old primary after the present one had left it. It would receive nothing for ever.
func (x postgreSQL) strayed(ctx context.Context, f facts, m arbitration.Member, primary string) bool {
	if f.receiver != 0 || f.position == 0 {
		return false
	}
	apart, err := x.apart(ctx, f, m.Term, primary)
	return err == nil && apart
}
