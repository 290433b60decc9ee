package live

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/tests/lab/journal"
)

// parted is a known difference after which the two clusters are no longer alike; nil when there is none.
func parted(step Step, theirs, ours after) *Difference {
	if id := spared(theirs, ours); id != "" {
		return &Difference{Kind: sparedKind, Text: id + " never ran and cannot be stopped: Pacemaker fences its node, Holdfast blocks the resource", Parted: true}
	}
	if id := phantom(theirs.calls); id != "" && phantom(ours.calls) == "" {
		return &Difference{Kind: phantomKind, Text: id + " is demoted by Pacemaker after it could not be started", Parted: true}
	}
	if id := takenForPromoted(theirs.state.where, ours); id != "" {
		return &Difference{Kind: phantomKind, Text: id + " was demoted and cannot be stopped; Pacemaker takes it for promoted", Parted: true}
	}
	if id := sentPromoted(theirs.calls, ours.calls); id != "" {
		return &Difference{Kind: sentKind, Text: id + " is sent away live by Pacemaker although it is promoted", Parted: true}
	}
	for name, is := range theirs.state.nodes {
		if is == "offline" && ours.state.nodes[name] == "" {
			return &Difference{Kind: returnedKind, Text: name + " was removed, and is listed by Pacemaker again", Parted: true}
		}
	}
	if id := forgotten(theirs.state.where, ours.state.where); id != "" {
		return &Difference{Kind: forgottenKind, Text: id + " was deleted while the cluster might not stop it; Pacemaker has forgotten where it runs", Parted: true}
	}
	if id := withheld(theirs, ours); id != "" {
		return &Difference{Kind: withheldKind, Text: id + " does not start: it may be another name of what still runs with earlier parameters", Parted: true}
	}
	if id := unheeded(theirs, ours); id != "" {
		return &Difference{Kind: unheededKind, Text: id + " was demoted, and goes on with its old parameters under Pacemaker", Parted: true}
	}
	if id := respread(step, theirs, ours); id != "" {
		return &Difference{Kind: respreadKind, Text: "instances of " + id + " move for a new colocation", Parted: true}
	}
	return nil
}

const sparedKind = "the stop of what never ran"

// spared returns a resource that never ran and that Holdfast has blocked on a node which only Pacemaker has fenced, or
// "" if there is none. A fence that only Holdfast has made is never excused.
func spared(theirs, ours after) string {
	fenced := changed(theirs.state.fenced, ours.state.fenced)
	if slices.ContainsFunc(fenced, func(event string) bool { return theirs.state.fenced[event] == "" }) {
		return ""
	}
	for _, event := range fenced {
		node, _, _ := strings.Cut(event, " ")
		for _, id := range slices.Sorted(maps.Keys(ours.state.where)) {
			if !ours.ran[id] && isBlockedOn(ours.state.where[id], node) {
				return id
			}
		}
	}
	return ""
}

func isBlockedOn(instances, node string) bool {
	return slices.ContainsFunc(strings.Split(instances, ", "), func(instance string) bool {
		words := strings.Fields(instance)
		return slices.Contains(words, "blocked") && slices.Contains(words, node)
	})
}

const forgottenKind = "a deleted resource that is known after a restart"

// forgotten is a deleted resource of which Holdfast knows more instances than Pacemaker; "" when there is none.
func forgotten(theirs, ours map[string]string) string {
	for _, id := range slices.Sorted(maps.Keys(ours)) {
		known, all := strings.Split(theirs[id], ", "), strings.Split(ours[id], ", ")
		deleted := !slices.ContainsFunc(all, func(at string) bool { return !strings.Contains(at, " orphaned") })
		subset := !slices.ContainsFunc(known, func(at string) bool { return at != "" && !slices.Contains(all, at) })
		if deleted && subset && theirs[id] != ours[id] {
			return id
		}
	}
	return ""
}

const withheldKind = "a new resource that equals one which cannot be stopped"

// withheld returns a resource that only Pacemaker has started, because Holdfast takes it for a new name of a resource
// that it may not stop, or "" if there is none. The other resource must be running with the same agent and parameters
// as Pacemaker gave the new one.
func withheld(theirs, ours after) string {
	for _, start := range theirs.calls {
		id := plain(start.Instance)
		if start.Action != "start" || ours.state.where[id] != "Stopped" || ours.ran[id] {
			continue
		}
		for at, running := range ours.began {
			if at.instance != id && isUnstoppable(ours.state.where[at.instance], at.node) && isSameService(start, running) {
				return id
			}
		}
	}
	return ""
}

