package startup

import (
	"log/slog"

	"github.com/holdfast-ha/holdfast/internal/reserve"
	"github.com/holdfast-ha/holdfast/internal/unrecorded"
)

// ProtectRecords prepares a daemon that runs resources for a full runtime directory. It fails if the records of its
// predecessor are incomplete.
func ProtectRecords(dir, daemon string, log *slog.Logger) error {
	if err := unrecorded.Open(dir, daemon, log); err != nil {
		return err
	}
	reserve.Open(dir, daemon, log)
	return nil
}
