// Package postgres gives the nodes of the lab a PostgreSQL database, and asks servers as their clients do.
package postgres

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

const (
	// Data is the data directory on each node.
	Data = "/var/lib/postgresql/shop"
	// Port is the port of the servers.
	Port = 5432
	// User may do everything. It needs no password in a database of Init.
	User = "postgres"
	// Settings are lines for postgresql.conf: what servers in the lab need, however they are managed.
	Settings = `listen_addresses = '*'
unix_socket_directories = '/tmp'
shared_buffers = 16MB
max_wal_size = 256MB
`
	// Access are lines for pg_hba.conf that let the nodes and the lab in.
	Access = "host all,replication all 10.0.0.0/8 trust\n"
)

// Chosen is the directory of programs that HOLDFAST_POSTGRES names, to test another PostgreSQL than the distribution's.
var Chosen = os.Getenv("HOLDFAST_POSTGRES")

// Programs is the directory of PostgreSQL's programs. It is "" where PostgreSQL is not installed.
var Programs = sync.OnceValue(func() string {
	if Chosen != "" {
		return Chosen
	}
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres")
	if len(found) == 0 {
		return ""
	}
	return filepath.Dir(found[len(found)-1])
})

// Missing says why the lab's nodes cannot run PostgreSQL on this machine. It is "" if they can.
func Missing() string {
	if Programs() == "" {
		return "PostgreSQL is not installed (apt-get install postgresql)"
	}
	if room.Mapped() {
		return "PostgreSQL does not run as root, and without root's rights the lab has no other user"
	}
	return ""
}

const initdb = `mkdir -p "$2" && chown postgres: "$2" && chmod 700 "$2"
setpriv --reuid=postgres --regid=postgres --clear-groups "$1/initdb" -D "$2" -k -A trust -U postgres >/dev/null
printf %s "$3" >>"$2/postgresql.conf"
printf %s "$4" >>"$2/pg_hba.conf"`

// Init makes a new database on a node, in Data. settings are more lines for its postgresql.conf.
func Init(ctx context.Context, n *lab.Node, settings string) error {
	_, err := n.Exec(ctx, "sh", "-ec", initdb, "initdb", Programs(), Data, Settings+settings, Access)
	return err
}

// Time limits of a client that wants to know soon.
const (
	dialTimeout = 500 * time.Millisecond
	askTimeout  = 5 * time.Second
)

// Connect connects to a server from outside of the cluster, with TLS and Password if the server wants them. host is an
// address, with a port if that is not Port.
func Connect(ctx context.Context, host string) (*pgconn.PgConn, error) {
	return connect(ctx, host, "prefer")
}

// ConnectPlain is Connect without the round trip that asks for TLS.
func ConnectPlain(ctx context.Context, host string) (*pgconn.PgConn, error) {
	return connect(ctx, host, "disable")
}

func connect(ctx context.Context, host, sslmode string) (*pgconn.PgConn, error) {
	port := uint16(Port)
	if a, err := netip.ParseAddrPort(host); err == nil {
		host, port = a.Addr().String(), a.Port()
	}
	c, err := pgconn.ParseConfig(fmt.Sprintf("host=%s port=%d sslmode=%s", host, port, sslmode))
	if err != nil {
		return nil, err
	}
	c.User, c.Password, c.Database = User, Password, "postgres"
	c.DialFunc = (&net.Dialer{Timeout: dialTimeout}).DialContext
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	return pgconn.ConnectConfig(ctx, c)
}

// Query has a server carry out statements. It returns the rows as psql -At writes them.
func Query(ctx context.Context, conn *pgconn.PgConn, statements string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	results, err := conn.Exec(ctx, statements).ReadAll()
	if err != nil {
		return "", err
	}
	var rows []string
	for _, r := range results {
		for _, row := range r.Rows {
			var columns []string
			for _, value := range row {
				columns = append(columns, string(value))
			}
			rows = append(rows, strings.Join(columns, "|"))
		}
	}
	return strings.Join(rows, "\n"), nil
}

// Ask is Query with a connection of its own.
func Ask(ctx context.Context, host, statements string) (string, error) {
	conn, err := Connect(ctx, host)
	if err != nil {
		return "", err
	}
	defer conn.Close(ctx)
	out, err := Query(ctx, conn, statements)
	if err != nil {
		err = fmt.Errorf("%s: %w", host, err)
	}
	return out, err
}

// Primary finds the node whose server takes writes. It returns nil if there is none.
func Primary(ctx context.Context, nodes []*lab.Node) *lab.Node {
	for _, n := range nodes {
		if !n.Powered() {
			continue
		}
		if out, err := Ask(ctx, n.Addr(0).String(), "select pg_is_in_recovery()"); err == nil && out == "f" {
			return n
		}
	}
	return nil
}
