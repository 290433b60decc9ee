package notice

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/slowwait"
)

type slowDaemon time.Duration

func (d slowDaemon) RoundTrip(*http.Request) (*http.Response, error) {
	time.Sleep(time.Duration(d))
	return nil, io.EOF
}

func TestNotices(t *testing.T) {
	fencing := api.CRMStatus{DC: "n1", Acting: true, View: api.View{Quorum: api.Quorum{Quorate: true},
		Members: []api.Member{{ID: 1}}, Nodes: []api.ConfiguredNode{{ID: 1, Name: "n1"}, {ID: 2, Name: "n2"}}}}
	for name, c := range map[string]struct {
		op       string
		takes    time.Duration
		terminal bool
		status   api.CRMStatus
		want     string
	}{
		"a quick write":         {"modify", time.Second, true, fencing, ""},
		"a slow query":          {"query", time.Minute, true, fencing, "x: waiting for an answer from crmd\n"},
		"a script's slow query": {"query", time.Minute, false, fencing, ""},
		"a script's slow write": {"modify", time.Minute, false, api.CRMStatus{}, ""},
		"a script's blocked write": {"modify", time.Minute, false, fencing,
			"x: waiting for the fence of n2; if you have made sure that n2 is off: hcs stonith confirm n2\n"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			p := &printer{out: &out, name: "x", all: c.terminal}
			p.status = func(context.Context) api.CRMStatus { return c.status }
			ctx := slowwait.WithReporter(t.Context(), p.report)
			client := ipc.NewClientOn("crmd", slowDaemon(c.takes))
			_ = client.Call(ctx, http.MethodPost, api.PathCIB, api.CIBRequest{Op: c.op}, nil)
			if time.Sleep(time.Minute); out.String() != c.want {
				t.Errorf("%s printed %q, want %q", name, out.String(), c.want)
			}
		})
	}
}
