// Command holdfast-tools is every drop-in command in one program: crm_mon, cibadmin, corosync-cfgtool and
// the others are links to it.
package main

import (
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/holdfast-ha/holdfast/cmd/internal/notice"
	"github.com/holdfast-ha/holdfast/cmd/internal/signals"
	"github.com/holdfast-ha/holdfast/tools"
	"github.com/holdfast-ha/holdfast/tools/cli"
)

func main() {
	if slices.Contains(os.Args, "watch") {
		// sbd watch is a node's guard: its end is the node's. A log that nobody reads any more and the signals that other
		// daemons take for reload must not bring that about.
		signal.Notify(make(chan os.Signal, 1), syscall.SIGUSR1, syscall.SIGUSR2)
		ctx, stop := signals.Context()
		code := tools.Run(ctx, cli.OSEnv())
		stop()
		os.Exit(code)
	}
	ctx, _ := signals.Command()
	os.Exit(tools.Run(notice.Enable(ctx, false), cli.OSEnv()))
}
