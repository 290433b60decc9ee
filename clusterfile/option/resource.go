package option

import "slices"

// roles that a resource or an operation can have, with the old words for two of them.
var roles = []string{"Stopped", "Started", "Unpromoted", "Promoted", "Slave", "Master"}

// Resource are the meta attributes of every resource.
var Resource = Table{
	{Name: "target-role", Kind: Word, Default: "Started", Values: roles, Help: "The highest role that the cluster may give the resource."},
	{Name: "is-managed", Kind: Boolean, Default: "true", Help: "Whether the cluster starts and stops the resource. " +
		"Monitors continue."},
	{Name: "maintenance", Kind: Boolean, Default: "false", Help: "Stop managing the resource: no starts, stops or " +
		"monitors."},
	{Name: "priority", Kind: Score, Default: "0", Help: "When not all resources can run, those of lower priority stop."},
	{Name: "critical", Kind: Boolean, Default: "true", Help: "The default of influence in colocations: whether the " +
		"primary resource moves too when this one has to move."},
	{Name: "resource-stickiness", Kind: Score, Default: "0", Help: "How much the resource prefers to stay where it is."},
	{Name: "requires", Kind: Word, Values: []string{"nothing", "quorum", "fencing", "unfencing"}, Help: "What the " +
		"resource needs before it can start: nothing, quorum, fencing or unfencing."},
	{Name: "migration-threshold", Kind: Score, Default: "INFINITY", Help: "Number of failures on a node after which " +
		"the resource moves away from it."},
	{Name: "failure-timeout", Kind: Span, Default: "0", Help: "Time after which a failure expires; 0 means never."},
	{Name: "multiple-active", Kind: Word, Default: "stop_start", Values: []string{"block", "stop_only", "stop_start", "stop_unexpected"},
		Help: "What happens when the resource is found active on several nodes."},
	{Name: "allow-migrate", Kind: Boolean, Default: "false", Help: "Live-migrate the resource, with migrate_to and " +
		"migrate_from."},
	{Name: "allow-unhealthy-nodes", Kind: Boolean, Default: "false", Help: "Allow the resource to run on an " +
		"unhealthy node."},
	{Name: "container-attribute-target", Kind: Word, Values: []string{"host"}, Help: "Where a bundle's resource keeps its node attributes."},
	{Name: "remote-node", Kind: Text, Help: "The name of the guest node that this virtual machine resource provides."},
	{Name: "remote-addr", Kind: Text, Help: "The address of the guest node, if it differs from its name."},
	{Name: "remote-port", Kind: Integer, Default: "3121", Min: 1, Help: "The port of the guest node."},
	{Name: "remote-connect-timeout", Kind: Span, Default: "60s", Help: "Timeout for connecting to the guest node."},
	{Name: "remote-allow-migrate", Kind: Boolean, Default: "true", Help: "Whether the guest node may be " +
		"live-migrated."},
	{Name: "container", Kind: Text, Help: "The resource that contains the guest node of this remote connection."},
	{Name: "description", Kind: Text, Help: "A free-text description."},
}

// cloneOnly are the additional meta attributes of a clone.
var cloneOnly = Table{
	{Name: "clone-max", Kind: Integer, Help: "Number of instances; the default is the number of nodes."},
	{Name: "clone-node-max", Kind: Integer, Default: "1", Min: 1, Help: "How many instances a node may run."},
	{Name: "clone-min", Kind: Integer, Default: "0", Help: "Minimum number of running instances before resources " +
		"ordered after the clone may start."},
	{Name: "globally-unique", Kind: Boolean, Default: "false", Help: "Whether the instances differ from each other."},
	{Name: "notify", Kind: Boolean, Default: "false", Help: "Notify each instance when other instances start and " +
		"stop."},
	{Name: "ordered", Kind: Boolean, Default: "false", Help: "Start instances sequentially instead of in parallel."},
	{Name: "interleave", Kind: Boolean, Default: "false", Help: "Constraints with other clones apply to the instances on the same node, not to the whole clone."},
	{Name: "promotable", Kind: Boolean, Default: "false", Help: "Whether instances can be promoted."},
	{Name: "promoted-max", Kind: Integer, Default: "1", Help: "How many instances are promoted."},
	{Name: "promoted-node-max", Kind: Integer, Default: "1", Min: 1, Help: "How many promoted instances a node may run."},
	{Name: "master-max", Kind: Integer, Default: "1", Help: "Deprecated alias of promoted-max."},
	{Name: "master-node-max", Kind: Integer, Default: "1", Min: 1, Help: "Deprecated alias of promoted-node-max."},
}

// Clone are the meta attributes of a clone: its own, and those that it passes on to what it contains.
var Clone = slices.Concat(cloneOnly, Resource)

