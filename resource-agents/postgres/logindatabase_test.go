package postgres

import (
	"context"
	"errors"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

func TestTryLoginDatabases(t *testing.T) {
	missing, full := &pgconn.PgError{Code: "3D000"}, &pgconn.PgError{Code: tooManyClients}
	for name, tc := range map[string]struct {
		postgres, template1, want error
		logins                    int
	}{
		"no fault": {logins: 1},
		"password": {postgres: errPassword, want: errPassword, logins: 1},
		"silence":  {postgres: context.DeadlineExceeded, want: context.DeadlineExceeded, logins: 1},
		"dropped":  {postgres: missing, logins: 2},
		"refused":  {postgres: missing, template1: &pgconn.PgError{Code: "22012"}, want: missing, logins: 2},
		"damaged":  {postgres: missing, template1: &pgconn.PgError{Code: "XX001"}, want: missing, logins: 2},
		"full":     {postgres: missing, template1: full, want: full, logins: 2},
	} {
		logins := 0
		_, err := tryLoginDatabases(func(database string, _ ...string) (string, error) {
			logins++
			return "", map[string]error{"postgres": tc.postgres, "template1": tc.template1}[database]
		})
		if !errors.Is(err, tc.want) || logins != tc.logins {
			t.Errorf("%s: got %v after %d logins, want %v after %d", name, err, logins, tc.want, tc.logins)
		}
	}
}
