// Command cpgd serves Corosync's client libraries: libcpg, libquorum, libvotequorum, libcmap and libcfg.
package main

import (
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"

	"github.com/holdfast-ha/holdfast/cmd/internal/signals"
	"github.com/holdfast-ha/holdfast/corosyncd"
	"github.com/holdfast-ha/holdfast/internal/exitcode"
	"github.com/holdfast-ha/holdfast/internal/logx"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/realtime"
	"github.com/holdfast-ha/holdfast/internal/version"
)

func main() { os.Exit(run()) }

func run() int {
	show := flag.Bool("version", false, "print the version")
	if flag.Parse(); *show {
		fmt.Println("cpgd", version.Number)
		return 0
	}
	restart := make(chan os.Signal, 1)
	signal.Notify(restart, syscall.SIGHUP)
	_, problems := realtime.Protect(realtime.Scheduling{})
	debug.SetMemoryLimit(math.MaxInt64) // the backlog of a slow client exceeds the heartbeat's limit
	ctx, stop := signals.Context()
	defer stop()
	queue := realtime.NewLogQueue(os.Stderr)
	defer queue.Start()()
	log, _, err := logx.New(os.Stderr, queue, "")
	if err != nil {
		fmt.Fprintln(queue, err)
		return 1
	}
	if len(problems) > 0 {
		log.Warn("cannot protect cpgd from memory pressure", "err", errors.Join(problems...))
	}
	if again, err := corosyncd.RunCPGDaemon(ctx, paths.FromEnv(), log, restart); again {
		return exitcode.Interrupted
	} else if err != nil {
		log.Error("cpgd failed", "err", err)
		return 1
	}
	return 0
}
