package broker

import (
	"context"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

const (
	// exchangeTimeout exceeds the time for which crmd waits for a peer.
	exchangeTimeout = 3 * time.Second
	minBackoff      = 500 * time.Millisecond
	maxBackoff      = 30 * time.Second
)

// exchangeLogins sends this node's logins to the other members through crmd, and merges theirs. It reports whether
// every member has answered. A failure is no error: logins must work while the cluster does not.
func (b *Broker) exchangeLogins(ctx context.Context) (isComplete bool) {
	return b.exchangeLoginsAt(ctx, api.PathWebLogins)
}

func (b *Broker) exchangeLoginsAt(ctx context.Context, path string) (isComplete bool) {
	if !b.isEnabled() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	var replies []api.WebLoginsReply
	err := b.monitor.crm.Call(ctx, http.MethodPost, path,
		api.WebLogins{Records: b.cfg.Logins.Export(time.Now())}, &replies)
	var unreached []string
	if isComplete = err == nil; !isComplete {
		unreached = []string{"the other nodes"}
	}
	for _, reply := range replies {
		if reply.Away || reply.Error != "" || b.mergeLogins(reply.WebLogins) != nil {
			unreached, isComplete = append(unreached, reply.Node), isComplete && reply.Away
		}
	}
	b.unreached.Store(&unreached)
	return isComplete
}

// isEnabled is false while this node's cluster file lacks [web]. The node then revokes every login that it has, so it
// must not receive those of nodes whose file is newer.
func (b *Broker) isEnabled() bool { return b.site.Load().Settings.Listen != "" }

// publishLogins exchanges a change before its request is answered, and leaves the retries to ReplicateLogins.
func (b *Broker) publishLogins(ctx context.Context) {
	if !b.exchangeLogins(ctx) {
		b.scheduleExchange()
	}
}

func (b *Broker) scheduleExchange() {
	select {
	case b.exchangeDue <- struct{}{}:
	default:
	}
}

// mergeLogins passes news on, because their sender may not reach every node.
func (b *Broker) mergeLogins(in api.WebLogins) error {
	changed, err := b.cfg.Logins.Merge(time.Now(), in.Records)
	if err != nil {
		b.cfg.Log.Warn("cannot merge the logins of another node", "err", err)
	} else if changed {
		b.scheduleExchange()
	}
	return err
}

// receiveLogins answers another node, whose request this node's crmd delivers.
func (b *Broker) receiveLogins(r *http.Request) (in api.WebLogins, err error) {
	if err := ipc.OnlySelf(ipc.Who(r.Context()), ipc.Judged); err != nil {
		return in, err
	}
	if !b.isEnabled() {
		return in, ipc.Errorf(api.CodeUnsatisfied, "cannot exchange logins: the web interface is off on this node")
	}
	if err = ipc.Read(r, &in); err == nil {
		err = b.mergeLogins(in)
	}
	return api.WebLogins{Records: b.cfg.Logins.Export(time.Now())}, err
}

// ReplicateLogins exchanges the logins at the start, after news and with each new membership, until ctx ends. Every
// node does that at the same time, so in a large cluster it asks only its neighbours, which pass news on.
func (b *Broker) ReplicateLogins(ctx context.Context) {
	for backoff := minBackoff; ; {
		view := b.monitor.membership.Load()
		var retry <-chan time.Time
		if !b.exchangeLoginsAt(ctx, api.PathWebLogins+"?neighbours=1") {
			retry = time.After(backoff)
		}
		select {
		case <-retry:
			backoff = min(2*backoff, maxBackoff)
		case <-b.exchangeDue:
			backoff = minBackoff
		case <-view.replaced:
			backoff = minBackoff
			select { // crmd has to learn the view first, and a failover goes first
			case <-time.After(minBackoff):
			case <-ctx.Done():
			}
		case <-ctx.Done():
			return
		}
	}
}
