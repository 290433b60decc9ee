package executor

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"syscall"
	"time"
)

const (
	// maxReplacementWait bounds the wait for an agent's file, which may have been removed for good.
	maxReplacementWait = 30 * time.Second
	replacementPoll    = 200 * time.Millisecond
)

// errEmptyAgent is what a deployment to a full disk leaves, or one just before a power cut. As a shell script, the file
// would report success for every action, including the stop of a service that keeps running.
var errEmptyAgent = errors.New("the file is empty")

func isEmptyFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Size() == 0
}

// isBeingReplaced reports whether an agent could not be run because of a state that its file has during a deployment.
func isBeingReplaced(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.ETXTBSY) ||
		errors.Is(err, errEmptyAgent)
}

// awaitAgent calls try, which finds or runs an operation's agent. While the resource is active and the agent's file is
// being replaced, it retries: a failure would lead to a stop that fails too, and then to a fence.
func (e *Executor) awaitAgent(ctx context.Context, op Op, try func() error) error {
	err := try()
	if agent, _ := e.activeAgents.Load(op.Rsc); agent != op.Type || !isBeingReplaced(err) {
		return err
	}
	wait := min(time.Duration(op.TimeoutMs)*time.Millisecond, maxReplacementWait)
	e.log.Warn("cannot run the agent of an active resource; retrying", "op", op.Key(), "for", wait, "err", err)
	for end := time.Now().Add(wait); isBeingReplaced(err) && time.Now().Before(end); err = try() {
		select {
		case <-time.After(replacementPoll):
		case <-ctx.Done():
			return err
		}
	}
	if err != nil {
		e.activeAgents.Delete(op.Rsc) // so that the recovery does not wait again
	}
	return err
}

// trackAgent takes an operation whose agent has run.
func (e *Executor) trackAgent(op Op) {
	if op.Task == "stop" {
		e.activeAgents.Delete(op.Rsc)
	} else if op.Task == "start" || op.IntervalMs > 0 {
		e.activeAgents.Store(op.Rsc, op.Type)
	}
}