// isUnstoppable reports whether a resource runs on a node where the cluster may not stop it.
func isUnstoppable(place, node string) bool {
	return strings.HasPrefix(place, "Started "+node+" ") &&
		(strings.Contains(place, " unmanaged orphaned") || strings.Contains(place, " blocked"))
}

func isSameService(a, b journal.Call) bool {
	const agent = "OCF_RESOURCE_TYPE"
	return a.Env[agent] == b.Env[agent] && maps.Equal(parameters(a), parameters(b))
}

const unheededKind = "a changed parameter that Pacemaker forgets"

// unheeded is a demoted instance to which Holdfast has given a changed parameter, and Pacemaker has not; "" when there is none.
func unheeded(theirs, ours after) string {
	for _, c := range ours.calls {
		at := where{plain(c.Instance), c.Node}
		before, ran := ours.began[at]
		if !ran || maps.Equal(parameters(c), parameters(before)) {
			continue
		}
		did := map[string]bool{}
		for _, t := range theirs.calls {
			if at == (where{plain(t.Instance), t.Node}) {
				did[t.Action] = true
			}
		}
		restarts := c.Action == "start" && did["demote"] && did["promote"] && !did["stop"] && !did["start"]
		reloads := strings.HasPrefix(c.Action, "reload") && theirs.state.demoted[at] && !did[c.Action] && !did["stop"]
		if restarts || reloads {
			return at.String()
		}
	}
	return ""
}

const respreadKind = "an instance that makes room for a new colocation"

// respread is a clone that may have several instances on a node, and of which only Holdfast has moved one for a new colocation; "" when there
// is none.
func respread(step Step, theirs, ours after) string {
	if !strings.Contains(step.What, "<rsc_colocation ") {
		return ""
	}
	did := func(calls []journal.Call, id string) (stops, starts int) {
		for _, c := range calls {
			switch {
			case plain(c.Instance) != id:
			case c.Action == "stop":
				stops++
			case begins(c):
				starts++
			}
		}
		return stops, starts
	}
	for _, id := range changed(theirs.state.where, ours.state.where) {
		several := "nvpair id=c" + id[1:] + "-m-clone-node-max name=clone-node-max value=2"
		left, came := did(theirs.calls, id)
		stops, starts := did(ours.calls, id)
		if slices.Contains(ours.state.config, several) && left+came == 0 && stops == starts {
			return id
		}
	}
	return ""
}

const returnedKind = "a removed node that is listed again"

const phantomKind = "the demotion of what could not be started"

// phantom is a resource that was demoted although its start had just failed; "" when there is none.
func phantom(calls []journal.Call) string {
	failed := map[where]bool{}
	for _, c := range calls {
		at := where{plain(c.Instance), c.Node}
		switch {
		case c.Action == "demote" && failed[at]:
			return at.String()
		case c.Action != "monitor" && c.Action != "notify":
			failed[at] = c.Action == "start" && c.RC != 0
		}
	}
	return ""
}

// takenForPromoted is a blocked instance that Holdfast has demoted before its stop failed, and that only Pacemaker still takes for promoted; ""
// when there is none.
func takenForPromoted(theirs map[string]string, ours after) string {
	for _, c := range ours.calls {
		id := plain(c.Instance)
		if at := c.Node + " unmanaged blocked"; c.Action == "demote" && (c.RC == 0 || c.RC == 7) &&
			strings.Contains(theirs[id], "Promoted "+at) && strings.Contains(ours.state.where[id], "Unpromoted "+at) && !strings.Contains(theirs[id], "Unpromoted "+at) {
			return id
		}
	}
	return ""
}

const sentKind = "the live migration of a promoted instance"

// sentPromoted is an instance that Holdfast has demoted, and that Pacemaker has sent away live; "" when there is none.
func sentPromoted(theirs, ours []journal.Call) string {
	did := func(calls []journal.Call, action string, at where) bool {
		return slices.ContainsFunc(calls, func(c journal.Call) bool { return c.Action == action && where{plain(c.Instance), c.Node} == at })
	}
	for _, c := range theirs {
		if at := (where{plain(c.Instance), c.Node}); c.Action == "migrate_to" && did(ours, "demote", at) && !did(ours, "migrate_to", at) {
			return at.String()
		}
	}
	return ""
}
