package broker

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

const (
	maxQueries   = 4 // commands that run at once
	maxEntries   = 256
	queryTimeout = 40 * time.Second
	// A document is reused for this long while crmd reports no change: vitals, links and alarms change silently.
	cheapMaxAge     = 4 * time.Second
	expensiveMaxAge = 9 * time.Second
	// costFactor extends those ages, so that refreshing a large cluster takes a bounded share of a core.
	costFactor = 10
	// retention is the age up to which an expensive document is reused while the cluster is busy.
	retention = time.Minute
)

// cacheKey contains the account, so that a user never gets what was read with another one's rights.
type cacheKey struct {
	account string
	query   protocol.Query
	// view lets a query start at once after a membership change, although an earlier one still waits for a lost node.
	view string
}

type cacheEntry struct {
	change string // Pulse.Change when the query began
	began  time.Time
	done   chan struct{}
	// These are set when done is closed.
	ended    time.Time
	document json.RawMessage
	err      error
}

func (e *cacheEntry) isDone() bool {
	select {
	case <-e.done:
		return true
	default:
		return false
	}
}

// isFresh reports whether a finished entry can answer a request.
func (e *cacheEntry) isFresh(now time.Time, topic protocol.Topic, pulse protocol.Pulse) bool {
	age, maxAge := now.Sub(e.ended), cheapMaxAge
	if topic.IsExpensive() {
		if !pulse.Settled && age < retention { // they must not compete with a failover
			return true
		}
		maxAge = expensiveMaxAge
	}
	if e.err != nil {
		return e.change == pulse.Change && age < time.Second
	}
	return e.change == pulse.Change && age < max(maxAge, costFactor*e.ended.Sub(e.began))
}

// cache lets all pages of a user share one command for each query and change.
type cache struct {
	running chan struct{} // semaphore
	mu      sync.Mutex
	entries map[cacheKey]*cacheEntry
}

func (c *cache) get(ctx context.Context, account Account, query protocol.Query, pulse protocol.Pulse,
	run func() (json.RawMessage, error)) (json.RawMessage, error) {
	key, asked := cacheKey{account: fmt.Sprint(account.UID, account.Groups), query: query}, time.Now()
	if !query.Topic.IsExpensive() {
		key.view = pulse.View
	}
	for {
		c.mu.Lock()
		e := c.entries[key]
		switch {
		case e != nil && !e.isDone():
		case e != nil && (e.began.After(asked) || e.isFresh(time.Now(), query.Topic, pulse)):
			c.mu.Unlock()
			return e.document, e.err
		case e == nil && !c.makeRoom():
			c.mu.Unlock()
			return nil, ipc.Errorf(api.CodeNotConnected, "cannot answer: too many queries are waiting; retry later")
		default:
			e = &cacheEntry{change: pulse.Change, began: time.Now(), done: make(chan struct{})}
			c.entries[key] = e
			c.mu.Unlock()
			c.running <- struct{}{}
			e.document, e.err = run()
			<-c.running
			e.ended = time.Now()
			close(e.done)
			return e.document, e.err
		}
		c.mu.Unlock()
		select {
		case <-e.done:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// makeRoom reports whether another entry fits, if necessary after dropping the finished ones.
func (c *cache) makeRoom() bool {
	if len(c.entries) >= maxEntries {
		maps.DeleteFunc(c.entries, func(_ cacheKey, e *cacheEntry) bool { return e.isDone() })
	}
	return len(c.entries) < maxEntries
}

func (c *cache) expire(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.entries, func(_ cacheKey, e *cacheEntry) bool {
		return e.isDone() && now.Sub(e.ended) > retention
	})
}

// clear drops the cheap documents after an action, whose effect crmd's status may not show.
func (c *cache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.entries, func(key cacheKey, _ *cacheEntry) bool { return !key.query.Topic.IsExpensive() })
}
