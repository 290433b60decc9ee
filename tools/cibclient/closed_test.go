package cibclient

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/tools/cli"
)

// Who may not open crmd's socket hears from cibadmin what Pacemaker's says, and crm_mon can tell it from a cluster that is down.
func TestDo_TellsAClosedSocketFromADeadDaemon(t *testing.T) {
	for errno, closed := range map[syscall.Errno]bool{syscall.EACCES: true, syscall.ECONNREFUSED: false} {
		refuse := func(context.Context, string, string) (net.Conn, error) {
			return nil, &net.OpError{Op: "dial", Net: "unix", Err: os.NewSyscallError("connect", errno)}
		}
		c := &live{client: ipc.NewClientOn("crmd", &http.Transport{DialContext: refuse})}
		_, err := c.do(t.Context(), cib.Command{Op: cib.OpQuery})
		var told *cib.Error
		if !errors.As(err, &told) || told.Msg != "Transport endpoint is not connected" || cli.ExitCode(err) != cib.CodeNotConnected || Closed(err) != closed {
			t.Errorf("%v: %v, closed: %t", errno, err, Closed(err))
		}
		want, begins := cib.CodeNotConnected, "Transport endpoint is not connected"
		if closed {
			want, begins = api.CodeNoInput, "Input file not available\nPermission denied: crmd refuses this user"
		}
		if code, why := Unread(err); code != want || !strings.HasPrefix(why, begins) {
			t.Errorf("%v: a command that reads the CIB ends with %d: %s", errno, code, why)
		}
	}
}
