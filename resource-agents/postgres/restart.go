package postgres

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// isRestartRequested reports whether hcs database restart waits for this server, and the restart fits into this
// monitor: the checkpoint that makes the shutdown fast is written, and most of the timeout is left.
func (x lifecycle) isRestartRequested(ctx context.Context) bool {
	list, _ := x.stack.attributes(ctx, arbitration.RestartAttribute(x.rsc))
	if !slices.Contains(list, attribute{x.node, arbitration.RestartRequested}) ||
		time.Since(began) > x.call.Timeout()/5 {
		return false
	}
	list, err := x.stack.attributes(ctx, arbitration.FlushAttribute(x.rsc))
	return err == nil && !slices.Contains(list, attribute{x.node, "1"})
}

// restartOnRequest restarts the server in its role, after a monitor has found that it may have that role. It returns
// the result of the monitor, for which before is the one up to now.
func (x lifecycle) restartOnRequest(ctx context.Context, before error) error {
	answer := func(text string) {
		text = strings.NewReplacer(`"`, "'", "\n", "; ").Replace(text)
		if err := x.stack.publish(ctx, x.node, arbitration.RestartAttribute(x.rsc), text, true); err != nil {
			x.call.Logf("cannot answer the request for a restart: %v", err)
		}
	}
	pg, ok := x.postgres()
	if !ok {
		answer("only PostgreSQL can be restarted in place")
		return before
	}
	f, err := pg.facts(ctx)
	if err == nil {
		err = errors.Join(x.config().checkConfig(ctx), x.config().checkAuthentication(ctx))
	}
	if err != nil {
		answer("it was left running: " + err.Error())
		return before
	}
	x.call.Logf("restarting the server on request")
	x.mayEvict = true
	outcome := arbitration.RestartDone
	err = x.process().halt(ctx, x.call.Timeout()/2)
	if c, _ := x.dir().control(); !c.isShutDown() {
		outcome = "its shutdown timed out, so it restarted with crash recovery, which empties unlogged tables"
		x.call.Logf("%s", outcome)
	}
	if err == nil && f.primary {
		err = x.dir().preset(map[string]string{"synchronous_standby_names": f.names})
		if err == nil {
			err = pg.startAsPrimary(ctx)
		}
	} else if err == nil {
		err = x.startServer(ctx)
	}
	if err != nil {
		answer(err.Error())
		return ocf.Errorf(ocf.ErrGeneric, "cannot restart the server: %v", err)
	}
	defer answer(outcome)
	if x.resyncer().mending() != nil {
		return nil
	}
	return x.supervisor().attend(ctx)
}

// reloadAgent applies changed parameters. Most of them are read by each call, and the next monitor applies the rest.
func reloadAgent(context.Context, *instance) error { return nil }
