package crmd

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/ring"
)

const (
	pathWebLogins = "/peer/v1/web-logins"
	// webLoginsTimeout is short, because a user waits for the exchange before each action.
	webLoginsTimeout = 2 * time.Second
)

// relayWebLogins carries the logins of this node's web interface to those of the other members, and returns theirs.
// An administrator's rights are not enough: the sender of a login chooses its user.
func (d *Daemon) relayWebLogins(r *http.Request) (any, error) {
	var in api.WebLogins
	if err := firstError(ipc.OnlySelf(ipc.Who(r.Context()), ipc.Judged), ipc.Read(r, &in)); err != nil {
		return nil, err
	}
	v := d.views.Load()
	if v == nil || len(v.Nodes) == 0 {
		return nil, ipc.Errorf(api.CodeNotConnected, "cannot exchange logins: the membership is not known yet")
	}
	ctx, cancel := context.WithTimeout(r.Context(), webLoginsTimeout)
	defer cancel()
	asked := slices.DeleteFunc(v.ListMemberNames(), func(node string) bool { return node == d.node })
	if r.URL.Query().Has("neighbours") {
		asked = ring.New(asked).ListNeighbours(d.node)
	}
	replies := onEach(v, func(node string) api.WebLoginsReply {
		reply := api.WebLoginsReply{Node: node, Away: !hasMember(v, node)}
		if slices.Contains(asked, node) {
			if err := d.peers.Client(node).Call(ctx, http.MethodPost, pathWebLogins, in, &reply.WebLogins); err != nil {
				reply.Error = err.Error()
			}
		}
		return reply
	})
	return slices.DeleteFunc(replies, func(x api.WebLoginsReply) bool {
		return x.Node == d.node || !x.Away && !slices.Contains(asked, x.Node)
	}), nil
}

// deliverWebLogins passes a peer's logins to this node's web interface.
func (d *Daemon) deliverWebLogins(w http.ResponseWriter, r *http.Request) {
	var in, out api.WebLogins
	err := ipc.Read(r, &in)
	if err == nil {
		web := ipc.NewClient(d.cfg.Dirs.Socket("web"))
		defer web.Close()
		err = web.Call(r.Context(), http.MethodPost, api.PathWebLogins, in, &out)
	}
	finish(w, out, err)
}
