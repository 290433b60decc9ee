package postgres

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// keeper has the connection that an action goes on to use. On a busy machine a new one takes the server longer than what it is asked.
type keeper struct {
	mu   sync.Mutex
	conn *pgconn.PgConn // nil while somebody uses it, or if there is none
}

// take returns the connection if it is free.
func (k *keeper) take() *pgconn.PgConn {
	if k == nil {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	conn := k.conn
	k.conn = nil
	return conn
}

// put gives a connection back. It reports whether it is kept.
func (k *keeper) put(conn *pgconn.PgConn) bool {
	if k == nil || conn.IsClosed() {
		return false
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.conn != nil {
		return false
	}
	k.conn = conn
	return true
}

// keep has what is asked from now on share a connection, until part is called. The server heeds changed settings a moment later there than on a new
// connection, so whoever changes some has to look whether they are in force.
func (x *instance) keep() { x.kept = &keeper{} }

// part ends that.
func (x *instance) part() {
	k := x.kept
	x.kept = nil
	if conn := k.take(); conn != nil {
		hangUp(conn)
	}
}

// session returns the kept connection, or a new one where there is none that is free. The caller releases it.
func (x postgreSQL) session(ctx context.Context) (conn *pgconn.PgConn, release func(), err error) {
	k := x.kept
	if conn = k.take(); conn == nil {
		if conn, err = x.connect(ctx); err != nil {
			return nil, nil, err
		}
	}
	return conn, func() {
		if !k.put(conn) {
			hangUp(conn)
		}
	}, nil
}

// connect opens a connection to the server of this node. It runs no session library or login trigger, since one may be
// broken.
func (x postgreSQL) connect(ctx context.Context) (*pgconn.PgConn, error) {
	settings := x.programs().clientSettings()
	settings["session_preload_libraries"], settings["local_preload_libraries"] = "", ""
	settings["lock_timeout"] = "3s" // unlike a timeout of the monitor, that error shows a working server
	if x.dir().major() >= 17 {
		settings["event_triggers"] = "off"
	}
	return x.connectWith(ctx, settings)
}

func (x postgreSQL) connectWith(ctx context.Context, settings map[string]string) (*pgconn.PgConn, error) {
	dir, port, err := x.process().socket()
	if err != nil {
		return nil, err
	}
	who, err := x.dir().account()
	if err != nil {
		return nil, err
	}
	for victims := 1; ; victims *= 2 { // clients that reconnect compete for the freed connections
		wasBlocked := make(chan bool, 1)
		check := time.AfterFunc(replicaLockTimeout, func() {
			wasBlocked <- x.standby() && x.process().terminateBlockedLogins()
		})
		conn, err := login(ctx, dir, port, x.call.Text("user"), who, settings)
		isTerminated := !check.Stop() && <-wasBlocked
		if err == nil {
			ownBackends.Store(int(conn.PID()), true)
			return conn, nil
		}
		if isTerminated || pgconn.Timeout(err) && x.process().terminateBlockedLogins() {
			return nil, errLoginBlocked
		}
		if refusal(err) == notNow && x.isSnapshotPending() {
			return nil, errSnapshotPending
		}
		if !x.mayEvict || refusal(err) != tooManyClients || victims > maxVictims {
			return nil, fmt.Errorf("cannot connect to PostgreSQL: %w", unwrapServerError(err))
		}
		x.process().evictClients(victims)
		if err := pause(ctx, 30*time.Millisecond); err != nil {
			return nil, err
		}
	}
}

// replicaLockTimeout is how long a login to a replica waits for a lock. A failover may be waiting for several logins.
const replicaLockTimeout = time.Second

// maxVictims is above any max_connections in practice.
const maxVictims = 1 << 14

// hangUp ends a connection. The server of this node takes that at once.
func hangUp(conn *pgconn.PgConn) {
	ctx, cancel := context.WithTimeout(context.Background(), connecting)
	defer cancel()
	_ = conn.Close(ctx)
}
