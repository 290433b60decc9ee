package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// sql asks the server of this node, and returns its answer: a line for each row, with | between the columns. Each
// statement is a transaction of its own.
func (x postgreSQL) sql(ctx context.Context, statements ...string) (string, error) {
	conn, release, err := x.session(ctx)
	if err != nil {
		return x.retryWithPsql(ctx, statements, err)
	}
	defer release()
	var lines []string
	for _, s := range statements {
		rows, err := query(ctx, conn, s)
		if err != nil {
			return "", fmt.Errorf("PostgreSQL: %w", err)
		}
		lines = append(lines, rows...)
	}
	return strings.TrimSpace(strings.Join(lines, "\n")), nil
}

// retryWithPsql runs statements after a failed login: with a password, or else over the network.
func (x postgreSQL) retryWithPsql(ctx context.Context, statements []string, loginErr error) (out string, err error) {
	if err = loginErr; errors.Is(err, errPassword) {
		out, err = x.psql(ctx, statements)
	}
	if classifyRefusal(err) == arbitration.LoginRefused {
		if out, err := x.queryOverNetwork(ctx, statements...); err == nil {
			return out, nil
		}
	}
	return out, err
}

// queryOverNetwork logs in to this node's server as to the others. Its first statement fails unless the node's name
// leads to this postmaster, and the user is a superuser: others get incomplete statistics without an error.
func (x postgreSQL) queryOverNetwork(ctx context.Context, statements ...string) (string, error) {
	pidFile, err := os.ReadFile(x.file("postmaster.pid"))
	if err != nil {
		return "", err
	}
	check := fmt.Sprintf(`select where 0 = 1 / (current_setting('is_superuser')::bool
 and pg_read_binary_file('postmaster.pid') = decode('%x', 'hex'))::int`, pidFile)
	// Not remote: that reads the members' reports, which an action loads beside its first query.
	conninfo := x.programs().conninfo(x.node) + " dbname=postgres application_name=holdfast"
	return x.programs().run(ctx, "psql", formatPsqlArgs(conninfo, append([]string{check}, statements...))...)
}

// psql is sql where the server wants a password.
func (x postgreSQL) psql(ctx context.Context, statements []string) (string, error) {
	dir, port, err := x.process().socket()
	if err != nil {
		return "", err
	}
	return tryLoginDatabases(func(database string, checks ...string) (string, error) {
		args := []string{"-XAtq", "-v", "ON_ERROR_STOP=1", "-d", database, "-h", dir, "-p", port}
		for _, s := range slices.Concat(checks, statements) {
			args = append(args, "-c", s)
		}
		out, err := x.programs().run(ctx, "psql", args...)
		if err != nil && ctx.Err() == nil && x.accepts(ctx) { // psql does not tell the error code
			err = fmt.Errorf("%w: %w", errPsqlRefused, err)
		}
		return out, err
	})
}

// clientSettings override, for the agent's connections, what administrators set for their clients. A replica refuses
// serializable transactions, and another schema could shadow a function that the agent calls as a superuser.
func (x programs) clientSettings() map[string]string {
	settings := map[string]string{"statement_timeout": "0", "lock_timeout": "0", "role": "none",
		"search_path": "pg_catalog", "default_transaction_isolation": "read committed",
		"standard_conforming_strings": "on", "client_encoding": "SQL_ASCII"} // paths and passwords pass unchanged
	if x.dir().major() >= 14 {
		settings["idle_session_timeout"] = "0"
	}
	if x.dir().major() >= 17 {
		settings["transaction_timeout"] = "0"
	}
	return settings
}

// remote asks the server of another node.
func (x programs) remote(ctx context.Context, node, more string, statements ...string) (string, error) {
	return x.runClient(ctx, node, "psql", formatPsqlArgs(x.conninfo(node)+" "+more, statements)...)
}

func formatPsqlArgs(conninfo string, statements []string) []string {
	args := []string{"-XAtq", "-v", "ON_ERROR_STOP=1", "-w", "-d", conninfo}
	for _, s := range statements {
		args = append(args, "-c", s)
	}
	return args
}

// runClient runs a program that connects to the server of a node. It does not wait for a primary whose node has left.
func (x programs) runClient(ctx context.Context, node, program string, args ...string) (string, error) {
	if !x.reports[node].Primary {
		return x.run(ctx, program, args...)
	}
	return x.peers().runWhileMember(ctx, node, func(ctx context.Context) (string, error) {
		return x.run(ctx, program, args...)
	})
}

// conninfo says how this node connects to the server of another one. That a node is gone is noticed within half a minute, also where nobody
// waits for an answer.
func (x programs) conninfo(node string) string {
	host := node
	if address := x.routes.findFallback(node); address != "" { // the name still counts for TLS and the password file
		host += " hostaddr=" + address
	}
	extra := removeConninfoKeys(x.call.Text("conninfo"), reservedConninfoKeys...)
	return strings.TrimSpace(fmt.Sprintf("host=%s port=%s user=%s application_name=%s connect_timeout=5 keepalives_idle=10 keepalives_interval=5 keepalives_count=3 %s",
		host, x.call.Text("port"), x.call.Text("replication_user"), standbyName(x.node), extra))
}

// set changes settings of the running server, and returns when the server reports them. They outlast it.
func (x postgreSQL) set(ctx context.Context, pairs ...string) error {
	var list []string
	for i := 0; i < len(pairs); i += 2 {
		list = append(list, "alter system set "+pairs[i]+" = "+quote(pairs[i+1]))
	}
	if _, err := x.sql(ctx, append(list, "select pg_reload_conf()")...); err != nil {
		return fmt.Errorf("cannot change settings: %w", err)
	}
	for i := 0; i < len(pairs); i += 2 {
		if err := x.config().awaitSetting(ctx, pairs[i], pairs[i+1]); err != nil {
			return err
		}
	}
	return nil
}

// preset changes settings while the server does not run, in the file that the server itself writes.
func (x dataDir) preset(settings map[string]string) error {
	return x.rewrite("postgresql.auto.conf", func(text string) string { return withSettings(text, settings) })
}

// readStandbyNames returns the synchronous_standby_names of that file.
func (x dataDir) readStandbyNames() string {
	return lookupEnv(readAssignments(x.file("postgresql.auto.conf")), "synchronous_standby_names")
}
