package account

import (
	"strings"

	"github.com/holdfast-ha/holdfast/sched/model"
)

// plainTasks are the operations in the scheduler's reasons, as they follow "has to" or "cannot".
var plainTasks = map[string]string{
	"start": "start", "running": "start", "stop": "stop", "stopped": "stop", "promote": "be promoted",
	"promoted": "be promoted", "demote": "be demoted", "demoted": "be demoted", "monitor": "be probed",
	"migrate_to": "migrate", "migrate_from": "migrate",
}

// PlainReason rewords the reason of a change, which has the terms of crm_simulate, for an administrator.
func PlainReason(reason string) string {
	switch reason {
	case "node availability":
		return "it may no longer run there"
	case "being multiply active":
		return "it is active on more than one node"
	case "resource definition change":
		return "its configuration has changed"
	case "no quorum", "quorum":
		return "there is no quorum"
	case "required stonith":
		return "a node has to be fenced or unfenced first"
	case "unrunnable stonith":
		return "a node cannot be fenced"
	}
	words := strings.Fields(reason)
	if len(words) != 3 || plainTasks[words[2]] == "" {
		return reason
	}
	name, task := model.BaseName(words[1]), plainTasks[words[2]]
	switch words[0] {
	case "required":
		return name + " has to " + task
	case "unrunnable":
		return name + " cannot " + task
	}
	return reason
}