// Stonith are the meta attributes of a fence device.
var Stonith = slices.Concat(Table{
	{Name: "provides", Kind: Word, Values: []string{"unfencing"}, Help: "unfencing: the device must unfence a node " +
		"before the node may run resources."},
	{Name: "driver", Kind: Word, Values: []string{"legacy", "native"}, Help: "Which implementation operates the " +
		"device: the installed fence agent (legacy) or Holdfast's built-in driver (native)."},
	{Name: "verify-mapping", Kind: Boolean, Default: "true",
		Help: "false: use the device even if verification finds that it does not control its nodes."},
}, Resource)

// Operation are the attributes of an operation besides its name.
var Operation = Table{
	{Name: "interval", Kind: Span, Default: "0s", Help: "How often the operation recurs; 0 means that it runs once, " +
		"on demand."},
	{Name: "timeout", Kind: Span, Default: "20s", Help: "How long the operation may take."},
	{Name: "role", Kind: Word, Values: roles, Help: "Run a recurring operation only where the resource has this role."},
	{Name: "on-fail", Kind: Word, Values: []string{"ignore", "block", "demote", "stop", "restart", "standby", "fence", "restart-container"},
		Help: "What to do when the operation fails. The default is restart; for stop it is fence, or block if " +
			"fencing is disabled."},
	{Name: "enabled", Kind: Boolean, Default: "true", Help: "Whether the operation is enabled."},
	{Name: "record-pending", Kind: Boolean, Default: "true", Help: "Record the operation as pending when it begins, " +
		"so that status displays can show it."},
	{Name: "start-delay", Kind: Span, Default: "0s", Help: "How long after the start a recurring operation begins."},
	{Name: "interval-origin", Kind: Text, Help: "The time to which the interval is aligned."},
	{Name: "description", Kind: Text, Help: "A free-text description."},
}

// Fence are the parameters that every fence device has in addition to those of its agent.
var Fence = slices.Concat(Table{
	{Name: "pcmk_host_list", Kind: Text, Help: "The nodes that the device can fence."},
	{Name: "pcmk_host_map", Kind: Text, Help: "Maps node names to the device's ports: n1:port1;n2:port2."},
	{Name: "pcmk_host_check", Kind: Word, Values: []string{"static-list", "dynamic-list", "status", "none"}, Help: "How to find out which nodes the device can fence."},
	{Name: "pcmk_host_argument", Kind: Text, Default: "port", Advanced: true, Help: "The agent parameter that " +
		"receives the node name; none passes no name."},
	{Name: "pcmk_delay_base", Kind: Text, Default: "0s", Help: "Delay before fencing. It can be set per node: " +
		"n1:1s;n2:5s."},
	{Name: "pcmk_delay_max", Kind: Span, Default: "0s", Help: "Wait a random time before fencing, at most this long."},
	{Name: "pcmk_action_limit", Kind: Integer, Default: "1", Min: -1, Help: "Maximum number of concurrent actions " +
		"on the device; -1 means no limit."},
	{Name: "provides", Kind: Word, Values: []string{"unfencing"}, Help: "Deprecated: use the meta attribute of the " +
		"same name."},
}, perAction("reboot", "off", "on", "list", "monitor", "status"))

// perAction makes the three parameters that exist for each action of a fence agent.
func perAction(actions ...string) Table {
	var t Table
	for _, a := range actions {
		t = append(t,
			Option{Name: "pcmk_" + a + "_action", Kind: Text, Default: a, Advanced: true, Help: "The agent action " +
				"to run instead of " + a + "."},
			Option{Name: "pcmk_" + a + "_timeout", Kind: Span, Default: "60s", Advanced: true, Help: "Timeout of " +
				"the " + a + " action."},
			Option{Name: "pcmk_" + a + "_retries", Kind: Integer, Default: "2", Min: 1, Advanced: true, Help: "Maximum " +
				"number of attempts of the " + a + " action."})
	}
	return t
}

// Alert are the meta attributes of alerts and their recipients.
var Alert = Table{
	{Name: "timeout", Kind: Span, Default: "30s", Help: "How long the alert agent may take."},
	{Name: "timestamp-format", Kind: Text, Default: "%H:%M:%S.%06N", Help: "The format of timestamps that are " +
		"passed to the agent."},
	{Name: "enabled", Kind: Boolean, Default: "true", Help: "Whether the alert is enabled."},
	{Name: "alarms", Kind: Boolean, Default: "false", Help: "Whether the agent also receives alarms, with " +
		"CRM_alert_kind=alarm. Pacemaker's alert agents do not know this kind."},
}

// Node are the node attributes that have a meaning for the cluster. Others can be used in rules.
var Node = Table{
	{Name: "standby", Kind: Boolean, Default: "false", Help: "The node runs no resources."},
	{Name: "maintenance", Kind: Boolean, Default: "false", Help: "The cluster does not manage the node's resources."},
	{Name: "terminate", Kind: Boolean, Default: "false", Help: "The node is to be fenced."},
}
