package postgres

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// errPsqlRefused wraps a failure of psql while the server accepts connections.
var errPsqlRefused = errors.New("PostgreSQL has refused psql")

// classifyRefusal returns why a working server has refused the agent. It is "" for an error that shows no working
// server: silence, a shutdown, exhausted resources, or damaged files.
func classifyRefusal(err error) arbitration.Login {
	var refused *pgconn.PgError
	switch {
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

// describeRefusal returns the server's own message, since the cluster shows only the beginning of a reason.
func describeRefusal(err error) string {
	if refused := (*pgconn.PgError)(nil); errors.As(err, &refused) {
		return refused.Message
	}
	return connectionCause(err)
}

// ownBackends holds the pids of this action's connections.
var ownBackends sync.Map

// clientTitle matches the process title of a backend that serves a client. The group is set for a TCP connection.
var clientTitle = regexp.MustCompile(` (?:(\S+\(\d+\))|\[local\])( |$)`)

// evictClients terminates some client sessions without a login: those over TCP first, and of those the newest. Their
// open transactions are rolled back, and a commit that waits for a replica is not acknowledged.
func (x process) evictClients(count int) {
	var remote, local []proc.Process
	for _, p := range childrenOf(x.postmaster()) {
		title := strings.Join(proc.Cmdline(p.PID), " ")
		_, isOwn := ownBackends.Load(p.PID)
		switch match := clientTitle.FindStringSubmatch(title); {
		case match == nil || isOwn || strings.Contains(title, "walsender "):
		case match[1] != "":
			remote = append(remote, p)
		default:
			local = append(local, p)
		}
	}
	for _, list := range [][]proc.Process{remote, local} {
		slices.SortFunc(list, func(a, b proc.Process) int { return cmp.Compare(b.Start, a.Start) })
	}
	victims := append(remote, local...)
	victims = victims[:min(count, len(victims))]
	x.call.Logf("terminating %d client sessions: no connection is free for the agent", len(victims))
	for _, p := range victims {
		_ = syscall.Kill(p.PID, syscall.SIGTERM)
	}
}
