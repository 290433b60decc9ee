// Package notice makes a command say on stderr what it has been waiting for.
package notice

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/slowwait"
)

// statusTimeout bounds the search for a cause, because crmd may be what hangs.
const statusTimeout = 500 * time.Millisecond

// Enable reports the slow waits of this process. Unless stderr is a terminal, a program may parse it along with stdout.
// It then gets only notices about blocked writes, which print no result, and which load alone does not cause.
// stderrIsFree lifts that limit.
func Enable(ctx context.Context, stderrIsFree bool) context.Context {
	_, err := unix.IoctlGetWinsize(unix.Stderr, unix.TIOCGWINSZ)
	p := &printer{out: os.Stderr, name: filepath.Base(os.Args[0]), all: stderrIsFree || err == nil, status: fetchStatus}
	return slowwait.WithReporter(ctx, p.report)
}

type printer struct {
	out     io.Writer
	name    string
	all     bool
	status  func(context.Context) api.CRMStatus
	printed sync.Map
}

// report prints each different notice once.
func (p *printer) report(ctx context.Context, w slowwait.Wait) {
	text := ""
	if isWrite(w.Request) {
		text = explainWrite(p.status(ctx))
	}
	if text == "" && p.all {
		text = "waiting for " + describe(w)
	}
	if text == "" || ctx.Err() != nil {
		return
	}
	if _, again := p.printed.LoadOrStore(text, true); !again {
		fmt.Fprintf(p.out, "%s: %s\n", p.name, text)
	}
}

func describe(w slowwait.Wait) string {
	switch r := w.Request.(type) {
	case api.FenceRequest:
		return "the fence device of " + r.Target + "; see: hcs stonith history"
	case api.ShutdownRequest:
		return "resources to stop or move; see: hcs status"
	}
	if isWrite(w.Request) {
		return "the cluster to commit the change; see: hcs status"
	}
	return w.For
}

func isWrite(request any) bool {
	switch r := request.(type) {
	case api.CIBRequest:
		return cib.Op(r.Op) != cib.OpQuery
	case api.ApplyRequest, api.ClusterFile, api.TokenRequest:
		return true
	}
	return false
}

// fetchStatus returns the DC's status, else this node's, else the zero value.
func fetchStatus(ctx context.Context) api.CRMStatus {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	crm := ipc.NewClient(paths.FromEnv().Socket("crmd"))
	defer crm.Close()
	var own, dc api.CRMStatus
	if crm.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &own) == nil && own.DC != "" && own.DC != own.Node &&
		crm.Call(ctx, http.MethodGet, api.PathCRMStatus+"?node="+own.DC, nil, &dc) == nil {
		return dc
	}
	return own
}

// explainWrite says how absent nodes block a configuration change, "" if they do not.
func explainWrite(s api.CRMStatus) string {
	var absent []string
	for _, n := range s.View.Nodes {
		hasLeft := func(d api.Departed) bool { return d.ID == n.ID && d.How == api.DepartureLeft }
		if !s.View.Has(n.ID) && !slices.ContainsFunc(s.View.Departed, hasLeft) {
			absent = append(absent, n.Name)
		}
	}
	switch {
	case len(absent) == 0:
		return ""
	case !s.View.Quorum.Quorate:
		return "waiting for quorum (" + s.View.Quorum.Reason + "); see: hcs status"
	case s.DC == "":
		return "waiting for a DC to be elected without " + strings.Join(absent, ", ") + "; see: hcs status"
	case !s.Acting:
		return ""
	}
	state := ""
	if len(s.Unfenced) > 0 {
		absent, state = slices.Sorted(maps.Keys(s.Unfenced)), ", which is failing (hcs stonith history)"
	}
	return fmt.Sprintf("waiting for the fence of %s%s; if you have made sure that %s is off: hcs stonith confirm %[3]s",
		strings.Join(absent, ", "), state, absent[0])
}
