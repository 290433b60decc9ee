// Package sdnotify reports the state of a daemon to its supervisor. That is systemd or, where there is no systemd, `hcs
// node run`, which uses the same protocol.
package sdnotify

import (
	"context"
	"net"
	"os"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

// States that daemons report.
const (
	Ready    = daemon.SdNotifyReady
	Stopping = daemon.SdNotifyStopping
)

// Notify sends a state. Without a supervisor it does nothing. Errors are ignored, because the daemon works without a
// supervisor too.
func Notify(state string) { _, _ = daemon.SdNotify(false, state) }

// Status shows a line in `systemctl status`.
func Status(text string) { Notify("STATUS=" + text) }

// beats is how often the watchdog of the supervisor is reset within its timeout.
const beats = 3

// Report tells the supervisor that the daemon is ready once alive has returned true. It then resets the supervisor's
// watchdog as long as alive returns true, and says that the daemon is stopping when ctx ends. alive must ask the daemon's
// own loop, so that the supervisor restarts a daemon whose loop hangs.
func Report(ctx context.Context, alive func(context.Context) bool) {
	defer Notify(Stopping)
	if !alive(ctx) {
		return
	}
	// This socket stays open: a daemon that has run out of file descriptors is alive, and could not be restarted.
	socket, dialErr := net.Dial("unixgram", os.Getenv("NOTIFY_SOCKET"))
	if dialErr == nil {
		defer socket.Close()
	}
	Notify(Ready)
	timeout, err := daemon.SdWatchdogEnabled(false)
	if err != nil || timeout <= 0 {
		<-ctx.Done()
		return
	}
	tick := time.NewTicker(timeout / beats)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			if alive(ctx) && (dialErr != nil || sendKeepalive(socket) != nil) {
				Notify(daemon.SdNotifyWatchdog) // the supervisor may have a new socket
			}
		case <-ctx.Done():
			return
		}
	}
}

func sendKeepalive(socket net.Conn) error {
	_, err := socket.Write([]byte(daemon.SdNotifyWatchdog))
	return err
}
