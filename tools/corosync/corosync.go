// Package corosync holds Corosync's commands, which talk to Holdfast's heartbeat daemon: corosync-cfgtool,
// corosync-quorumtool, corosync-cmapctl, corosync-keygen and corosync-qdevice-tool. The command corosync itself only shows
// its version and checks the cluster file.
package corosync

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/tools/cli"
	"github.com/holdfast-ha/holdfast/tools/release"
)

// Commands are the rows of the command table.
func Commands() []cli.Command {
	return []cli.Command{
		release.Corosync(checkFile),
		{Name: "corosync-cfgtool", Help: "links, reload and shutdown of the heartbeat daemon", Run: runCfgtool},
		{Name: "corosync-cmapctl", Help: "the heartbeat daemon's configuration map", Run: runCmapctl},
		{Name: "corosync-keygen", Help: "make an authentication key file", Run: runKeygen},
		{Name: "corosync-qdevice-tool", Help: "state of the quorum device", Run: runQdeviceTool},
		{Name: "corosync-quorumtool", Help: "votes and quorum", Run: runQuorumtool},
	}
}

// Corosync's error numbers. corosync-cfgtool -R ends with the second.
const (
	csLibrary      = 2
	csInvalidParam = 7
	csAccess       = 11
)

// exitBadConfig is with what Corosync ends when its configuration is wrong.
const exitBadConfig = 8

// offline reports whether the daemon was not there, or does not let this user in.
func offline(err error) bool {
	var e *ipc.Error
	return errors.As(err, &e) && e.Code == api.CodeNotConnected || errors.Is(err, ipc.ErrClosed)
}

// csError is Corosync's name of what went wrong.
func csError(err error) string {
	var e *ipc.Error
	if !errors.As(err, &e) {
		return "CS_ERR_LIBRARY"
	}
	switch e.Code {
	case api.CodeNotConnected:
		return "CS_ERR_LIBRARY"
	case api.CodeNoSuchObject:
		return "CS_ERR_NOT_EXIST"
	case api.CodePermission:
		return "CS_ERR_ACCESS"
	}
	return "CS_ERR_INVALID_PARAM"
}

// why adds what the daemon says in words, for a person.
func why(env *cli.Env, err error) {
	if !offline(err) || errors.Is(err, ipc.ErrClosed) {
		fmt.Fprintln(env.Stderr, err)
	}
}

func status(ctx context.Context, env *cli.Env) (*api.CorosyncStatus, error) {
	c := ipc.NewImpatientClient(env.Dirs.Socket("corosyncd"), ipc.AgentWaits)
	defer c.Close()
	var s api.CorosyncStatus
	if err := c.Call(ctx, http.MethodGet, api.PathCorosyncStatus, nil, &s); err != nil {
		return nil, err
	}
	return &s, nil
}

func call(ctx context.Context, env *cli.Env, method, path string, in, out any) error {
	c := ipc.NewImpatientClient(env.Dirs.Socket("corosyncd"), ipc.AgentWaits)
	defer c.Close()
	return c.Call(ctx, method, path, in, out)
}

// addrs are the link addresses of a configured node, nil for an unknown one.
func addrs(v *api.View, id api.NodeID) []string {
	for _, n := range v.Nodes {
		if n.ID == id {
			return n.Addrs
		}
	}
	return nil
}

// checkFile checks a cluster file.
func checkFile(env *cli.Env, file string) int {
	text, err := os.ReadFile(file)
	if err == nil {
		_, err = clusterfile.Parse(file, text)
	}
	if err != nil {
		fmt.Fprintln(env.Stderr, err)
		return exitBadConfig
	}
	return 0
}
