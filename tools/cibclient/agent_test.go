package cibclient

import (
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

func TestLimitAgentWait_CountsFromTheStartOfTheOperation(t *testing.T) {
	for _, timeout := range []string{"", "soon", "-1"} {
		if _, isAgent := limitAgentWait(timeout); isAgent {
			t.Errorf("%q counts as an operation's timeout", timeout)
		}
	}
	leader, err := proc.Read(syscall.Getpgrp()) // without one, nothing waits
	for _, left := range []time.Duration{0, time.Hour} {
		timeout := 2 * left
		if err == nil {
			timeout += 2 * leader.ReadAge()
		}
		got, isAgent := limitAgentWait(strconv.FormatInt(timeout.Milliseconds(), 10))
		if !isAgent || got > left || err == nil && got < left/2 {
			t.Errorf("with %s left: got %s, %t", left, got, isAgent)
		}
	}
}
