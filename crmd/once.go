package crmd

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/crmd/store"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// requestLog is the store, as far as it knows of requests.
type requestLog interface {
	Point() store.Point
	Made(request string) (version string, made bool)
	Fate(ctx context.Context, request string, sent store.Point) (version string, made bool, err error)
}

// once keeps a change from being made twice. Who has lost the DC before it answered repeats his request to the next DC, or to the same one.
type once struct {
	log requestLog

	mu   sync.Mutex
	open map[string]chan struct{} // what is being done here, by request; closed with its end
}

// request names a change on its way to the DC.
type request struct {
	name string      // "" when it comes from a node with an older version
	sent store.Point // of the log, before the first try
	// repeated is set after a try that may have been carried out. From then on only a DC that knows what became of that one may answer.
	repeated bool
}

// How another node tells the DC of a request.
const (
	requestParam = "request"
	repeatsParam = "repeats-since"
	pointFormat  = "%d.%d"
)

func (r request) encode(q url.Values) {
	q.Set(requestParam, r.name)
	if r.repeated {
		q.Set(repeatsParam, fmt.Sprintf(pointFormat, r.sent.Epoch, r.sent.Index))
	}
}

// abbreviate removes the encoded author from an error that quotes the request's URL.
func (r request) abbreviate(err error) error {
	id, _, _ := strings.Cut(r.name, ".")
	if refused := (*ipc.Error)(nil); errors.As(err, &refused) {
		refused.Message = strings.ReplaceAll(refused.Message, r.name, id)
		return err
	}
	return errors.New(strings.ReplaceAll(err.Error(), r.name, id))
}

func decodeRequest(q url.Values) *request {
	r := &request{name: q.Get(requestParam), repeated: q.Has(repeatsParam)}
	_, _ = fmt.Sscanf(q.Get(repeatsParam), pointFormat, &r.sent.Epoch, &r.sent.Index) // else it may be anywhere in the log
	return r
}

// write is a change that is committed to the raft log, with a reply of type T.
type write[T any] struct {
	// commit makes the change. It gets the ID of the request.
	commit func(ctx context.Context, request string) (T, error)
	// replay answers instead if an earlier attempt has made it. It gets the version of the CIB that came of that.
	// If it is nil, the reply is zero.
	replay func(version string) T
}

// commitOnce makes the change of a request, unless it is made already. A request without an ID is always new.
func (w write[T]) commitOnce(ctx context.Context, o *once, r request) (reply T, err error) {
	if r.name == "" {
		return w.commit(ctx, "")
	}
	end, err := o.begin(ctx, r.name)
	if err != nil {
		return reply, err
	}
	defer end()
	version, made := o.log.Made(r.name)
	if !made && r.repeated {
		if version, made, err = o.log.Fate(ctx, r.name, r.sent); err != nil {
			return reply, err
		}
	}
	if !made {
		return w.commit(context.WithoutCancel(ctx), r.name) // a retry has to learn how it has ended
	}
	if w.replay != nil {
		reply = w.replay(version)
	}
	return reply, nil
}

// begin waits for the end of an earlier try.
func (o *once) begin(ctx context.Context, request string) (end func(), err error) {
	for {
		o.mu.Lock()
		earlier, is := o.open[request]
		if !is {
			mine := make(chan struct{})
			o.open[request] = mine
			o.mu.Unlock()
			return func() {
				o.mu.Lock()
				defer o.mu.Unlock()
				delete(o.open, request)
				close(mine)
			}, nil
		}
		o.mu.Unlock()
		select {
		case <-earlier:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
