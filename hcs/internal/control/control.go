// Package control lets a node start, stop, enable or disable another one, also while that node's daemons are stopped.
//
// systemd listens on the port and starts the server on demand. Both ends authenticate with their node certificates. A
// request carries no command, path or unit name: the four actions are all that it can ask for.
package control

import (
	"context"
	"net/http"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/internal/mesh"
)

// DefaultPort is the port of holdfast-control.socket.
const DefaultPort = 5429

// Action is what a node is asked to do with itself.
type Action string

// The actions. Enable and Disable decide whether the node starts at boot.
const (
	Start   Action = "start"
	Stop    Action = "stop"
	Enable  Action = "enable"
	Disable Action = "disable"
)

func (a Action) path() string { return "/v1/node/" + string(a) }

// Request has the options of an action.
type Request struct {
	// LimitMs is how long a start or stop may take.
	LimitMs int64 `json:"limit_ms"`
	// ShutdownRequested tells a stop that the caller has asked the DC already, so that it only has to wait.
	ShutdownRequested bool `json:"shutdown_requested,omitempty"`
}

// Reply is the result of a successful action.
type Reply struct {
	// Changed is false if the node was in the requested state already.
	Changed bool   `json:"changed"`
	Warning string `json:"warning,omitempty"`
}

// Call performs an action on another node, over the first of its links that answers.
func Call(ctx context.Context, self mesh.Credentials, node *clusterfile.Node, port int, action Action,
	request Request) (Reply, error) {
	var addresses []string
	for _, link := range node.Links {
		addresses = append(addresses, mesh.HostPort(link.String(), port))
	}
	client := mesh.NewDialer(self, func(string) []string { return addresses }, &mesh.Links{}).Client(node.Name)
	defer client.Close()
	var reply Reply
	err := client.Call(ctx, http.MethodPost, action.path(), request, &reply)
	return reply, err
}
