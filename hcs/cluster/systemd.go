package cluster

import (
	"context"
	"os/exec"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/setup"
)

// The units of conf/systemd.
const (
	nodeUnit       = "holdfast.service"
	crmdUnit       = "holdfast-crmd.service"
	fencedUnit     = "holdfast-fenced.service"
	corosyncdUnit  = "holdfast-corosyncd.service"
	controlSocket  = "holdfast-control.socket"
	controlService = "holdfast-control.service"
)

// daemonUnits are the units of the daemons, and allUnits those with the node's.
var (
	daemonUnits = []string{crmdUnit, fencedUnit, corosyncdUnit}
	allUnits    = []string{nodeUnit, crmdUnit, fencedUnit, corosyncdUnit}
)

// stopWithoutDependents makes systemctl stop a unit but not those that are PartOf= it. The sbd watcher must keep
// running unless the administrator stops holdfast.service: the other nodes rely on it to obey their fence messages.
const stopWithoutDependents = "--job-mode=ignore-dependencies"

// unitState is the ActiveState of a unit.
type unitState string

const (
	unitActive   unitState = "active"
	unitInactive unitState = "inactive"
	unitFailed   unitState = "failed"
)

// bySystemd reports whether systemd runs the daemons: it is process 1 and has our unit.
func bySystemd(s *session.Session) bool {
	return setup.BySystemd(s) && exec.Command("systemctl", "cat", nodeUnit).Run() == nil
}

func systemctl(ctx context.Context, args ...string) error {
	out, err := exec.CommandContext(ctx, "systemctl", args...).CombinedOutput()
	if err != nil {
		return session.Fail(api.CodeError, "systemctl %s: %v\n%s", strings.Join(args, " "), err,
			strings.TrimSpace(string(out)))
	}
	return nil
}

// querySystemd returns the output of systemctl, whose exit status is part of the answer for is-active and is-enabled.
func querySystemd(ctx context.Context, args ...string) string {
	out, _ := exec.CommandContext(ctx, "systemctl", args...).Output()
	return strings.TrimSpace(string(out))
}

// findUnits returns those of the units that are in one of the states.
func findUnits(ctx context.Context, units []string, states ...unitState) (found []string) {
	for i, state := range strings.Fields(querySystemd(ctx, append([]string{"is-active"}, units...)...)) {
		if i < len(units) && slices.Contains(states, unitState(state)) {
			found = append(found, units[i])
		}
	}
	return found
}

func isUnitIn(ctx context.Context, unit string, states ...unitState) bool {
	return len(findUnits(ctx, []string{unit}, states...)) > 0
}

// hasJob reports whether a start, stop or restart of the unit is pending or running.
func hasJob(ctx context.Context, unit string) bool {
	job := querySystemd(ctx, "show", "--property=Job", "--value", unit)
	return job != "" && job != "0"
}

// stopUnits finishes a stop under systemd. After a clean shutdown the units stop by themselves, so that a member of
// haclient needs no permission of systemd.
func stopUnits(ctx context.Context, leftCleanly bool) error {
	stopped := func() bool { return len(findUnits(ctx, allUnits, unitInactive, unitFailed)) == len(allUnits) }
	if leftCleanly && session.Until(ctx, endLimit/2, stopped) || stopped() {
		return nil
	}
	// The daemons first: holdfast.service would ask a running crmd to shut down.
	if err := systemctl(ctx, append([]string{"stop"}, daemonUnits...)...); err != nil {
		return err
	}
	return systemctl(ctx, "stop", stopWithoutDependents, nodeUnit)
}
