package postgres

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// A promotion asks the server a dozen times, and clients wait for it. To start psql for each question would take most of that time.

// errPassword is the error of a server that wants a password. Where that is, psql knows.
var errPassword = errors.New("the server requires a password")

// These are codes with which PostgreSQL refuses a connection.
const (
	invalidPassword = "28P01"
	tooManyClients  = "53300"
	notNow          = "57P03" // it starts, or recovers from the crash of a process
)

// lockNotAvailable is the code of a statement that has reached lock_timeout.
const lockNotAvailable = "55P03"

// unwrapServerError leaves out the driver's preamble, because the cluster shows only the first 128 bytes of a reason.
func unwrapServerError(err error) error {
	if refused, ok := errors.AsType[*pgconn.PgError](err); ok {
		return refused
	}
	return err
}

// refusal is the code with which the server refused something, "" if it did not answer.
func refusal(err error) string {
	if refused := (*pgconn.PgError)(nil); errors.As(err, &refused) {
		return refused.Code
	}
	return ""
}

// connecting is how long a server may take to let somebody in. Tests shorten it.
var connecting = 5 * time.Second

// dial connects as a user of the operating system, since the server may let in only that one.
func dial(ctx context.Context, path string, who *syscall.Credential) (c net.Conn, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // Only this thread changes its user. It is never unlocked, so it ends with the goroutine.
		if _, _, e := syscall.RawSyscall(syscall.SYS_SETRESUID, uintptr(who.Uid), uintptr(who.Uid), uintptr(who.Uid)); e != 0 {
			err = fmt.Errorf("cannot switch to the server's user: %w", e)
			return
		}
		c, err = (&net.Dialer{}).DialContext(ctx, "unix", path)
	}()
	<-done
	return c, err
}

// login opens a connection to the server that has its socket in a directory.
func login(ctx context.Context, dir, port, user string, who *syscall.Credential, settings map[string]string,
) (*pgconn.PgConn, error) {
	c, err := pgconn.ParseConfig("sslmode=disable")
	if err != nil {
		return nil, err
	}
	c.Host, c.User, c.Password, c.Fallbacks = "/", user, "", nil // any path avoids a DNS lookup; DialFunc has the real one
	c.RuntimeParams = maps.Clone(settings)
	c.RuntimeParams["application_name"] = "holdfast"
	c.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
		return dial(ctx, filepath.Join(dir, ".s.PGSQL."+port), who)
	}
	ctx, cancel := context.WithTimeout(ctx, connecting)
	defer cancel()
	return tryLoginDatabases(func(database string, checks ...string) (*pgconn.PgConn, error) {
		c.Database = database
		conn, err := pgconn.ConnectConfig(ctx, c)
		if refusal(err) == invalidPassword {
			return nil, errPassword
		} else if err != nil {
			return nil, err
		}
		for _, check := range checks {
			if _, err := query(ctx, conn, check); err != nil {
				hangUp(conn)
				return nil, err
			}
		}
		return conn, nil
	})
}

// query runs one statement. It returns its rows as psql writes them, with | between the columns. NULL is empty.
func query(ctx context.Context, conn *pgconn.PgConn, statement string) (rows []string, err error) {
	results, err := conn.Exec(ctx, statement).ReadAll()
	if err != nil {
		return nil, err
	}
	for _, r := range results {
		for _, row := range r.Rows {
			var columns []string
			for _, value := range row {
				columns = append(columns, string(value))
			}
			rows = append(rows, strings.Join(columns, "|"))
		}
	}
	return rows, nil
}
