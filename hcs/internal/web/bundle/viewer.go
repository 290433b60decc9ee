package bundle

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"os"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-ha/holdfast/hcs/internal/web/broker"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/logins"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/tasks"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

// Serve runs the stand-in daemons and a broker for them in a private directory, until show returns. show gets the
// broker's socket.
func (b *Bundle) Serve(ctx context.Context, s session.Session, main tasks.Main, store *logins.Store,
	show func(ctx context.Context, socket string) error) error {
	dir, err := os.MkdirTemp("", "holdfast-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	s.Dirs, s.Err, s.Now = paths.Dirs{Etc: dir, Var: dir, Run: dir}, io.Discard, func() time.Time { return b.Time }
	log := slog.New(slog.DiscardHandler)
	var oneCommand sync.Mutex // the commands of hcs expect a process of their own
	mediator := broker.New(broker.Config{Dirs: s.Dirs, Logins: store, Log: log,
		Lookup: func(protocol.Login) (broker.Account, error) { return broker.Account{}, nil },
		Run: func(ctx context.Context, _ broker.Account, task protocol.Task) (json.RawMessage, error) {
			oneCommand.Lock()
			defer oneCommand.Unlock()
			return tasks.Perform(ctx, &s, main, task)
		}})
	mediator.SetSite(protocol.Site{Cluster: b.Status.View.Cluster, Node: b.Status.Node, BundleTime: b.Time})
	ctx, cancel := context.WithCancel(ctx)
	group, ctx := errgroup.WithContext(ctx)
	for name, handler := range map[string]http.Handler{"crmd": b.CRMHandler(), "corosyncd": b.CorosyncHandler(),
		"broker": mediator.Handler(ctx)} {
		listener, err := ipc.Listen(s.Dirs.Socket(name), 0o600)
		if err != nil {
			cancel()
			return errors.Join(err, group.Wait())
		}
		group.Go(func() error { return ipc.Serve(ctx, listener, handler, log) })
	}
	err = show(ctx, s.Dirs.Socket("broker"))
	cancel()
	return errors.Join(err, group.Wait())
}
