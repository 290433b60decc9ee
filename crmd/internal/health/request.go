// Package health decides how a node answers the HTTP health check of a load balancer.
//
// The main rule: no more nodes pass /primary at a time than may have that role. A node passes only on its own
// operation history, which changes before a demote or stop begins, and only while nobody else can have taken over.
package health

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Check is what a load balancer asks for.
type Check int

// The checks. docs/load-balancers.md says when each one passes.
const (
	Primary Check = iota
	Replica
	ReadOnly
	Sync
	Async
	ReadOnlySync
	Running
	Liveness
	StandbyLeader
)

// checks has Patroni's paths, and the names of Pacemaker's roles.
var checks = map[string]Check{
	"": Primary, "primary": Primary, "master": Primary, "leader": Primary, "read-write": Primary, "promoted": Primary,
	"replica": Replica, "unpromoted": Replica,
	"read-only": ReadOnly, "readiness": ReadOnly,
	"sync": Sync, "synchronous": Sync, "quorum": Sync,
	"async": Async, "asynchronous": Async,
	"read-only-sync": ReadOnlySync, "read-only-synchronous": ReadOnlySync, "read-only-quorum": ReadOnlySync,
	"health": Running, "liveness": Liveness,
	"standby-leader": StandbyLeader, "standby_leader": StandbyLeader,
}

// The HTTP status codes of an answer.
const (
	StatusOK          = 200
	StatusBadRequest  = 400
	StatusNotFound    = 404
	StatusUnavailable = 503
)

// Refusal is the answer to a request that cannot be evaluated.
type Refusal struct {
	Status int
	Reason string
}

func refuse(status int, format string, args ...any) *Refusal {
	return &Refusal{status, fmt.Sprintf(format, args...)}
}

// Request is a health check.
type Request struct {
	Check    Check
	Resource string // "" for the default resource
	// MaxLag is the largest replication lag in bytes with which a replica passes, nil for any.
	MaxLag *uint64
	// Tags are node attributes that a replica must have.
	Tags map[string]string
}

// ParseRequest reads the path and the query of a URL.
func ParseRequest(path string, query map[string][]string) (Request, *Refusal) {
	var r Request
	name := strings.Trim(path, "/")
	if rest, ok := strings.CutPrefix(name, "resource/"); ok {
		r.Resource, name, _ = strings.Cut(rest, "/")
	}
	var known bool
	if r.Check, known = checks[name]; !known {
		return r, refuse(StatusNotFound,
			"unknown path %q: use /primary, /replica, /read-only or /health, also after /resource/ID", path)
	}
	for _, key := range slices.Sorted(maps.Keys(query)) {
		values := query[key]
		tag, isTag := strings.CutPrefix(key, "tag_")
		switch {
		case len(values) != 1:
			return r, refuse(StatusBadRequest, "parameter %q is given more than once", key)
		case key == "lag":
			lag, ok := parseBytes(values[0])
			if !ok {
				return r, refuse(StatusBadRequest, "invalid lag %q: use bytes, or a size such as 16MB", values[0])
			}
			r.MaxLag = &lag
		case isTag:
			if r.Tags == nil {
				r.Tags = map[string]string{}
			}
			r.Tags[tag] = values[0]
		default:
			return r, refuse(StatusBadRequest, "unknown parameter %q: use lag or tag_NAME", key)
		}
	}
	return r, nil
}

// parseBytes reads a size with PostgreSQL's units, which are powers of 1024.
func parseBytes(text string) (uint64, bool) {
	number := strings.TrimRight(text, "kKmMgGtTbB")
	power := slices.Index([]string{"b", "kb", "mb", "gb", "tb"}, strings.ToLower(text[len(number):]))
	if number == text {
		power = 0
	}
	number = strings.TrimSpace(number)
	n, err := strconv.ParseFloat(number, 64)
	if err != nil || power < 0 || strings.Trim(number, "0123456789.") != "" {
		return 0, false
	}
	n = math.Ldexp(n, 10*power)
	return uint64(n), n < math.MaxInt64
}
