package postgres

import (
	"errors"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// errPsqlRefused wraps a failure of psql while the server accepts connections.
var errPsqlRefused = errors.New("PostgreSQL has refused psql")

// errLoginBlocked replaces the timeout of a login that has waited for a lock, as behind a VACUUM FULL.
var errLoginBlocked = errors.New("a system catalog is locked")

// errSnapshotPending replaces the refusal of a replica for which isSnapshotPending holds.
var errSnapshotPending = errors.New("hot standby awaits the end of a transaction with over 64 subtransactions")

// classifyRefusal returns why a working server has refused the agent. It is "" for an error that shows no working
// server: silence, a shutdown, exhausted resources, or damaged files.
func classifyRefusal(err error) arbitration.Login {
	var refused *pgconn.PgError
	switch {
	case errors.Is(err, errLoginBlocked), refusal(err) == lockNotAvailable:
		return arbitration.LoginBlocked
	case errors.Is(err, errSnapshotPending):
		return arbitration.LoginPending
	case errors.Is(err, errPsqlRefused):
		return arbitration.LoginRefused
	case !errors.As(err, &refused):
		return ""
	case refused.Code == tooManyClients:
		return arbitration.LoginFull
	case refused.File == "dfmgr.c": // a library for sessions cannot be loaded
		return arbitration.LoginRefused
	case slices.ContainsFunc([]string{"08", "53", "57", "58", "XX"}, func(class string) bool {
		return strings.HasPrefix(refused.Code, class)
	}):
		return ""
	}
	return arbitration.LoginRefused
}

// isSnapshotPending reports whether a standby has accepted no connections since its start, and is not in the middle of
// a backup. If its start is complete, its checkpoint has an overflowed snapshot: PostgreSQL then refuses connections
// until it replays a complete snapshot, which only a primary writes.
func (x postgreSQL) isSnapshotPending() bool {
	// The server updates pg_control before it renames backup_label, so that is read first.
	if !x.standby() || !x.process().hasStatus(statusStarting) || x.restorer().isBackup() {
		return false
	}
	c, err := x.dir().control()
	return err == nil && c.state == stateReplicaRunning && !c.awaitsBackupEnd
}

func formatRefusalAlarm(err error) string {
	return "the server refuses the agent's login: " + describeRefusal(err)
}

// describeRefusal returns the server's own message, since the cluster shows only the beginning of a reason.
func describeRefusal(err error) string {
	if refused := (*pgconn.PgError)(nil); errors.As(err, &refused) {
		return refused.Message
	}
	return connectionCause(err)
}
