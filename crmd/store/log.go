package store

import (
	"errors"
	"fmt"
	"runtime"

	"github.com/hashicorp/raft"

	"github.com/holdfast-ha/holdfast/crmd/store/disk"
)

// guardedLog handles an entry that is damaged while raft runs. Raft would panic at the error. So the reader waits until
// the instance is stopped for the disk failure, and then ends, as at an unwritable term (disk.Terms.Set).
type guardedLog struct {
	*disk.Log
	inst *instance
}

func (l guardedLog) GetLog(index uint64, entry *raft.Log) error {
	err := l.Log.GetLog(index, entry)
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) && isClosed(l.inst.net.ready) {
		l.inst.health.MarkDamaged(fmt.Errorf("cannot read raft log entry %d: %w", index, err))
		<-l.inst.trans.done
		runtime.Goexit()
	}
	return err
}
