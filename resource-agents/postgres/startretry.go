package postgres

import (
	"errors"
	"regexp"
	"slices"
	"syscall"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// A start that the host has prevented is retried. One that has failed on the data is not: the administrator may be
// replacing that, and a server must not run on half of a restore.

var hostErrors = []syscall.Errno{syscall.EACCES, syscall.EPERM, syscall.EROFS, syscall.ENOSPC, syscall.EDQUOT,
	syscall.ENOMEM, syscall.EAGAIN, syscall.ENFILE}

// markHostFault marks an error for a retry if the host lacks a permission, a resource or a program. A node without a
// database may never be meant to have one.
func (x dataDir) markHostFault(err error) error {
	var errno syscall.Errno
	var result *ocf.Error
	isHostFault := errors.As(err, &errno) && slices.Contains(hostErrors, errno) ||
		errors.As(err, &result) && result.Code == ocf.ErrInstalled
	if isHostFault && !x.empty() {
		return ocf.MarkRetryable(err)
	}
	return err
}

// dataFailure matches the exit of a child process, such as the one that replays WAL, and a damaged pg_control.
var dataFailure = regexp.MustCompile(`\(PID |PANIC|control file|PG_VERSION`)

// hasFailedBeforeRecovery reports whether a postmaster's stderr shows that it gave up before it read the data: on its
// settings, libraries, sockets or shared memory.
func hasFailedBeforeRecovery(stderr string) bool {
	return lastFatal(stderr) != "" && !dataFailure.MatchString(stderr)
}
