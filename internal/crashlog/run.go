package crashlog

import (
	"log/slog"
	"time"
)

// Track runs a daemon's main function and records its start and its end. An error counts as a crash.
func Track(dir, daemon string, log *slog.Logger, run func() error) error {
	crashed, err := RecordStart(dir, daemon, time.Now())
	if crashed {
		log.Warn("restarted after a crash", "daemon", daemon)
	}
	if err != nil {
		log.Warn("a crash of this daemon will raise no alarm", "err", err)
	}
	if err := run(); err != nil {
		return err
	}
	if err := RecordStop(dir, daemon); err != nil {
		log.Warn("this shutdown may be reported as a crash", "err", err)
	}
	return nil
}
