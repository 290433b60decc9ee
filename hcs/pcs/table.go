package pcs

// Word is a command of pcs that hcs does not have under the same name.
type Word struct {
	// Pcs is the command without the word pcs.
	Pcs string
	// Hcs is the command that does the same with the same operands; "" when there is none.
	Hcs string
	// Answer says what to do instead.
	Answer string
}

const (
	joining = "A machine joins with a token, not with a password: run hcs cluster token on a node, then hcs cluster " +
		"join on the machine."
	file = "Links, votes and timeouts are in the cluster file: hcs config export shows it, hcs apply " +
		"applies a changed one on every node."
	arbiter = "The server is the systemd service holdfast-qdevice on its machine: use systemctl start, stop, " +
		"enable or disable."
	noPcsd       = "hcs needs no pcsd: the nodes authenticate each other with certificates."
	format       = "--json prints it for programs; without it hcs prints the notation of the cluster file, which hcs apply reads"
	oneRecipient = "an alert has each recipient once; for other options create a second alert"
)

// Table are the commands of pcs that have another place, or none.
var Table = []Word{
	{"cluster setup", "", "hcs cluster init NAME NODE=ADDRESS... creates a cluster on its first node; the others " +
		"join with hcs cluster join."},
	{"cluster auth", "", joining},
	{"cluster sync", "", "There is nothing to do: the nodes copy the cluster file to each other."},
	{"cluster kill", "", "hcs cluster stop shuts this node down cleanly. systemctl kill -s KILL 'holdfast-*' kills " +
		"the daemons, and the node is fenced."},
	{"cluster config", "", file},
	{"cluster corosync", "", file},
	{"cluster reload", "", file},
	{"cluster link", "", file},
	{"cluster uidgid", "", "The group haclient may talk to the daemons; hcs acl says what its members may do."},
	{"cluster cib", "cib query", ""},
	{"cluster cib-push", "cib push --yes", ""},
	{"cluster cib-upgrade", "cib upgrade", ""},
	{"cluster push cib", "cib push --yes", ""},
	{"cluster quorum unblock", "quorum unblock", ""},
	{"cluster pcsd-status", "", noPcsd},
	{"cluster certkey", "", noPcsd},
	{"cluster remote-node add", "node add-guest", ""},
	{"cluster remote-node remove", "node remove-guest", ""},
	{"config import-cman", "", "hcs cluster import /etc/cluster/cluster.conf converts it to a cluster file."},
	{"cluster edit", "", "hcs cib query FILE writes the configuration to a file, hcs cib push FILE loads the changed file."},
	{"cluster standby", "node standby", ""},
	{"cluster unstandby", "node unstandby", ""},
	{"cluster report", "incidents bundle", ""},
	{"cluster node add", "", joining},
	{"cluster node delete", "node remove", ""},
	{"cluster node remove", "node remove", ""},
	{"cluster node clear", "node remove", ""},
	{"cluster node add-remote", "node add-remote", ""},
	{"cluster node delete-remote", "node remove-remote", ""},
	{"cluster node remove-remote", "node remove-remote", ""},
	{"cluster node add-guest", "node add-guest", ""},
	{"cluster node delete-guest", "node remove-guest", ""},
	{"cluster node remove-guest", "node remove-guest", ""},
	{"host auth", "", joining},
	{"host deauth", "", "hcs node remove removes a node from the cluster, and revokes all its access."},
	{"quorum device heuristics", "", "hcs quorum device update heuristics mode=off disables them."},
	{"qdevice start", "", arbiter},
	{"qdevice stop", "", arbiter},
	{"qdevice kill", "", arbiter},
	{"qdevice enable", "", arbiter},
	{"qdevice disable", "", arbiter},
	{"client", "", noPcsd},
	{"pcsd", "", noPcsd},
	{"dr", "", "Run hcs --json status on the other site to see its state."},
	{"status status", "status", ""},
	{"status nodes", "node list", ""},
	{"status resources", "resource status", ""},
	{"status cluster", "cluster status", ""},
	{"status corosync", "cluster status", ""},
	{"status quorum", "quorum status", ""},
	{"status qdevice", "", "hcs quorum device status shows this node's connection, hcs qdevice status the clients " +
		"of a server on this machine."},
	{"status wait", "",
		"crm_resource --wait waits until the cluster is idle; hcs commands that change something have --wait."},
	{"property defaults", "property list --defaults", ""},
	{"status groups", "resource group list", ""},
	{"status pcsd", "", noPcsd},
	{"status booth", "booth status", ""},
	{"resource master", "resource promotable", ""},
	{"resource move-with-constraint", "resource move --keep", ""},
	{"resource failcount show", "resource failcount", ""},
	{"resource failcount reset", "resource cleanup", ""},
	{"stonith failcount show", "stonith failcount", ""},
	{"stonith failcount reset", "stonith cleanup", ""},
	{"stonith defaults config", "stonith defaults", ""},
	{"stonith defaults update", "stonith defaults", ""},
	{"stonith op defaults config", "stonith op defaults", ""},
	{"stonith op defaults update", "stonith op defaults", ""},
	{"resource defaults config", "resource defaults", ""},
	{"resource defaults show", "resource defaults", ""},
	{"resource defaults update", "resource defaults", ""},
	{"resource rsc defaults", "resource defaults", ""},
	{"resource start", "resource enable", ""},
	{"resource stop", "resource disable", ""},
	{"resource unmove", "resource clear", ""},
	{"resource add_operation", "resource op add", ""},
	{"resource remove_operation", "resource op remove", ""},
	{"constraint rm", "constraint delete", ""},
	{"constraint location rm", "constraint location delete", ""},
	{"constraint order rm", "constraint order delete", ""},
	{"constraint colocation rm", "constraint colocation delete", ""},
	{"resource op defaults config", "resource op defaults", ""},
	{"resource op defaults show", "resource op defaults", ""},
	{"resource op defaults update", "resource op defaults", ""},
	{"resource safe-disable", "resource disable --safe", ""},
}

// options are those of pcs that have another place, by the command that they are given to.
var options = map[string]string{
	"hcs cluster start --wait": "it always waits for the daemons; --limit sets the timeout",
	"hcs cluster destroy --all": "this affects only the machine that it runs on; run it on " +
		"every node",
	"hcs stonith config --output-format":             format,
	"hcs resource config --output-format":            format,
	"hcs resource config --hide-inactive":            "hcs resource status --hide-inactive shows the active resources",
	"hcs acl role unassign --autodelete":             "remove a user or group that has no role left with hcs acl user delete or hcs acl group delete",
	"hcs stonith update-scsi-devices --skip-offline": "a node that is offline registers with the disks when it joins",
	"hcs config export --corosync_conf":              "hcs cluster import FILE reads a corosync.conf",
	"hcs status --corosync_conf":                     "hcs cluster import FILE reads a corosync.conf",
	"hcs node list --corosync_conf":                  "hcs cluster import FILE reads a corosync.conf",
	"hcs alert recipient add --force":                oneRecipient,
	"hcs alert recipient update --force":             oneRecipient,
	"hcs config restore --local":                     "the nodes share one configuration, so a restore on any node reaches all",
	"hcs resource config --groups":                   "hcs resource group list shows them",
}

// Option says what there is instead of an option that a command does not have, "" when nothing is known.
func Option(command, option string) string {
	if answer := options[command+" "+option]; answer != "" || option != "--output-format" {
		return answer
	}
	return "--json prints it for programs; hcs config export prints the configuration as a file that hcs apply reads"
}
