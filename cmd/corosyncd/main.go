// Command corosyncd is the heartbeat daemon.
package main

import (
	"flag"
	"fmt"
	"os"

	"github.com/holdfast-ha/holdfast/cmd/internal/signals"
	"github.com/holdfast-ha/holdfast/corosyncd"
	"github.com/holdfast-ha/holdfast/internal/crashlog"
	"github.com/holdfast-ha/holdfast/internal/exitcode"
	"github.com/holdfast-ha/holdfast/internal/logx"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/realtime"
	"github.com/holdfast-ha/holdfast/internal/reserve"
	"github.com/holdfast-ha/holdfast/internal/version"
)

// exitConfig is for a configuration that a restart does not mend (EX_CONFIG).
const exitConfig = 78

func main() { os.Exit(run()) }

func run() int {
	node := flag.String("node", os.Getenv("HOLDFAST_NODE"), "this node's name in the cluster file (default: detected)")
	show := flag.Bool("version", false, "print the version")
	flag.Parse()
	if *show {
		fmt.Println("corosyncd", version.Number)
		return 0
	}
	protection, problems := realtime.Protect(corosyncd.Scheduling(paths.FromEnv()))
	ctx, stop := signals.Context()
	defer stop()
	queue := realtime.NewLogQueue(os.Stderr)
	defer queue.Start()()
	log, level, err := logx.New(os.Stderr, queue, "")
	if err != nil {
		fmt.Fprintln(queue, err)
		return exitConfig
	}
	for _, err := range problems {
		log.Warn("this process is not fully protected from CPU and memory starvation", "err", err)
	}
	d, err := corosyncd.New(corosyncd.Config{Dirs: paths.FromEnv(), Node: *node, Protection: protection, Log: log, Level: level})
	if err != nil {
		fmt.Fprintln(queue, err)
		return exitConfig
	}
	reserve.Open(paths.FromEnv().Run, "corosyncd", log)
	if err := crashlog.Track(paths.FromEnv().Run, "corosyncd", log, func() error { return d.Run(ctx) }); err != nil {
		log.Error("corosyncd is exiting", "err", err)
		return 1
	}
	if d.Interrupted() {
		return exitcode.Interrupted
	}
	return 0
}
