// Package startup prepares the process of a daemon that runs agents.
package startup

import (
	"log/slog"
	"os"

	"github.com/holdfast-ha/holdfast/internal/envfile"
	"github.com/holdfast-ha/holdfast/internal/logx"
	"github.com/holdfast-ha/holdfast/internal/prealloc"
	"github.com/holdfast-ha/holdfast/internal/realtime"
)

// Prepare applies the environment files, which may set the log level, and starts the log. free is as in logx.New.
// Unless it fails, the caller calls stopLog before it exits.
func Prepare(level string) (log *slog.Logger, free *slog.LevelVar, stopLog func(), err error) {
	prealloc.Reserve()
	skipped := envfile.Apply("/")
	queue := realtime.NewLogQueue(os.Stderr)
	if log, free, err = logx.New(os.Stderr, queue, level); err != nil {
		return nil, nil, nil, err
	}
	stopLog = queue.Start()
	for _, problem := range skipped {
		log.Warn("skipped a part of the agents' environment", "err", problem)
	}
	return log, free, stopLog, nil
}
