package postgres

import (
	"context"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// A DROP or ALTER of the database postgres reaches every replica through the WAL, and only a primary can undo it.
// So the local login, which a promotion needs, falls back to template1.

// postgresClosedSQL is true if that database is dropped, renamed, or closed. -2 marks an interrupted DROP DATABASE.
const postgresClosedSQL = `not exists(select from pg_database
 where datname = 'postgres' and datallowconn and datconnlimit <> -2)`

// fallbackCheck fails if the refusal has another cause, such as missing files, which must rule out a promotion.
const fallbackCheck = "set search_path = pg_catalog; select where 0 = 1 / (" + postgresClosedSQL + ")::int"

// tryLoginDatabases repeats a refused login with template1. The login has to run the checks first. If that fails, the
// first error counts, because it shows a working server. Only a lack of connections is passed on, so that one is freed.
func tryLoginDatabases[T any](login func(database string, checks ...string) (T, error)) (T, error) {
	result, err := login("postgres")
	if classifyRefusal(err) != arbitration.LoginRefused {
		return result, err
	}
	if result, err := login("template1", fallbackCheck); err == nil || refusal(err) == tooManyClients {
		return result, err
	}
	return result, err
}

// checkLoginDatabase returns an alarm while the fallback is in use. Other nodes have none, because pg_hba.conf need not
// admit them to template1.
func (x inspector) checkLoginDatabase(ctx context.Context) []string {
	if out, err := x.pg().sql(ctx, "select "+postgresClosedSQL); err != nil || out != "t" {
		return nil
	}
	return []string{"cannot log in to the database postgres, which a resync needs: create it, or allow connections"}
}
