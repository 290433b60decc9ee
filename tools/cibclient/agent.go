package cibclient

import (
	"strconv"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// limitAgentWait returns how long an agent's write may wait for a fence or a DC: until half of the operation's timeout
// has passed, however many writes it makes. Agents ignore a failed write, but a timeout would restart their service.
// It does not shorten crmd's usual wait for a DC, or a request that a hung DC has accepted.
// timeoutMs is from the environment, and isAgent is false without one.
func limitAgentWait(timeoutMs string) (limit time.Duration, isAgent bool) {
	timeout, err := strconv.ParseUint(timeoutMs, 10, 32)
	if err != nil {
		return 0, false
	}
	operation, err := proc.Read(syscall.Getpgrp()) // each operation has its own process group
	if err != nil {
		return 0, true
	}
	return max(0, time.Duration(timeout)*time.Millisecond/2-operation.ReadAge()), true
}
