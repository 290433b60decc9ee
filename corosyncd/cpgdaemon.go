package corosyncd

import (
	"context"
	"errors"
	"log/slog"
	"os"

	"github.com/holdfast-ha/holdfast/corosyncd/internal/cpgd"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

// RunCPGDaemon is cpgd, which serves Corosync's client libraries. It runs in a process of its own, never beside the
// heartbeat. After a signal on restart, it returns true as soon as it has no clients.
func RunCPGDaemon(ctx context.Context, dirs paths.Dirs, log *slog.Logger, restart <-chan os.Signal) (bool, error) {
	err := cpgd.Run(ctx, dirs, log, restart)
	if errors.Is(err, cpgd.ErrRestart) {
		return true, nil
	}
	return false, err
}

// CPGDaemonRoutes lists the routes of cpgd's socket.
func CPGDaemonRoutes() []ipc.Route { return cpgd.Routes() }
