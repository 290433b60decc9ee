package databases

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
)

const (
	createTable = "create table noted (id bigint primary key)"
	// every is how often a client writes. It bounds how exactly the times are measured.
	every = 20 * time.Millisecond
	// most is the number of clients that may wait at the same time. As many come while nobody can commit for two seconds.
	most = 100
	// maxIdle is the number of unused connections that are kept for each host. An outage opens one for each waiting
	// client. If they were all kept, the next outage would last until a client had failed on each of them.
	maxIdle = 2
)

// commit is a write that a server has acknowledged.
type commit struct {
	id int64
	at time.Time
}

// clients write a row each, one after the other, and none waits for the one before. Where there are several hosts, they ask them in turn. Like those of an
// application they share connections: whoever finds none that is free opens another one.
type clients struct {
	stop context.CancelFunc
	all  sync.WaitGroup
	free map[string]chan *pgconn.PgConn // by host

	mu      sync.Mutex
	commits []commit // in the order in which they were acknowledged
}

func startClients(ctx context.Context, hosts []string) *clients {
	ctx, stop := context.WithCancel(ctx)
	c := &clients{stop: stop, free: map[string]chan *pgconn.PgConn{}}
	for _, host := range hosts {
		c.free[host] = make(chan *pgconn.PgConn, maxIdle)
	}
	c.all.Go(func() {
		places := make(chan struct{}, most)
		tick := time.NewTicker(every)
		defer tick.Stop()
		for id := int64(0); ; id++ {
			select {
			case <-tick.C:
			case <-ctx.Done():
				return
			}
			select {
			case places <- struct{}{}:
			default:
				continue
			}
			c.all.Go(func() {
				c.write(ctx, hosts[id%int64(len(hosts))], id)
				<-places
			})
		}
	})
	return c
}

func (c *clients) write(ctx context.Context, host string, id int64) {
	var conn *pgconn.PgConn
	select {
	case conn = <-c.free[host]:
	default:
		var err error
		if conn, err = postgres.ConnectPlain(ctx, host); err != nil {
			return
		}
	}
	_, err := postgres.Query(ctx, conn, fmt.Sprintf("insert into noted values (%d)", id))
	if err == nil {
		c.mu.Lock()
		c.commits = append(c.commits, commit{id, time.Now()})
		c.mu.Unlock()
	}
	if conn.IsClosed() { // a replica refuses the write and keeps the connection
		return
	}
	select {
	case c.free[host] <- conn:
	default:
		conn.Close(ctx)
	}
}

// end stops the clients. It may be called more than once.
func (c *clients) end() {
	c.stop()
	c.all.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	for _, free := range c.free {
		for len(free) > 0 {
			(<-free).Close(ctx)
		}
	}
}

// first is the first commit that was acknowledged after a time. Its id is -1 if there is none.
func (c *clients) first(after time.Time) commit {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.IndexFunc(c.commits, func(a commit) bool { return a.at.After(after) })
	if i < 0 {
		return commit{id: -1}
	}
	return c.commits[i]
}

// next waits until a commit has been acknowledged after a time.
func (c *clients) next(ctx context.Context, after time.Time) error {
	return holdfast.Poll(ctx, "a client can commit", patience, func(context.Context) (bool, error) { return c.first(after).id >= 0, nil })
}

// gap is the longest time between two commits that ended after a time.
func (c *clients) gap(after time.Time) (longest time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := 1; i < len(c.commits); i++ {
		if c.commits[i].at.After(after) {
			longest = max(longest, c.commits[i].at.Sub(c.commits[i-1].at))
		}
	}
	return longest
}

// compare counts the commits, and those that the server does not have.
func (c *clients) compare(ctx context.Context, host string) (commits, lost int, err error) {
	out, err := postgres.Ask(ctx, host, "select id from noted")
	if err != nil {
		return 0, 0, err
	}
	there := map[int64]bool{}
	for _, word := range strings.Fields(out) {
		id, err := strconv.ParseInt(word, 10, 64)
		if err != nil {
			return 0, 0, err
		}
		there[id] = true
	}
	if len(c.commits) == 0 {
		return 0, 0, errors.New("no client has committed anything")
	}
	for _, a := range c.commits {
		if !there[a.id] {
			lost++
		}
	}
	return len(c.commits), lost, nil
}
