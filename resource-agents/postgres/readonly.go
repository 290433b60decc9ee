package postgres

import (
	"context"
	"slices"
	"strings"
)

// The agent makes a database read-only for a full disk with the setting that administrators use for a write freeze.
// PostgreSQL stores a boolean as it was spelled, so the spelling marks the value as the agent's, and says what it
// replaced. An administrator's ALTER SYSTEM replaces the mark together with the value.
const (
	readOnlySetting = "default_transaction_read_only"
	onOverUnset     = "tRuE"
	onOverOff       = "yEs"
)

// readOnlyValue is the value in postgresql.auto.conf.
func (x dataDir) readOnlyValue() string {
	return lookupEnv(readAssignments(x.file("postgresql.auto.conf")), readOnlySetting)
}

func isOwnReadOnly(value string) bool { return value == onOverUnset || value == onOverOff }

func (x postgreSQL) refuseWrites(ctx context.Context, refuse bool) error {
	value := x.dir().readOnlyValue()
	change := "set " + readOnlySetting + " = "
	switch isOn := slices.Contains([]string{"on", "true", "t", "yes", "y", "1"}, strings.ToLower(value)); {
	case refuse && value == "":
		change += quote(onOverUnset)
	case refuse && !isOn:
		change += quote(onOverOff)
	case !refuse && value == onOverUnset:
		change = "reset " + readOnlySetting
	case !refuse && value == onOverOff:
		change += "off"
	default:
		return nil
	}
	_, err := x.sql(ctx, "alter system "+change, "select pg_reload_conf()")
	return err
}
