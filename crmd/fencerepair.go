package crmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/internal/fencerepair"
	"github.com/holdfast-ha/holdfast/internal/statefile"
)

// fenceRepairs keeps the repairs that this node has accepted as the acting DC, and submits them until raft has them.
type fenceRepairs struct {
	files   *statefile.Writer
	raft    *raft
	lag     *lag
	alarms  *configAlarms
	log     *slog.Logger
	changed chan struct{} // capacity 1

	mu        sync.Mutex
	pending   []fencerepair.Repair
	discarded []fencerepair.Repair
}

const repairsFile = "fence-repairs.json"

// savedRepairs is the format of that file.
type savedRepairs struct {
	Pending   []fencerepair.Repair `json:"pending"`
	Discarded []fencerepair.Repair `json:"discarded,omitempty"` // at the last conflict
}

func (f *fenceRepairs) list() []fencerepair.Repair {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.pending)
}

func (f *fenceRepairs) edit(change func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change()
	f.files.SaveJSON(repairsFile, savedRepairs{f.pending, f.discarded})
	select {
	case f.changed <- struct{}{}:
	default:
	}
}

// add does not wait. A repair that was submitted again is already there.
func (f *fenceRepairs) add(r fencerepair.Repair) {
	f.edit(func() {
		isSame := func(p fencerepair.Repair) bool { return p.Request == r.Request && p.After == r.After }
		if !slices.ContainsFunc(f.pending, isSame) {
			f.pending = append(f.pending, r)
		}
	})
}

func (f *fenceRepairs) load() {
	var saved savedRepairs
	raw, err := os.ReadFile(f.files.Path(repairsFile))
	if err == nil {
		err = json.Unmarshal(raw, &saved)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.log.Error("cannot read the provisional changes of fence devices",
			"file", f.files.Path(repairsFile), "err", err)
		return
	}
	f.pending, f.discarded = saved.Pending, saved.Discarded
}

func (f *fenceRepairs) run(ctx context.Context) {
	for {
		var retry <-chan time.Time
		if pending := f.list(); len(pending) > 0 {
			f.reconcile(ctx, pending)
			retry = time.After(retryPause)
		}
		select {
		case <-f.changed:
		case <-retry:
		case <-ctx.Done():
			return
		}
	}
}

// reconcile forgets the repairs that are committed, and submits the first one that is not in effect.
func (f *fenceRepairs) reconcile(ctx context.Context, pending []fencerepair.Repair) {
	s, committed := f.raft.snaps.load(), f.raft.store.Document()
	if s.leads {
		f.lag.last.Store(nil) // what an earlier DC has said may no longer hold when this node follows it again
	}
	if s.doc == nil || committed == nil || !s.leads && !f.lag.followsElectedDC(s) {
		return
	}
	missing, conflict := fencerepair.ListMissing(pending, committed)
	if done := len(pending) - len(missing); done > 0 {
		f.edit(func() { f.pending = f.pending[done:] })
		return
	}
	if conflict {
		f.discard(missing, errors.New("the fence devices were changed in another way meanwhile"))
	} else if missing, conflict = fencerepair.ListMissing(pending, s.doc); len(missing) > 0 && !conflict {
		cmd, err := makeRepairCommand(missing[0], s.doc)
		if err != nil {
			f.discard(pending, err)
		} else if err := f.submit(ctx, s, cmd, missing[0].Request); err != nil {
			f.log.Debug("cannot commit a provisional change of fence devices yet", "err", err)
		}
	}
}

func (f *fenceRepairs) discard(oldest []fencerepair.Repair, why error) {
	f.edit(func() { f.pending, f.discarded = f.pending[len(oldest):], oldest })
	f.alarms.record("fence-repair", fmt.Sprintf("a provisional change of fence devices was discarded: %v; it is "+
		"kept in %s", why, f.files.Path(repairsFile)))
}

// makeRepairCommand returns the write of a repair, or an error if the result would be invalid.
func makeRepairCommand(r fencerepair.Repair, doc *cibxml.Element) (cib.Command, error) {
	repaired, err := r.Apply(doc)
	if err != nil {
		return cib.Command{}, err
	}
	base := cib.VersionOf(doc)
	cmd := onBehalfOf(r.Request, cib.Command{Op: cib.OpReplace, Section: "configuration", Base: &base,
		Input: repaired.Child("configuration"), Now: time.Now().Unix()})
	_, err = cib.Apply(doc, cmd)
	return cmd, err
}

func (f *fenceRepairs) submit(ctx context.Context, s *snapshot, cmd cib.Command, request string) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if s.leads {
		_, err := f.raft.control.write(ctx, controller.CIBCommand{Command: cmd, Request: request})
		return err
	}
	req := api.CIBRequest{Op: string(cmd.Op), Section: cmd.Section, Input: cmd.Input.Compact(),
		Base: cmd.Base.String(), Client: cmd.Client}
	path := pathClient + api.PathCIB + "?" + url.Values{requestParam: {request}}.Encode()
	return f.raft.client(s.dc).Call(ctx, http.MethodPost, path, req, nil)
}
