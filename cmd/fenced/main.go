// Command fenced is the fencing daemon of a node.
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"

	"github.com/holdfast-ha/holdfast/cmd/internal/signals"
	"github.com/holdfast-ha/holdfast/cmd/internal/startup"
	"github.com/holdfast-ha/holdfast/fenced"
	"github.com/holdfast-ha/holdfast/internal/crashlog"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/version"
)

func main() {
	level := flag.String("log", "",
		"minimum log level: debug, info, warn, error (default: HOLDFAST_LOG, else [logging] level of the cluster file)")
	agents := flag.String("agents", "", "directories of fence agents, separated by colons (default: HOLDFAST_FENCE_AGENTS, else /usr/sbin)")
	show := flag.Bool("version", false, "print the version and exit")
	flag.Parse()
	if *show {
		fmt.Println("fenced", version.Number)
		return
	}
	if err := run(*level, *agents); err != nil {
		fmt.Fprintln(os.Stderr, "fenced:", err)
		os.Exit(1)
	}
}

func run(level, agents string) error {
	runtime.GOMAXPROCS(1) // it has little to compute, and more threads would wake each other for every message
	log, free, stopLog, err := startup.Prepare(level)
	if err != nil {
		return err
	}
	defer stopLog()
	if agents == "" {
		agents = os.Getenv("HOLDFAST_FENCE_AGENTS")
	}
	cfg := fenced.Config{Dirs: paths.FromEnv(), Log: log, Level: free}
	if agents != "" {
		cfg.AgentDirs = filepath.SplitList(agents)
	}
	ctx, stop := signals.Context()
	defer stop()
	d, err := fenced.New(cfg)
	if err != nil {
		return err
	}
	return crashlog.Track(cfg.Dirs.Run, "fenced", log, func() error { return d.Run(ctx) })
}
