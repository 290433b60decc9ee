package postgres

import (
	"context"
	"errors"
	"slices"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// A start that the host has prevented is retried. One that has failed on the data is not: the administrator may be
// replacing that, and a server must not run on half of a restore.

var hostErrors = []syscall.Errno{syscall.EACCES, syscall.EPERM, syscall.EROFS, syscall.ENOSPC, syscall.EDQUOT,
	syscall.ENOMEM, syscall.EAGAIN, syscall.ENFILE}

// classifyFailure keeps a host's stall, or its lack of a permission, a resource or a program, from banning its node
// until a cleanup. Such a start is marked for a retry, unless the node has no database and may never be meant to have
// one. Any other action fails with a soft error, whose recovery leads to that start.
func (x lifecycle) classifyFailure(err error) error {
	if x.isOpenGauss() { // openGauss also answers "not installed" for servers that a start would damage
		return err
	}
	var errno syscall.Errno
	var result *ocf.Error
	isMissing := errors.As(err, &result) && result.Code == ocf.ErrInstalled
	switch x.call.Action {
	case "start":
		isHostFault := isMissing || errors.As(err, &errno) && slices.Contains(hostErrors, errno) ||
			errors.Is(err, context.DeadlineExceeded) // a long recovery continues in the background instead
		if isHostFault && !x.dir().empty() {
			return ocf.MarkRetryable(err)
		}
	case "promote", "demote", "monitor":
		if isMissing {
			return ocf.Errorf(ocf.ErrGeneric, "%v", err)
		}
	}
	return err
}

// hasFailedBeforeRecovery reports whether a postmaster's log shows that it gave up before it read the data: on its
// settings, libraries, sockets or shared memory.
func (x dataDir) hasFailedBeforeRecovery(log string) bool {
	isAboutData := childExit.MatchString(log) || strings.Contains(log, "PANIC") || strings.Contains(log, "PG_VERSION")
	return lastFatal(log) != "" && !isAboutData && x.isControlIntact()
}
