// Package access tests who may do what through the sockets of the daemons.
package access

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/corosyncd"
	"github.com/holdfast-ha/holdfast/crmd"
	"github.com/holdfast-ha/holdfast/fenced"
	"github.com/holdfast-ha/holdfast/hcs/qdevice/service"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// table is every request that a socket answers, with what it needs of a caller while access control is on. What changes
// or reveals something is never for anyone; judged requests have tests of their own in package crmd.
const table = `
corosyncd GET    /v1/status               anyone
corosyncd GET    /v1/links                anyone
corosyncd GET    /v1/links/changes        anyone
corosyncd GET    /v1/pulse                anyone
corosyncd GET    /v1/cmap                 reader
corosyncd PUT    /v1/cmap                 administrator
corosyncd DELETE /v1/cmap                 administrator
corosyncd GET    /v1/views                judged
corosyncd POST   /v1/reload               administrator
corosyncd POST   /v1/leave                administrator
corosyncd POST   /v1/fenced               administrator
corosyncd POST   /v1/down                 administrator
corosyncd PUT    /v1/grace                administrator
corosyncd POST   /v1/votes                administrator
corosyncd GET    /metrics                 anyone
corosyncd POST   /v1/kill                 administrator
corosyncd GET    /v1/qdevice              anyone
corosyncd PUT    /v1/qdevice/credentials  administrator
corosyncd POST   /v1/key                  administrator
cpgd      GET    /v1/status               anyone
crmd      GET    /v1/status               anyone
crmd      POST   /v1/attrs                judged
crmd      GET    /v1/attrs                judged
crmd      POST   /v1/cleanup              judged
crmd      POST   /v1/fail                 administrator
crmd      DELETE /v1/nodes                administrator
crmd      POST   /v1/give-up              administrator
crmd      POST   /v1/shutdown             administrator
crmd      GET    /v1/health-check         anyone
crmd      GET    /v1/throttle             reader
crmd      GET    /v1/alarms               reader
crmd      GET    /v1/vitals               reader
crmd      GET    /v1/detectors            reader
crmd      GET    /v1/readiness            judged
crmd      POST   /v1/readiness            administrator
crmd      POST   /v1/readiness/preview    administrator
crmd      GET    /v1/notes                judged
crmd      GET    /v1/timeline             judged
crmd      GET    /v1/incidents            judged
crmd      GET    /v1/incident             judged
crmd      GET    /v1/supervise            judged
crmd      GET    /v1/planinput            judged
crmd      GET    /v1/history              judged
crmd      GET    /v1/revision             judged
crmd      POST   /v1/transfer             administrator
crmd      GET    /v1/file                 reader
crmd      PUT    /v1/file                 administrator
crmd      POST   /v1/apply                administrator
crmd      GET    /v1/apply                anyone
crmd      PUT    /v1/apply                administrator
crmd      DELETE /v1/apply                administrator
crmd      POST   /v1/tokens               administrator
crmd      GET    /v1/tokens               administrator
crmd      DELETE /v1/tokens               administrator
crmd      POST   /v1/renew                administrator
crmd      POST   /v1/secrets              administrator
crmd      POST   /v1/web-logins           judged
crmd      GET    /v1/booth                administrator
crmd      PUT    /v1/booth                administrator
crmd      POST   /v1/cib                  judged
crmd      GET    /v1/cib/watch            judged
crmd      GET    /metrics                 judged
fenced    POST   /v1/fence                administrator
fenced    PUT    /v1/config               administrator
fenced    GET    /v1/config               reader
fenced    GET    /v1/history              reader
fenced    DELETE /v1/history              administrator
fenced    GET    /v1/events               reader
fenced    POST   /v1/confirm              administrator
fenced    GET    /v1/status               anyone
fenced    GET    /metrics                 reader
fenced    GET    /v1/health               reader
fenced    GET    /v1/budget               reader
fenced    POST   /v1/budget               reader
fenced    POST   /v1/power                administrator
fenced    GET    /v1/devices              reader
fenced    POST   /v1/devices              administrator
fenced    DELETE /v1/devices              administrator
fenced    POST   /v1/levels               administrator
fenced    DELETE /v1/levels               administrator
fenced    POST   /v1/devices/check        administrator
fenced    POST   /v1/verify               administrator
fenced    GET    /v1/guard                reader
fenced    PUT    /v1/guard                administrator
qdevice   GET    /v1/status               reader
`

func TestRoutes_NeedWhatTheTableSays(t *testing.T) {
	var got strings.Builder
	for _, socket := range []struct {
		name   string
		routes []ipc.Route
	}{{"corosyncd", corosyncd.Routes()}, {"cpgd", corosyncd.CPGDaemonRoutes()}, {"crmd", crmd.Routes()}, {"fenced", fenced.Routes()}, {"qdevice", service.Routes()}} {
		for _, r := range socket.routes {
			method, path, _ := strings.Cut(r.Pattern, " ")
			fmt.Fprintf(&got, "%-9s %-6s %-24s %v\n", socket.name, method, path, r.Needs)
		}
	}
	if diff := cmp.Diff(strings.TrimPrefix(table, "\n"), got.String()); diff != "" {
		t.Errorf("a route is not in the table, or needs something else (-table +sockets):\n%s", diff)
	}
}
