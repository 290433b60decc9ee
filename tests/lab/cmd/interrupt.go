package main

import (
	"fmt"
	"os"
	"os/signal"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// interruptGuard keeps Ctrl-C from ending the lab. The terminal also sends SIGINT to the command that runs on a node,
// because that is in the same process group. The nodes' own processes are in sessions of their own.
type interruptGuard struct {
	// busy is set while a command runs.
	busy atomic.Bool
}

// echoWindow is the time in which further signals count as the same Ctrl-C: the processes around the room forward it.
const echoWindow = time.Second

// install catches SIGINT until the returned function is called. Ignoring it would not do: commands inherit that.
func (g *interruptGuard) install() (uninstall func()) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	go func() {
		var last time.Time
		for range signals {
			if !g.busy.Load() && time.Since(last) > echoWindow {
				fmt.Println("\nType `down` or Ctrl-D to end the lab.")
				prompt()
			}
			last = time.Now()
		}
	}()
	return func() {
		signal.Stop(signals)
		close(signals)
	}
}

func isTerminal(f *os.File) bool {
	_, err := unix.IoctlGetTermios(int(f.Fd()), unix.TCGETS)
	return err == nil
}
