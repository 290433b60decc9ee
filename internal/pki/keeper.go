package pki

import (
	"context"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/internal/wakeup"
)

// Keeper has the identity that a node shows and trusts now. New connections ask for it, so a new certificate needs no restart.
type Keeper struct {
	dir string
	now atomic.Pointer[Identity]

	mu   sync.Mutex
	seen fs.FileInfo // of the certificate's file
}

// Keep follows the certificate in dir, from id on, which was loaded from there.
func Keep(dir string, id *Identity) *Keeper {
	k := &Keeper{dir: dir}
	k.now.Store(id)
	return k
}

// Identity is the one in force.
func (k *Keeper) Identity() *Identity { return k.now.Load() }

// Look takes the files of the directory if they are new.
func (k *Keeper) Look() (changed bool, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	info, err := os.Stat(filepath.Join(k.dir, NodeFile))
	if err != nil {
		return false, err
	}
	if k.seen != nil && os.SameFile(info, k.seen) && info.ModTime().Equal(k.seen.ModTime()) {
		return false, nil
	}
	next, err := Load(k.dir)
	if err != nil {
		return false, err
	}
	k.seen = info
	old := k.now.Load()
	next.Clock = old.Clock
	k.now.Store(next)
	return !next.Cert.Leaf.Equal(old.Cert.Leaf), nil
}

// look is the time between two looks at the files.
const look = 2 * time.Second

// Follow takes new files until ctx ends. What cannot be read changes nothing, which the log says once.
func (k *Keeper) Follow(ctx context.Context, log *slog.Logger) {
	k.Every(ctx, log, func() {})
}

// Every is Follow that calls then after each look.
func (k *Keeper) Every(ctx context.Context, log *slog.Logger, then func()) {
	tick := wakeup.NewTicker(look)
	defer tick.Stop()
	said := ""
	for {
		changed, err := k.Look()
		switch {
		case err != nil && err.Error() != said:
			said = err.Error()
			log.Error("cannot read this node's changed certificate; keeping the previous one", "err", err)
		case changed:
			said = ""
			log.Info("new connections use this node's new certificate", "ends", k.Identity().Ends().Format(time.DateOnly))
		}
		then()
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}
