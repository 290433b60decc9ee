package manual

import (
	"slices"

	"github.com/holdfast-ha/holdfast/clusterfile/option"
)

// clusterFile is cluster.toml.5.
func clusterFile() string {
	r := newPage("cluster.toml", 5, "cluster.toml", "The file that describes a Holdfast cluster")
	r.heading("DESCRIPTION")
	r.text(`The cluster file, /etc/holdfast/cluster.toml, describes the whole cluster: nodes and links, quorum,
resources, constraints and fencing. Its format is TOML. hcs plan shows what a changed file would do. hcs apply
applies it on every node. hcs diff shows what other commands have changed since. hcs config export writes a file
that describes the running cluster.

An unknown key is an error. The message names the file, the line and the key, and suggests the right key. All errors
are reported at once, and a file with errors is not applied. Parameters of agents are checked where the agents are
installed.

An applied file takes effect on every node while the nodes run; this includes the links. There are exceptions:
[system] and most options of [quorum] need a restart of each node's daemons, and [cluster] cannot be changed while a
node runs. hcs plan says so.`)
	for _, s := range sections {
		r.heading(s.title)
		r.text(s.text)
		for _, k := range s.keys {
			r.item(k[0], k[1])
		}
	}
	r.heading("CLUSTER PROPERTIES")
	r.text("Keys of [properties].")
	table(r, option.Cluster)
	r.heading("META ATTRIBUTES")
	r.text("Keys of meta in [[resource]] and [[group]], and of [resource_defaults].")
	table(r, option.Resource)
	r.sub("Only for clones")
	table(r, without(option.Clone, option.Resource))
	r.sub("Only for fence devices")
	table(r, without(option.Stonith, option.Resource))
	r.heading("OPERATIONS")
	r.text("Keys of op.NAME. All but interval and role are keys of [op_defaults] too.")
	table(r, option.Operation)
	r.heading("OPTIONS OF BUNDLES")
	r.text("Keys of [[bundle]].")
	table(r, slices.Concat(option.Container, option.BundleNetwork))
	r.sub("Keys of each table in ports")
	table(r, option.PortMap)
	r.sub("Keys of each table in storage")
	table(r, option.StorageMap)
	r.heading("PARAMETERS OF EVERY FENCE DEVICE")
	table(r, option.Fence)
	files(r)
	r.heading("SEE ALSO")
	r.line("\\fBhcs\\fR(8), \\fBhcs-apply\\fR(8); examples are in /usr/share/doc/holdfast/examples.")
	return r.String()
}

func table(r *roff, t option.Table) {
	for i := range t {
		o := &t[i]
		if o.Own {
			continue
		}
		text := o.Help + " Takes " + o.TypeName() + "."
		if o.Default != "" {
			text += " Default: " + o.Default + "."
		}
		r.item(o.Name, text)
	}
}

// without are the options of t that are not in other.
func without(t, other option.Table) option.Table {
	var rest option.Table
	for _, o := range t {
		if other.Find(o.Name) == nil {
			rest = append(rest, o)
		}
	}
	return rest
}

// section is a part of the page.
type section struct {
	title, text string
	keys        [][2]string
}

