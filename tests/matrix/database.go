package matrix

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
	"github.com/holdfast-ha/holdfast/tests/matrix/judge"
)

const (
	commitInterval = 200 * time.Millisecond
	// commitGap is how long the database may acknowledge nothing before it counts as down.
	commitGap    = 2 * time.Second
	databaseDown = "the database commits nothing"
	databaseLog  = "/var/log/postgresql/shop.log"
)

func (r *rig) formatDatabaseAddress() string { return r.lab.Net.Float(1).String() }

// createDatabase returns when PostgreSQL's primary runs on the owner, and all other nodes are synchronous replicas.
// One writer uses its address. The others stay with one node each, so that they find a second primary.
func (r *rig) createDatabase() {
	if why := postgres.Missing(); why != "" {
		r.must(errors.New(why))
	}
	address := r.formatDatabaseAddress()
	r.must(postgres.Init(r.ctx, r.owner, ""))
	r.mustRun(r.dc, fmt.Sprintf("hcs database create shop pgdata=%s bindir=%s --ip %s/%d",
		postgres.Data, postgres.Programs(), address, r.lab.Net.Bits()))
	r.awaitReplicas()
	r.await("the table exists", func() bool {
		_, err := postgres.Ask(r.ctx, address, "create table if not exists commits (id text)")
		return err == nil
	})
	r.background.Go(func() { r.runWriter(address, "") })
	for _, n := range r.nodes {
		r.background.Go(func() { r.runWriter(n.Addr(0).String(), n.Name) })
	}
	r.hasDatabase = true
	r.awaitService()
}

func (r *rig) awaitReplicas() {
	r.await("all replicas are synchronous", func() bool {
		if r.countMissingReplicas() > 0 {
			return false
		}
		out, _ := r.runScript(r.dc, "hcs database status", commandTimeout)
		return strings.Count(out, " yes ") == len(r.nodes) && strings.Contains(out, "without loss: yes")
	})
	r.awaitIdle()
}

// countMissingReplicas counts the nodes with power that are neither the primary nor one of its synchronous replicas.
func (r *rig) countMissingReplicas() int {
	out, _ := postgres.Ask(r.ctx, r.formatDatabaseAddress(), // an error leaves all of them missing
		"select application_name from pg_stat_replication where state = 'streaming' and sync_state = 'quorum'")
	return max(0, len(r.listPowered())-1-len(strings.Fields(out)))
}

func (r *rig) runWriter(address, node string) {
	var conn *pgconn.PgConn
	for i := 0; r.idle(commitInterval); i++ {
		if conn == nil || conn.IsClosed() {
			conn, _ = postgres.ConnectPlain(r.ctx, address) // nil while the server is down
			continue
		}
		c := judge.Commit{ID: fmt.Sprint(node, "-", i), Node: node, Sent: r.readClock()}
		role, _ := postgres.Query(r.ctx, conn, "select pg_is_in_recovery()") // a refused write would fill its log
		if role != "f" {
			continue
		}
		out, err := postgres.Query(r.ctx, conn, "insert into commits values ('"+c.ID+"') "+
			"returning left(pg_walfile_name(pg_current_wal_lsn()), 8)")
		if err == nil {
			c.Timeline, c.Acknowledged = out, r.readClock()
			r.recordCommit(c)
		}
	}
	if conn != nil {
		conn.Close(r.ctx)
	}
}

func (r *rig) recordCommit(c judge.Commit) {
	var isNew bool
	r.withEvidence(func(e *judge.Evidence) {
		isNew = c.Node != "" && !slices.ContainsFunc(e.Commits, func(earlier judge.Commit) bool {
			return earlier.Node == c.Node && earlier.Timeline == c.Timeline
		})
		e.Commits = append(e.Commits, c)
	})
	if isNew {
		r.recordSighting("database", []string{c.Node})
	} else if c.Node == "" {
		r.lastCommit.Store(int64(c.Acknowledged))
	}
}

func (r *rig) isCommitting() bool {
	return r.readClock()-time.Duration(r.lastCommit.Load()) < commitGap
}

// collectDatabase records the primary's rows and replicas.
func (r *rig) collectDatabase() {
	if !r.hasDatabase {
		return
	}
	table := judge.Table{At: r.readClock(), MissingReplicas: r.countMissingReplicas()}
	out, err := postgres.Ask(r.ctx, r.formatDatabaseAddress(), "select id from commits")
	if table.IDs = strings.Fields(out); err != nil {
		table.Error = err.Error()
	}
	r.withEvidence(func(e *judge.Evidence) { e.Table = &table })
}
