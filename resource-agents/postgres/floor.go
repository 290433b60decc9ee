package postgres

import (
	"context"
	"slices"
	"strconv"
	"strings"
)

// A server that replays a log needs settings that are at least as large as those with which the log was written. Every server of a set starts by
// replaying. So after one of them was lowered none would start, and after one was raised on the primary the replicas would stop to replay.

// floors are these settings, with the names that they have in the description of the control file.
var floors = [][2]string{
	{"max_connections", "max_connections setting"},
	{"max_worker_processes", "max_worker_processes setting"},
	{"max_wal_senders", "max_wal_senders setting"},
	{"max_prepared_transactions", "max_prepared_xacts setting"},
	{"max_locks_per_transaction", "max_locks_per_xact setting"},
}

// tooSmall returns the settings that are too small for the log that is here, as NAME=VALUE with what they have to be.
func (x managedConfig) tooSmall(ctx context.Context, setting func(name string) (string, error)) (list []string) {
	described, err := x.programs().run(ctx, "pg_controldata", "-D", x.data)
	if err != nil {
		return nil
	}
	for _, f := range floors {
		for line := range strings.Lines(described) {
			label, value, _ := strings.Cut(line, ":")
			least, err := strconv.Atoi(strings.TrimSpace(value))
			if label != f[1] || err != nil {
				continue
			}
			text, err := setting(f[0])
			if now, err2 := strconv.Atoi(strings.TrimSpace(text)); err == nil && err2 == nil && now < least {
				list = append(list, f[0]+"="+strconv.Itoa(least))
			}
		}
	}
	return list
}

// configuredFloor has the server that is about to start use larger settings than the configuration file has, where it needs them.
func (x managedConfig) configuredFloor(ctx context.Context, args []string) (more []string) {
	list := x.tooSmall(ctx, func(name string) (string, error) {
		return x.programs().run(ctx, "postgres", slices.Concat(args, []string{"-C", name})...)
	})
	for _, setting := range list {
		more = append(more, "-c", setting)
	}
	if list != nil {
		x.call.Logf("the local WAL needs larger settings than the configuration file has: %s", strings.Join(list, " "))
	}
	return more
}

// runningFloor are the settings that the running server needs larger to go on.
func (x managedConfig) runningFloor(ctx context.Context) []string {
	return x.tooSmall(ctx, func(name string) (string, error) { return x.pg().sql(ctx, "show "+name) })
}
