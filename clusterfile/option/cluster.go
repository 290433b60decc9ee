package option

// Cluster are the cluster properties: every option that Pacemaker 2.1.5 has, with its defaults.
var Cluster = Table{
	{Name: "no-quorum-policy", Kind: Word, Default: "stop", Values: []string{"stop", "freeze", "ignore", "demote", "suicide"},
		Help: "What a partition without quorum does with its resources: stop them, freeze (keep, start none), ignore the loss, demote promoted ones, or fence itself (suicide)."},
	{Name: "stonith-enabled", Kind: Boolean, Default: "true",
		Help: "Fence nodes that are lost or cannot stop a resource. Without fencing a resource may run twice and destroy its data."},
	{Name: "stonith-action", Kind: Word, Default: "reboot", Values: []string{"reboot", "off", "poweroff"},
		Help: "The fence action. poweroff is a deprecated alias of off."},
	{Name: "stonith-timeout", Kind: Span, Default: "60s", Help: "Timeout of a fencing operation, for all devices " +
		"together."},
	{Name: "stonith-max-attempts", Kind: Integer, Default: "10", Min: 1,
		Help: "How many times in a row fencing a node may fail. After that it is retried only when the cluster " +
			"state changes."},
	{Name: "stonith-watchdog-timeout", Kind: Span, Default: "0", Words: []string{"-1"},
		Help: "Time after which a lost node is assumed to have been reset by its watchdog. 0 means never, -1 means " +
			"twice the watchdog timeout."},
	{Name: "have-watchdog", Kind: Boolean, Default: "false", Own: true, Help: "Whether a watchdog is in use. The cluster sets it."},
	{Name: "concurrent-fencing", Kind: Boolean, Default: "false", Help: "Allow several nodes to be fenced in " +
		"parallel."},
	{Name: "startup-fencing", Kind: Boolean, Default: "true", Advanced: true,
		Help: "Fence nodes that have not been seen since the cluster started. Disabling this is unsafe: such a node " +
			"may be running resources."},
	{Name: "priority-fencing-delay", Kind: Span, Default: "0",
		Help: "Delay before fencing a node whose resources have the higher total priority. In an even split, the " +
			"more important partition then wins the fence race."},
	{Name: "fence-reaction", Kind: Word, Default: "stop", Values: []string{"stop", "panic"},
		Help: "What a node does when it learns that it was fenced but is still running. stop: leave the cluster at " +
			"once, without stopping resources, until the stack is restarted. panic: reset the machine."},
	{Name: "symmetric-cluster", Kind: Boolean, Default: "true", Help: "If true, resources may run on any node that " +
		"no constraint excludes; if false, only where a constraint allows it."},
	{Name: "maintenance-mode", Kind: Boolean, Default: "false", Help: "Stop managing all resources: no starts, " +
		"stops or monitors. Lost nodes are still fenced."},
	{Name: "stop-all-resources", Kind: Boolean, Default: "false", Help: "Stop every resource."},
	{Name: "start-failure-is-fatal", Kind: Boolean, Default: "true", Help: "If true, a failed start bans the " +
		"resource from that node until it is cleaned up; if false, migration-threshold applies."},
	{Name: "enable-startup-probes", Kind: Boolean, Default: "true", Help: "When a node joins, probe which resources " +
		"are already active there."},
	{Name: "stop-orphan-resources", Kind: Boolean, Default: "true", Help: "Stop running resources that were removed " +
		"from the configuration (orphans)."},
	{Name: "stop-orphan-actions", Kind: Boolean, Default: "true", Help: "Cancel recurring operations that were " +
		"removed from the configuration."},
	{Name: "remove-after-stop", Kind: Boolean, Default: "false", Advanced: true, Help: "Remove stopped resources " +
		"from the executor. Deprecated."},
	{Name: "shutdown-lock", Kind: Boolean, Default: "false", Help: "When a node shuts down cleanly, keep its " +
		"resources stopped until it returns instead of moving them."},
	{Name: "shutdown-lock-limit", Kind: Span, Default: "0", Help: "Maximum duration of a shutdown-lock; 0 means no " +
		"limit."},
	{Name: "batch-limit", Kind: Integer, Default: "0", Min: -1, Help: "How many actions may be in progress in the whole cluster; 0 leaves it to the throttle, -1 sets no limit."},
	{Name: "migration-limit", Kind: Integer, Default: "-1", Min: -1, Help: "Maximum number of concurrent live " +
		"migrations per node; -1 means no limit."},
	{Name: "load-threshold", Kind: Percentage, Default: "80%", Help: "The load, as a share of a node's cores, above " +
		"which the node is throttled."},
	{Name: "node-action-limit", Kind: Integer, Default: "0", Help: "How many actions a node may run at once; 0 is twice the number of its cores."},
	{Name: "placement-strategy", Kind: Word, Default: "default", Values: []string{"default", "utilization", "minimal", "balanced"},
		Help: "Whether and how node capacity (utilization) affects placement."},
	{Name: "node-health-strategy", Kind: Word, Default: "none", Values: []string{"none", "migrate-on-red", "only-green", "progressive", "custom"},
		Help: "How a node's #health attributes affect resource placement."},
	{Name: "node-health-base", Kind: Score, Default: "0", Help: "The base score to which a node's health scores are " +
		"added."},
	{Name: "node-health-green", Kind: Score, Default: "0", Help: "The score of a health attribute that is green."},
	{Name: "node-health-yellow", Kind: Score, Default: "0", Help: "The score of a health attribute that is yellow."},
	{Name: "node-health-red", Kind: Score, Default: "-INFINITY", Help: "The score of a health attribute that is red."},
	{Name: "cluster-recheck-interval", Kind: Span, Default: "15min", Help: "How often the scheduler runs when no " +
		"event occurs. Time-based rules depend on this."},
	{Name: "cluster-delay", Kind: Span, Default: "60s", Help: "Time allowed, on top of its timeout, for the result " +
		"of an action on another node to arrive."},
	{Name: "dc-deadtime", Kind: Span, Default: "20s", Help: "How long a starting node waits for other nodes before " +
		"it becomes the DC."},
	{Name: "transition-delay", Kind: Span, Default: "0s", Advanced: true, Help: "How long the cluster waits for further events before it decides. This delays every recovery."},
	{Name: "election-timeout", Kind: Span, Default: "2min", Advanced: true, Help: "Pacemaker's DC election timeout. " +
		"Holdfast uses raft's timeout instead."},
	{Name: "shutdown-escalation", Kind: Span, Default: "20min", Advanced: true, Help: "A node that has not stopped its resources after this time leaves anyway."},
	{Name: "join-integration-timeout", Kind: Span, Default: "3min", Advanced: true, Help: "Time allowed for a node " +
		"to join the DC."},
	{Name: "join-finalization-timeout", Kind: Span, Default: "30min", Advanced: true, Help: "Time allowed for a " +
		"joining node to report its resource state."},
	{Name: "enable-acl", Kind: Boolean, Default: "false", Help: "Check access to the configuration against the access control lists."},
	{Name: "cluster-ipc-limit", Kind: Integer, Default: "500", Advanced: true, Help: "Pacemaker's limit on queued " +
		"messages; has no effect in Holdfast."},
	{Name: "pe-error-series-max", Kind: Integer, Default: "-1", Min: -1, Help: "How many scheduler inputs that led " +
		"to errors are kept; -1 keeps all."},
	{Name: "pe-warn-series-max", Kind: Integer, Default: "5000", Min: -1, Help: "How many scheduler inputs that led to warnings are kept."},
	{Name: "pe-input-series-max", Kind: Integer, Default: "4000", Min: -1, Help: "How many other scheduler inputs are kept."},
	{Name: "cluster-name", Kind: Text, Help: "The cluster's name, for rules (#cluster-name)."},
	{Name: "site-name", Kind: Text, Help: "The site's name, for rules (#site-name)."},
	{Name: "dc-version", Kind: Text, Own: true, Help: "The version of the DC. The cluster sets it."},
	{Name: "cluster-infrastructure", Kind: Text, Default: "corosync", Own: true, Help: "The membership layer in " +
		"use. The cluster sets it."},
	{Name: "last-lrm-refresh", Kind: Text, Own: true, Help: "When resource history was last refreshed. The cluster " +
		"sets it."},
}
