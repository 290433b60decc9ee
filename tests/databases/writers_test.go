package databases

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
)

// ack is a write that a server has acknowledged.
type ack struct {
	id       string
	timeline uint64
	from, to time.Time // when it was sent and acknowledged
}

// writers write until they are stopped, and note what is acknowledged. Half of them use the address for writing. The others ask every node in
// turn, so that they also find a server that should not take writes any more.
type writers struct {
	w    *world
	stop context.CancelFunc
	all  sync.WaitGroup
	mu   sync.Mutex
	acks []ack
	// since is when the present fault began.
	since time.Time
}

const writerCount = 4

func (w *world) write() *writers {
	w.T.Helper()
	_, err := postgres.Ask(w.Ctx, w.vip, "create table if not exists noted (id text primary key)")
	w.Must(err)
	ctx, stop := context.WithCancel(w.Ctx)
	x := &writers{w: w, stop: stop}
	for i := range writerCount {
		x.all.Go(func() { x.run(ctx, i) })
	}
	w.T.Cleanup(func() { stop(); x.all.Wait() })
	x.goOn("before any fault")
	return x
}

func (x *writers) run(ctx context.Context, writer int) {
	nodes := x.w.Nodes()
	conns := pool{}
	defer conns.close()
	for i := 0; ctx.Err() == nil; i++ {
		host := x.w.vip
		if writer >= writerCount/2 {
			host = nodes[i%len(nodes)].Addr(0).String()
		}
		a := ack{id: fmt.Sprintf("%d-%d", writer, i), from: time.Now()}
		out, err := conns.ask(ctx, host, "insert into noted values ('"+a.id+"') returning substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)")
		if err == nil {
			a.to = time.Now()
			if a.timeline, err = strconv.ParseUint(out, 16, 64); err != nil {
				x.w.T.Logf("write %s is no acknowledgement: %s", a.id, out)
			}
		}
		if err == nil {
			x.mu.Lock()
			x.acks = append(x.acks, a)
			x.mu.Unlock()
		}
		select {
		case <-ctx.Done():
		case <-time.After(30 * time.Millisecond):
		}
	}
}

// pool keeps a connection to each host, as an application does. So a writer also stays with a former primary.
type pool map[string]*pgconn.PgConn

func (p pool) ask(ctx context.Context, host, statement string) (out string, err error) {
	if p[host] == nil || p[host].IsClosed() {
		if p[host], err = postgres.Connect(ctx, host); err != nil {
			return "", err
		}
	}
	return postgres.Query(ctx, p[host], statement)
}

func (p pool) close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	for _, conn := range p {
		if conn != nil {
			conn.Close(ctx)
		}
	}
}

// begin says that something is about to happen to the servers.
func (x *writers) begin() { x.since = time.Now() }

// goOn waits until writes that are sent from now on are acknowledged, and returns the longest time since begin in which none was.
func (x *writers) goOn(what string) (gap time.Duration) {
	x.w.T.Helper()
	now := time.Now()
	x.w.Must(holdfast.Poll(x.w.Ctx, what+": a write is acknowledged", patience, func(context.Context) (bool, error) {
		x.mu.Lock()
		defer x.mu.Unlock()
		return len(x.acks) > 0 && x.acks[len(x.acks)-1].from.After(now), nil
	}))
	x.mu.Lock()
	acks := slices.Clone(x.acks)
	x.mu.Unlock()
	slices.SortFunc(acks, func(a, b ack) int { return a.to.Compare(b.to) })
	for i, a := range acks {
		if i > 0 && a.to.After(x.since) {
			gap = max(gap, a.to.Sub(acks[i-1].to))
		}
	}
	x.w.T.Logf("%s: no write was acknowledged for %.1f s; now on timeline %d", what, gap.Seconds(), acks[len(acks)-1].timeline)
	return gap
}

// check stops the writers, and compares what was acknowledged with what is there.
func (x *writers) check() {
	t := x.w.T
	t.Helper()
	x.stop()
	x.all.Wait()
	if len(x.acks) == 0 {
		t.Fatal("nothing was acknowledged")
	}
	x.checkNoneLost("at the end")
	// A server of an older timeline acknowledges nothing that was sent after a newer one has acknowledged something.
	slices.SortFunc(x.acks, func(a, b ack) int { return a.to.Compare(b.to) })
	newest := ack{}
	for _, a := range x.acks {
		if a.timeline < newest.timeline && a.from.After(newest.to) {
			t.Errorf("two primaries: timeline %d has acknowledged a write at %s, and timeline %d one at %s", newest.timeline, newest.to.Format("15:04:05.000"), a.timeline, a.to.Format("15:04:05.000"))
		}
		if a.timeline > newest.timeline {
			newest = a
		}
	}
	t.Logf("%d acknowledged writes, newest timeline %d", len(x.acks), newest.timeline)
}

// checkNoneLost ends the test if the primary lacks a write that has been acknowledged.
func (x *writers) checkNoneLost(when string) {
	x.w.T.Helper()
	var lost []ack
	x.w.settles("the primary lists its rows", func() (ok bool, err error) {
		lost, err = x.findLost(x.w.primary())
		return err == nil, err
	})
	if len(lost) > 0 {
		x.w.T.Fatalf("%s: %d acknowledged writes are lost; the first one is %s of timeline %d, acknowledged at %s",
			when, len(lost), lost[0].id, lost[0].timeline, lost[0].to.Format("15:04:05.000"))
	}
}

// findLost returns the writes that have been acknowledged so far, and that a server lacks.
func (x *writers) findLost(n *lab.Node) ([]ack, error) {
	x.mu.Lock()
	acks := slices.Clone(x.acks)
	x.mu.Unlock()
	out, err := postgres.Ask(x.w.Ctx, n.Addr(0).String(), "select string_agg(id, ' ') from noted")
	there := map[string]bool{}
	for id := range strings.FieldsSeq(out) {
		there[id] = true
	}
	return slices.DeleteFunc(acks, func(a ack) bool { return there[a.id] }), err
}
