package postgres

import (
	"path/filepath"
	"syscall"
	"time"
)

// A database can appear in an empty data directory while the agent waits for a primary. One that is older than the wait
// has been mounted or moved there, and is started. Newer files may be an unfinished restore, so they are neither
// started nor overwritten.

// await remembers that the database has to be copied when there is a primary.
func (x resyncer) await() error {
	m := mending{Device: findDevice(x.data)}
	if x.dir().empty() {
		m.EmptySince = monotonic()
	}
	return x.write(m)
}

// hasLateFiles reports whether the directory was empty when the wait began, and no longer is.
func (x resyncer) hasLateFiles(m *mending) bool { return m.EmptySince != 0 && !x.dir().empty() }

// birthTimeLag is how far a file's birth time can be behind the clock, because the kernel takes it from the last tick.
const birthTimeLag = 20 * time.Millisecond

// isDataBack reports whether a volume has been mounted, or an older database has been moved in, during the wait.
func (x resyncer) isDataBack(m *mending) bool {
	birth := birthTime(x.file("PG_VERSION"))
	return m.Device != 0 && m.Device != findDevice(x.data) ||
		x.hasLateFiles(m) && birth != 0 && time.Since(time.Unix(0, birth)) > monotonic()-m.EmptySince+birthTimeLag
}

// findDevice returns the file system of a path, or of its nearest parent that exists.
func findDevice(path string) uint64 {
	var s syscall.Stat_t
	for syscall.Stat(path, &s) != nil && path != filepath.Dir(path) {
		path = filepath.Dir(path)
	}
	return s.Dev
}
