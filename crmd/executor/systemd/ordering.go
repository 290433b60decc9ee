package systemd

import (
	"context"
	"slices"

	"github.com/coreos/go-systemd/v22/dbus"
)

// The drop-in orders a unit before the cluster stack, so that a shutdown leaves its stop to the cluster. This file
// resolves the conflicts of that order with the units' own.

// isOrderedAfterStack reports whether the drop-in's order would be a cycle. systemd breaks one by dropping stop jobs,
// and may then unmount file systems under all resources.
func (c *Client) isOrderedAfterStack(ctx context.Context, conn *connection, unit string) (bool, error) {
	later, err := listRelated(ctx, conn, "Before", c.o.Before...)
	if err != nil {
		return false, err
	}
	after, err := readDependencies(ctx, conn, unit, "After") // a unit that is not loaded is in no other's list
	return slices.ContainsFunc(after, func(u string) bool { return slices.Contains(later, u) }), err
}

// breakDeadlock runs the job of a unit out of order if it waits only for the stop of the cluster stack, which in turn
// waits for the unit.
func (c *Client) breakDeadlock(ctx context.Context, conn *connection, unit string) error {
	list, err := conn.ListJobsContext(ctx)
	if err != nil {
		return ignoreUnsupported(err)
	}
	jobs := make(map[string]dbus.JobStatus, len(list))
	for _, job := range list {
		jobs[job.Unit] = job
	}
	isStoppingStack := func(u string) bool { return slices.Contains(c.o.Before, u) && isStop(jobs[u]) }
	if !slices.ContainsFunc(c.o.Before, isStoppingStack) {
		return nil
	}
	if unit, err = property(ctx, conn, unit, "Id"); err != nil { // the resource may name an alias
		return err
	}
	canProgress := false
	_, err = walkUnits([]string{unit}, func(u string) ([]string, error) {
		if isStoppingStack(u) {
			return nil, nil
		}
		blockers, err := listBlockers(ctx, conn, jobs, u)
		canProgress = canProgress || len(blockers) == 0
		return blockers, err
	})
	if err != nil || canProgress {
		return err
	}
	c.o.Log.Info("a unit's job waits for the cluster stack to stop; running it out of systemd's order", "unit", unit)
	switch jobs[unit].JobType { // the request is merged into the job
	case "stop":
		_, err = conn.StopUnitContext(ctx, unit, "ignore-dependencies", nil)
	case "start":
		_, err = conn.StartUnitContext(ctx, unit, "ignore-dependencies", nil)
	}
	return err
}

func isStop(job dbus.JobStatus) bool { return job.JobType == "stop" || job.JobType == "restart" }

// listBlockers returns the units whose jobs must end before that of this unit can begin.
func listBlockers(ctx context.Context, conn *connection, jobs map[string]dbus.JobStatus,
	unit string) ([]string, error) {
	if jobs[unit].Status != "waiting" {
		return nil, nil
	}
	later, err := readDependencies(ctx, conn, unit, "Before")
	blockers := slices.DeleteFunc(later, func(u string) bool { return !isStop(jobs[u]) })
	if err != nil || isStop(jobs[unit]) {
		return blockers, err
	}
	earlier, err := readDependencies(ctx, conn, unit, "After")
	return append(blockers, slices.DeleteFunc(earlier, func(u string) bool { return jobs[u].Unit == "" })...), err
}

// listRelated returns the units, followed by all that a dependency leads to, directly or not.
func listRelated(ctx context.Context, conn *connection, dependency string, units ...string) ([]string, error) {
	return walkUnits(units, func(u string) ([]string, error) { return readDependencies(ctx, conn, u, dependency) })
}

// walkUnits searches breadth first, and returns the visited units.
func walkUnits(from []string, listNext func(unit string) ([]string, error)) (visited []string, err error) {
	seen := map[string]bool{}
	for queue := slices.Clone(from); len(queue) > 0; queue = queue[1:] {
		if unit := queue[0]; !seen[unit] {
			next, err := listNext(unit)
			if err != nil {
				return nil, err
			}
			seen[unit], visited, queue = true, append(visited, unit), append(queue, next...)
		}
	}
	return visited, nil
}

func readDependencies(ctx context.Context, conn *connection, unit, dependency string) ([]string, error) {
	p, err := conn.GetUnitPropertyContext(ctx, unit, dependency)
	if err != nil {
		return nil, ignoreUnsupported(err)
	}
	units, _ := p.Value.Value().([]string)
	return units, nil
}