// sections are the parts of the file but for the options, which have a table.
var sections = []section{
	{"[cluster]", "", [][2]string{
		{"name", "The cluster's name. Nodes join only a cluster of the same name."},
		{"port, crmd_port, fenced_port", "Ports of heartbeats (5405, UDP), crmd (5420, TCP) and fenced (5421, TCP). To change them, stop every node, change the file on each, and start them again."},
	}},
	{"[totem]", "Heartbeat timeouts in milliseconds, with Corosync's names. Options that have no effect in Holdfast " +
		"are accepted and reported.", [][2]string{
		{"token", "A node that is silent for token plus stall_grace is lost. Default: 1000."},
		{"token_coefficient", "Added to token for each node beyond the second. Default: 0."},
		{"token_retransmits_before_loss_const",
			"A node sends this many heartbeats plus one per token timeout. Default: 4."},
		{"consensus",
			"How long nodes that see different members may take to agree on one membership. Default: 1.2 times token."},
		{"link_mode", "Which links carry traffic other than heartbeats: passive (one link), active (all links) or rr (each in turn). Default: passive."},
		{"stall_grace", "How long a node may be silent after token, unless its fence device reads off. 0 disables " +
			"that. Default: 7000, or consensus if token is set, and at most 3000 with [fencing] budget. A watchdog " +
			"may limit it. Unless it is set, a node that reports a stall or restarts its corosyncd gets at least 3000."},
	}},
	{"[[totem.interface]]", "One section for each link that needs settings of its own. Heartbeats always use every link.", [][2]string{
		{"linknumber", "The number of the link: the position of its address in links, counted from 0."},
		{"knet_link_priority", "With link_mode passive, traffic other than heartbeats uses the connected link with " +
			"the highest priority. The lowest link number breaks ties. Default: 1; 0 means the same."},
		{"knet_ping_timeout", "Milliseconds without a heartbeat after which the link is shown as down. Default: " +
			"token divided by knet_pong_count."},
		{"knet_pong_count", "How many heartbeats must arrive before the link is shown as up again. Default: 2."},
	}},
	{"[[node]]", "One section for each node.", [][2]string{
		{"name, id", "Name and number of the node."},
		{"links", "The node's IP address on each network, in the same order for every node. Host names are not allowed. Links can be added, removed and renumbered while nodes run; the old links stay in use until the new ones work. A node that is off during such a change and keeps none of its links needs a copy of the new file before it starts."},
		{"votes", "How many votes the node has. Default: 1."},
		{"standby, maintenance", "standby = true: the node runs no resources. maintenance = true: the cluster does " +
			"not manage the node's resources."},
		{"attributes, utilization", "Tables with names and values: attributes are for rules, utilization is the node's capacity."},
		{"throttle", "A table with the settings of [throttle] that are different for this node."},
	}},
	{"[[remote_node]]", "A machine that runs resources with holdfast-remote, but has no vote. It needs a fence device.",
		[][2]string{
			{"name, description", "The name of the node, which is also the id of its connection."},
			{"address, port", "Where the cluster connects to. Default: the node's name, and 3121."},
			{"reconnect_interval", "How long to wait after a lost connection before connecting again."},
			{"standby, maintenance, attributes, utilization", "As for a cluster node."},
			{"meta, op.NAME", "As for a resource; they belong to the connection. Without op.monitor it is monitored " +
				"every 60s."},
		}},
	{"[quorum]", "The options of votequorum(5). Only two_node, expected_votes and the quorum device change in a running cluster.", [][2]string{
		{"two_node", "For two nodes: one node alone has quorum, once both have been members. When the nodes lose " +
			"contact, a fence race decides which one continues. Default: true for two nodes with one vote each, but " +
			"false with a quorum device, auto_tie_breaker, last_man_standing, allow_downscale, expected_votes, " +
			"wait_for_all = false or stonith-enabled = false. With two_node = false neither node continues without " +
			"the other."},
		{"wait_for_all", "A cluster that starts has no quorum until all nodes have been seen. Default: true " +
			"wherever one partition could continue without the rest."},
		{"[quorum.device] model, votes, timeout, sync_timeout, master_wins", "A quorum device is an external server " +
			"that decides which partition gets quorum. The only model is net. A quorum device cannot be combined " +
			"with two_node, auto_tie_breaker, last_man_standing or allow_downscale. A partition that has no quorum " +
			"without the device waits for the server's decision, at most for sync_timeout."},
		{"[quorum.device.net] host, port, algorithm, tie_breaker, tls, connect_timeout, force_ip_version, keep_active_partition_tie_breaker, server_name", "How the server is reached and how it decides. The server is corosync-qnetd or hcs qdevice serve; the names are those of corosync-qdevice(8). algorithm is ffsplit or lms."},
		{"[quorum.device.heuristics] mode, timeout, sync_timeout, interval, exec_NAME", "Programs that test a node. The server prefers nodes on which all of them succeed. mode is on, off or sync."},
		{"expected_votes", "How many votes there are in the cluster. Default: the sum of the nodes' votes. A lower " +
			"number is refused if two partitions could then have quorum at the same time. A change of this number " +
			"or of the nodes' votes is also refused if the running nodes would lose quorum."},
		{"auto_tie_breaker, auto_tie_breaker_node", "When the cluster splits into two halves, one half keeps " +
			"quorum: the half with the lowest node id, the half with the highest, or the half with the first node " +
			"of a list that was a member before. Needs an even number of votes."},
		{"last_man_standing, last_man_standing_window", "The votes of a lost node are no longer expected after this many milliseconds (10000). So the cluster can shrink to two nodes, and with auto_tie_breaker to one. Needs wait_for_all: after quorum is lost, the cluster waits for all nodes."},
		{"allow_downscale", "The votes of a node that shuts down cleanly are no longer expected. The number never " +
			"falls below expected_votes. Needs wait_for_all."},
		{"expected_votes_tracking", "A node that starts expects the highest number of votes that the cluster ever had. Default: true with allow_downscale."},
	}},
	{"[system]", "How the operating system runs the heartbeat daemon.", [][2]string{
		{"sched_rr", "Whether the daemon asks for realtime priority. Default: true. Without it heartbeats are late on a busy machine."},
		{"priority", "The daemon's nice value when it has no realtime priority, from -20 to 19. Default: -20."},
	}},
	{"[logging]", "", [][2]string{{"level", "What the daemons log: debug, info, warn or error. Default: info."}}},
	{"[fencing]", "How nodes are fenced. Times are strings with a unit, such as \"30s\".", [][2]string{
		{"driver", "native: Holdfast's built-in drivers operate the devices that they support (fence_ipmilan and " +
			"its aliases, fence_redfish, fence_sbd, fence_scsi). Other devices, and devices with a parameter that " +
			"the driver does not support, use the installed fence agents. legacy: every device uses its installed " +
			"fence agent. Default: native. A device can have a driver setting of its own."},
		{"drivers", "A table with exceptions by agent, such as { fence_sbd = \"legacy\" }."},
		{"budget", "The maximum time from a node's last heartbeat to its confirmed fencing. stonith-timeout is " +
			"derived from the budget unless it is set. Settings that would exceed the budget are refused. hcs " +
			"doctor timeouts shows the calculation."},
		{"probe", "How often each node tests each of its fence devices without fencing a node; \"0\" means never. Default: 5min."},
		{"rate_limit, rate_window", "A node that was fenced this often within the window is powered off instead of " +
			"rebooted, until its fencing history is cleaned up. Default: 10 times within 1h; 0 means no limit."},
		{"io_fence", "How disk reservations (fence_scsi, fence_mpath) are used for a node that has other fence " +
			"devices too. off: the fencing levels decide. first: the node loses write access first, then its power; " +
			"both must succeed. sufficient: recovery starts as soon as the node has lost write access, and the " +
			"power is cut afterwards. Default: off."},
		{"sbd", "A table with the times watchdog, msgwait, loop and io of the shared disks. The other timeouts are checked against these where the disks cannot be read."},
	}},
	{"[throttle]", "How many actions a loaded node may run at once. hcs throttle shows and changes it.", [][2]string{
		{"mode", "auto follows the inputs. off ignores them, so that only the job limit of an idle node applies. " +
			"negligible, low, medium, high and extreme are fixed modes. Default: auto."},
		{"load_threshold", "The load above which the throttle reacts, as a share of the cores. \"0%\" means that " +
			"load is ignored. The cluster property load-threshold overrides it, except in a node's own table. " +
			"Default: 80%."},
		{"factors", "A table with the multiples of load_threshold at which the load counts as low, medium and high. " +
			"Default: low = 1.2, medium = 1.6, high = 2."},
		{"single_core", "The number of cores that is assumed for a machine with one core. Default: 0.6."},
		{"store_limit, store_limit_single", "The share of a core that crmd may use, and the same on a machine with one " +
			"core. A lower load_threshold replaces them. Default: 0.95 and 0.4."},
		{"store_factors", "A table with the multiples of that share for each mode. " +
			"Default: low = 0.8, medium = 0.9, high = 1, extreme = 1.5."},
		{"shares", "A table with the share of the job limit that remains in each mode: a fraction, or a number of " +
			"jobs. Default: negligible = 1, low = 0.5, medium = 0.25, high = \"1 job\", extreme = \"1 job\"."},
		{"jobs_per_core", "The job limit of an idle node, per core. Recovery actions get a separate allowance of " +
			"the same size, so that they do not wait for routine work. Default: 2."},
		{"node_action_limit", "A fixed job limit in place of jobs_per_core, for recovery and routine work together. " +
			"The cluster property node-action-limit overrides it, except in a node's own table. Default: 0, not set."},
		{"cluster_limit", "Whether a node in mode high or extreme also limits the whole cluster, as in Pacemaker. " +
			"Default: false, or true if cluster_high or cluster_extreme is set."},
		{"cluster_high, cluster_extreme", "That limit, as a share of the number of members. Default: 0.5 and 0.25."},
		{"sample", "How often the inputs load and store are measured. Default: 30s."},
		{"inputs", "What the throttle measures. load (the load average) and store (crmd's CPU use) are Pacemaker's " +
			"inputs, and the default. These react within seconds: cpu, memory, memory_full, io and io_full " +
			"(pressure stall information over 10 s), queue (runnable tasks per core) and late (how many ms a " +
			"process waits for a CPU)."},
		{"thresholds", "A table for each input other than load and store, with the values at which it counts as " +
			"low, medium, high and extreme; 0 means never. Example: cpu = { low = 50, medium = 70, high = 90 }. " +
			"Default, in that order: cpu 50, 70, 90, 0; memory 10, 20, 40, 70; memory_full 2, 5, 15, 40; io 40, 60, " +
			"80, 0; io_full 15, 30, 50, 80; queue 2, 4, 8, 0; late 100, 300, 1000, 5000."},
		{"fast_sample", "How often the inputs other than load and store are measured. Default: 1s."},
		{"fall", "How long the measurements must allow a lower mode before the node changes to it. Default: 0s, as in Pacemaker."},
		{"exempt", "A list of the actions that are exempt from throttling: fence, stop, demote, notify, cancel, " +
			"monitor (recurring), probe, start, promote, ... Probes wait only while something else runs on their " +
			"node. The job limit of an idle node and batch-limit apply to every action. Default: fence, stop, " +
			"demote, notify, cancel, monitor."},
	}},
	{"[vitals]", "What is measured on every node in addition to CPU, memory, pressure, cgroups and the kernel's log.",
		[][2]string{
			{"disks", "Directories whose file systems are probed: a small file is written, synced and read. The file " +
				"system with Holdfast's own state is always probed."},
			{"disk_every, disk_deadline",
				"The time between two probes (10s), and the time after which a disk counts as stuck (2s)."},
			{"disk_probe", "false: only measure how full the file systems are, and write nothing."},
		}},
	{"[monitor]", "When a monitor timeout counts as a failure. A monitor that reports an error always counts.",
		[][2]string{
			{"failures, tries", "On an overloaded host (short of CPU, memory or disk I/O): how many of the last " +
				"attempts must have timed out. Default: 3 of 4. With failures = 1, tries = 1 the first timeout " +
				"counts, " +
				"as in Pacemaker."},
			{"deadline",
				"A resource without a successful monitor for this long has failed, whatever the host's load. " +
					"Default: 60s."},
			{"starved", "A table with the thresholds at which a host counts as overloaded. cpu, memory and io are " +
				"pressure stall information in percent (some, full, full; 60, 10, 50). load_per_core is used where " +
				"the " +
				"kernel has no such information (4). late is how long a process waits for a CPU (1s). 0 means never."},
		}},
	{"[supervise]", "What the cluster does when the processes of a resource hang (see the detector process.hung). It only raises an alarm if it would not start the resource again: in maintenance, with is-managed=false, without a recurring monitor, with a monitor whose on-fail is ignore or block, and where nothing runs because there is no fence device.", [][2]string{
		{"on_hang", "failover: the resource leaves the node, with its group, if another node can take over; otherwise it is " +
			"restarted. restart: it is restarted on the same node first. alarm: the cluster only raises an alarm. " +
			"Default: failover."},
		{"restarts, pause", "With on_hang = restart: how many restarts are allowed within the period set by pause. " +
			"After that the resource leaves the node. A cleanup resets the count. Default: 1 in 6h."},
		{"kill", "true: hung processes are killed before the resource is stopped. Without this a stop may hang too, " +
			"and the node is fenced when the stop times out. false: the agent's stop has to deal with them. " +
			"Default: true."},
		{"stop_within", "How long demote and stop may take together after the hung processes of a resource were killed. After that the node is fenced. It has no effect with kill = false or without fencing. Default: 5s; the service then runs elsewhere within 30 seconds if its start takes at most 20. With 0s only the timeouts of the operations count. hcs explain RESOURCE shows the calculation."},
		{"probe_interval, probe_timeout",
			"How often the probes of individual resources run, and how long one may take. Default: 10s, 5s."},
	}},
	{"[supervise.RESOURCE]", "The same keys for one resource, and:", [][2]string{
		{"pidfile", "The PID file of the service. The agents ocf:holdfast:* report their processes. For others it " +
			"is needed only if the agent has no parameter pid or pidfile and the process does not have the agent's " +
			"environment."},
		{"probe", "A program with its arguments that exits with 0 when the resource works. The detector process.hung counts its failures (probes)."},
	}},
	{"[detector.\"NAME\"]", "Settings of a detector, which raises an alarm. hcs alarms --detectors lists the detectors with their thresholds. Each threshold is a key here.", [][2]string{
		{"enabled", "false disables the detector."},
		{"for, clear_after", "How long the condition must hold before the alarm is raised, and how long it must be gone before the alarm is cleared, such as \"5s\"."},
		{"severity", "info, warning or critical, in place of the detector's own severity."},
		{"attribute, value", "A node attribute that is set while the alarm lasts, and its value (default: red). If " +
			"the name begins with #health, node-health-strategy can move resources away while the node still " +
			"answers."},
		{"hook, everywhere", "A program that is run when the alarm is raised and when it is cleared. Its environment has HOLDFAST_ALARM, HOLDFAST_ALARM_STATE (raised or cleared), HOLDFAST_ALARM_NODE, _SUBJECT, _SEVERITY and _SUMMARY. everywhere = true runs it on every node."},
		{"action_from", "The lowest severity for which attribute and hook are used. Default: critical."},
	}},
	{"[metrics]", "Where the daemons serve Prometheus metrics over TCP. They always serve them on their unix sockets.",
		[][2]string{
			{"listen",
				"An address such as \"0.0.0.0\", or \"node\" for each node's own address on its first link. Without " +
					"this key the daemons do not listen."},
			{"crmd_port, corosyncd_port, fenced_port",
				"The ports. Default: 9664 (which ha_cluster_exporter uses too), 9665 and 9666."},
		}},
	{"[health_check]", "Where crmd answers the HTTP health checks of load balancers, such as /primary.", [][2]string{
		{"listen", "An address such as \"0.0.0.0\", or \"node\" for each node's own address on its first link. " +
			"Without this key health checks are off."},
		{"port", "The TCP port. Default: 8008, as with Patroni."},
		{"resource", "The resource that paths without /resource/ID refer to. Default: the only promotable clone."},
	}},
	{"[web]", "Where the nodes serve the web interface over HTTPS.", [][2]string{
		{"listen", "An address such as \"0.0.0.0\", or \"node\" for each node's own address on its first link. " +
			"Without this key the interface is off."},
		{"port", "The TCP port. Default: 5443."},
		{"certificate, key", "PEM files on every node. Default: a certificate of the cluster's CA for the node's addresses."},
		{"name", "One more DNS name or address for that certificate. It cannot be the name of a node."},
	}},
	{"[cpg]", "cpgd, which serves Corosync's client libraries to DLM and other programs.", [][2]string{
		{"enabled", "Run cpgd even if no controld resource needs it. Default: false."},
		{"port", "The TCP port between the nodes. Default: 5422. It changes only while all nodes are stopped."},
		{"uids, gids", "The users and primary groups that may connect besides root, such as [\"107\"]. " +
			"They can have nodes fenced."},
	}},
	{"[[resource]]", "A service that the cluster manages.", [][2]string{
		{"id, agent, description", "Its name and its agent: ocf:PROVIDER:TYPE, systemd:UNIT, lsb:SCRIPT or service:NAME."},
		{"group", "The group that it is a member of. Members run on one node and start in the order of the file."},
		{"bundle", "The bundle in whose containers it runs. Its agent comes from the image, or else from the host."},
		{"guest", "A table that makes this virtual machine or container a guest node. It has the keys name, address " +
			"(default: the name), port (3121) and connect_timeout (60s), and standby, maintenance, attributes and " +
			"utilization as for a cluster node."},
		{"clone", "true, or a table with meta attributes of the clone and optionally its id. The resource then runs " +
			"on several nodes. With { promotable = true } some instances are promoted."},
		{"params", "Parameters of the agent. { file = \"PATH\" } takes a secret from a file, which is read on the node where hcs apply runs."},
		{"meta, utilization", "Meta attributes, and the capacity that the resource uses on a node."},
		{"meta.custom.NAME", "A meta attribute that is not checked. The key custom does the same in clone, [properties] and the defaults."},
		{"xml", "With group and no other key: a member of that group as a <primitive> in XML."},
		{"op.NAME", "An operation as a table, or several as a list of tables: op.monitor = { interval = \"10s\", timeout = \"20s\" }."},
	}},
	{"[[database]]", "A replicated PostgreSQL with its addresses, as hcs database create creates it: the clone " +
		"ID-clone, the addresses ID-ip and ID-read-ip, and their constraints.", [][2]string{
		{"id, params", "Its name, and the parameters of ocf:holdfast:postgres. pgdata is required."},
		{"settings", `PostgreSQL settings for all servers, as hcs database config set stores them: { work_mem = "16MB" }.`},
		{"ip, read_ip", "The write address, which follows the primary, and the read address, which runs on a " +
			"replica if there is one."},
		{"meta, op.NAME, description", "Meta attributes of the clone, and operations in place of those that the agent advises."},
	}},
	{"[[group]]", "Settings of a group. Its members are the resources that name it.", [][2]string{{"id, description, meta, clone", "As for a resource."}}},
	{"[[bundle]]", "Replicas of a container. The resource that names the bundle runs in each of them.", [][2]string{
		{"id, description, meta", "As for a resource; meta also takes the meta attributes of clones."},
		{"runtime", "podman (the default) or docker."},
		{"image, replicas, ip-range-start, ...", "The options of bundles, below. A bundle with a resource needs " +
			"ip-range-start or control-port."},
		{"ports", "A list of tables, one for each forwarded port: [{ port = 80 }]."},
		{"storage", `A list of tables, one for each mount: [{ source-dir = "/srv/www", target-dir = "/var/www" }].`},
	}},
	{"[[stonith]]", "A fence device.", [][2]string{
		{"id, agent, description, params, meta, op.NAME", "As for a resource; the agent is a fence agent such as fence_ipmilan."},
		{"driver", "legacy: run the installed fence agent. native: use Holdfast's own driver if there is one."},
	}},
	{"[[fencing_level]]", "Which fence devices are tried for a node, and in which order.", [][2]string{
		{"target, pattern, or attribute and value", "The node's name, a regular expression for names, or a node attribute."},
		{"level, devices", "A number from 1 to 9, and the devices that must all succeed. Levels are tried in ascending order."},
	}},
	{"[[constraint.location]]", "Where a resource may run.", [][2]string{
		{"resource or pattern, and node or rule", "The resource, and the node. With rule the constraint applies to " +
			"all nodes for which the expression is true; see hcs-constraint(8). In this file \"and\" binds tighter " +
			"than \"or\": a or b and c is a or (b and c)."},
		{"score, score-attribute, role, resource-discovery, id", "INFINITY (the default): it must run there. -INFINITY: it must not. Any other number is a preference."},
	}},
	{"[[constraint.order]]", "In which order resources start and stop.", [][2]string{
		{"first, then, first-action, then-action", "The resource that comes first, the one that waits for it, and their actions."},
		{"kind, symmetrical, require-all, id", "kind is Mandatory (the default), Optional or Serialize. symmetrical = true reverses the order when the resources stop."},
		{"sets", "In place of first and then: a list of tables with resources, sequential, require-all, action, role."},
	}},
	{"[[constraint.colocation]]", "Which resources run on the same node, or on different nodes.", [][2]string{
		{"resource, with, role, with-role", "The resource, and the one whose node it follows. A role limits the constraint to instances in that role."},
		{"score, node-attribute, influence, sets, id", "INFINITY (the default): on the same node. -INFINITY: on different nodes."},
	}},
	{"[[constraint.ticket]]", "", [][2]string{{"ticket, resource, role, loss-policy, sets, id", "A resource that runs only where the ticket is granted."}}},
	{"[[tag]], [[alert]], [acl]", "", [][2]string{
		{"[[tag]] id, references", "A name for several resources."},
		{"[[alert]] id, path, description, params, meta, select, select_attributes, recipients",
			"A program that is run for node, fencing, resource or attribute events."},
		{"[[acl.role]] id, description, permissions; [[acl.user]] and [[acl.group]] id, roles", "Who may read and write which part of the configuration, when the property enable-acl is true."},
	}},
	{"[[xml]]", "Parts of the configuration for which this file has no notation, such as templates and rules in sets of options.", [][2]string{
		{"section, text", "The section of the CIB, and one element in Pacemaker's XML."},
	}},
}
