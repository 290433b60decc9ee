package postgres

import (
	"context"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// A connection can outlast the network fault that has stalled it: TCP doubles its retransmission timeout, and a
// firewall may have forgotten the flow. Both servers would wait for their timeouts of a minute.

// replaceDeadStream reconnects a replica that the primary reports as stalled, if a new connection works. It spares one
// with a replay backlog, which PostgreSQL would replay before it connects again.
func (x postgreSQL) replaceDeadStream(ctx context.Context, f facts) error {
	senders := x.reports[f.source].Senders
	i := slices.IndexFunc(senders, func(s arbitration.Sender) bool { return s.Node == x.node && s.Stalled })
	if i < 0 || !f.streaming || !x.replayer().isReplayed(f) {
		return nil
	}
	if x.prober().dialServer(ctx, x.routes.findHost(f.source)) != nil ||
		!x.isSlotAt(ctx, f.source, senders[i].Flushed) {
		return nil
	}
	if err := x.releaseSlot(ctx, f.source); err != nil {
		return fmt.Errorf("cannot replace the stalled connection to %s: %s", f.source, connectionCause(err))
	}
	x.call.Logf("replaced the stalled connection to %s", f.source)
	if x.process().owns(f.receiver) { // the end of the sender may not reach it
		terminateProcess(f.receiver)
	}
	return nil
}

// isSlotAt reports whether the source has had no confirmation after a position. Its report may be outdated.
func (x postgreSQL) isSlotAt(ctx context.Context, source string, position uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	out, _ := x.programs().remoteServer(source).query(ctx, sqlConnection, fmt.Sprintf(
		"select restart_lsn <= '%s' from pg_replication_slots where slot_name = %s",
		formatLSN(position), quote(slot(x.node))))
	return out == "t"
}
