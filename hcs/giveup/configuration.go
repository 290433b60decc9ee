package giveup

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// describeLoss says which configuration changes may be lost.
func (x *disaster) describeLoss(ctx context.Context) string {
	text := "Configuration changes that reached only " + strings.Join(x.lost, " or ") + " are lost"
	if doc, err := x.s.Document(ctx); err == nil {
		v := cib.VersionOf(doc)
		text += fmt.Sprintf(": any after version %d.%d, written %s", v.AdminEpoch, v.Epoch,
			cmp.Or(doc.Get("cib-last-written"), "at an unknown time"))
	}
	return text + "."
}

// acceptLoss lets the remaining nodes re-bootstrap raft. An older crmd waits for the lost nodes instead.
func (x *disaster) acceptLoss(ctx context.Context) error {
	crm := x.s.CRM()
	defer crm.Close()
	err := crm.Call(ctx, http.MethodPost, api.PathGiveUp, api.GiveUp{Nodes: x.lost}, nil)
	if ipc.IsUnknownRoute(err) {
		return nil
	}
	return err
}

const rebootstrapTimeout = 20 * time.Second

// awaitWritable only warns, because the services run with a read-only configuration too.
func (x *disaster) awaitWritable(ctx context.Context, loss string) {
	crm := x.s.CRM()
	defer crm.Close()
	var st api.CRMStatus
	isWritable := func() bool {
		st = api.CRMStatus{}
		return x.acceptLoss(ctx) == nil && crm.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &st) == nil &&
			st.ReadOnly == ""
	}
	if session.Until(ctx, rebootstrapTimeout, isWritable) {
		x.s.Say("%s To remove a node for good: hcs node remove %s", loss, x.lost[0])
	} else {
		x.s.Warn("%s", cmp.Or(st.ReadOnly, "cannot tell whether the configuration is writable; see: hcs status"))
	}
}
