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
	// Others are the versions that the node has learned, so that not every node has to ask every other one.
	Others []memberProtocol `json:"others,omitempty"`
}

type memberProtocol struct {
	Node        string          `json:"node"`
	Incarnation api.Incarnation `json:"incarnation"`
	Version     protocol        `json:"version"`
}

// fetchProtocol asks another crmd. The versions that do not name themselves are told apart by their routes.
func fetchProtocol(ctx context.Context, peer *ipc.Client) (protocolReply, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var reply protocolReply
	if err := peer.Call(ctx, http.MethodGet, pathProtocol, nil, &reply); !ipc.IsUnknownRoute(err) {
		return reply, err
	}
	if err := peer.Call(ctx, http.MethodGet, pathClient+api.PathApply, nil, nil); !ipc.IsUnknownRoute(err) {
		return protocolReply{Version: protocolBatches}, err
	}
	return protocolReply{Version: protocolFirst}, nil
}
