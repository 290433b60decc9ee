package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/probe"
)

// measureEvents kills the process of a script resource, and measures until its successor runs. Every round has a new
// resource, because the rate limit of early monitors would delay the later rounds of a long run.
func measureEvents(ctx context.Context, b *bench) error {
	for i := range b.repeats {
		if err := b.killProcess(ctx, fmt.Sprintf("app%d", i)); err != nil {
			return err
		}
	}
	return nil
}

func (b *bench) killProcess(ctx context.Context, id string) error {
	s := b.stack
	// The program shows each start by a new file, and has a name of its own in the process list.
	command := fmt.Sprintf("true >%[1]s/%[2]s; true >%[1]s/started.$$; exec tail -f /dev/null", stateDir, id)
	if err := configure(ctx, s, hourlyMonitored(id, "script", "command", command)); err != nil {
		return err
	}
	node := whereIs(s, id)
	if node == "" {
		return fmt.Errorf("%s is not running", id)
	}
	o, err := observe(ctx, s, "")
	if err != nil {
		return err
	}
	defer o.stop()
	all, err := lab.ProcessesOf(s.pid(node))
	at := slices.IndexFunc(all, func(p lab.Process) bool { return p.Name == "tail" })
	if at < 0 {
		return errors.Join(fmt.Errorf("cannot find the process of %s on %s", id, node), err)
	}
	killed := time.Now()
	if err := syscall.Kill(all[at].PID, syscall.SIGKILL); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, moveTimeout)
	defer cancel()
	up, err := o.seen.WaitFirst(ctx, id+" is running again", killed, func(e probe.Event) bool {
		return e.Up && strings.HasPrefix(e.What, "started.")
	})
	if err != nil {
		return err
	}
	b.add("process-killed", "ms", since(killed, up.At))
	_, err = settled(ctx, s)
	return err
}
