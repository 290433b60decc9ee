// Command crmd is the cluster resource manager of a node.
package main

import (
	"flag"
	"fmt"
	"os"

	"github.com/holdfast-ha/holdfast/cmd/internal/signals"
	"github.com/holdfast-ha/holdfast/cmd/internal/startup"
	"github.com/holdfast-ha/holdfast/crmd"
	"github.com/holdfast-ha/holdfast/internal/cores"
	"github.com/holdfast-ha/holdfast/internal/crashlog"
	"github.com/holdfast-ha/holdfast/internal/exitcode"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/version"
)

func main() {
	level := flag.String("log", "",
		"minimum log level: debug, info, warn, error (default: HOLDFAST_LOG, else [logging] level of the cluster file)")
	show := flag.Bool("version", false, "print the version and exit")
	flag.Parse()
	if *show {
		fmt.Println("crmd", version.Number)
		return
	}
	code, err := run(*level)
	if err != nil {
		fmt.Fprintln(os.Stderr, "crmd:", err)
		code = 1
	}
	os.Exit(code)
}

func run(level string) (code int, err error) {
	log, free, stopLog, err := startup.Prepare(level)
	if err != nil {
		return 0, err
	}
	defer stopLog()
	ctx, stop := signals.Context()
	defer stop()
	if err := startup.ProtectRecords(paths.FromEnv().Run, "crmd", log); err != nil {
		return 0, err
	}
	d, err := crmd.New(crmd.Config{Dirs: paths.FromEnv(), Log: log, Level: free, Cores: cores.New()})
	if err != nil {
		return 0, err
	}
	err = crashlog.Track(paths.FromEnv().Run, "crmd", log, func() error { return d.Run(ctx) })
	select {
	case <-d.Left():
		return 0, err
	default:
		return exitcode.Interrupted, err
	}
}
