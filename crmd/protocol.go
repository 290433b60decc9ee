package crmd

import (
	"context"
	"net/http"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// protocol is the version of what crmds understand of each other. Each includes the ones before it.
type protocol int

const (
	// protocolFirst is that of commit a84c57c.
	protocolFirst protocol = iota
	// protocolBatches is that of commit 0de2ac97: raft entries with several changes, and unconfirmed changes.
	protocolBatches
	// protocolGroups has group commit, and most settings of listNewSettings. It is the first that names itself.
	protocolGroups
	// protocolRemote has remote nodes, and their tables in the cluster file.
	protocolRemote

	currentProtocol = protocolRemote
)

// pathProtocol answers a GET with a protocolReply.
const pathProtocol = "/peer/v1/protocol"

type protocolReply struct {
	Version protocol `json:"version"`
}

func serveProtocol(w http.ResponseWriter, _ *http.Request) {
	finish(w, protocolReply{currentProtocol}, nil)
}

// fetchProtocol asks another crmd. The versions that do not name themselves are told apart by their routes.
func fetchProtocol(ctx context.Context, peer *ipc.Client) (protocol, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var reply protocolReply
	if err := peer.Call(ctx, http.MethodGet, pathProtocol, nil, &reply); !ipc.IsUnknownRoute(err) {
		return reply.Version, err
	}
	if err := peer.Call(ctx, http.MethodGet, pathClient+api.PathApply, nil, nil); !ipc.IsUnknownRoute(err) {
		return protocolBatches, err
	}
	return protocolFirst, nil
}
