package ipc

import (
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/user"
	"strconv"
)

// AdminGroup is the group whose members may administer the cluster, like root.
const AdminGroup = "haclient"

// ListenAdmins opens a daemon's unix socket for root and the administrators' group. If the group does not exist, only root
// can use the socket.
func ListenAdmins(socket string, log *slog.Logger) (net.Listener, error) {
	l, err := Listen(socket, 0o660)
	if err != nil {
		return nil, err
	}
	if err := allowAdmins(socket); err != nil {
		log.Warn("only root can use this daemon's socket", "err", err)
	}
	return l, nil
}

func allowAdmins(socket string) error {
	g, err := user.LookupGroup(AdminGroup)
	if err != nil {
		return nil
	}
	gid, err := strconv.Atoi(g.Gid)
	if err == nil {
		err = os.Chown(socket, -1, gid)
	}
	if err != nil {
		return fmt.Errorf("cannot give group access to %s for group %s: %w", socket, AdminGroup, err)
	}
	return nil
}
