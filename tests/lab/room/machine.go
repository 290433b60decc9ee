package room

// Machine describes a node to the node's process 1. It is sent as a line of JSON.
type Machine struct {
	Name string
	Boot int // how often the node has been switched on, including this time
	// Dir contains the node's files in disk/ (its own changes, which survive a power cut), work/ and root/.
	Dir string
	// Layer is a directory tree that is laid over the machine's /usr, /etc and so on. It contains the software under test.
	Layer string
	// Shared is the directory that all nodes see as /run/lab.
	Shared string
	// Console is the file for the output of the command.
	Console string
	Binds   []Bind
	// Command starts the node's stack. Without it, the node has only its process 1.
	Command []string
	Env     []string
	// Cgroup is the directory of the node's cgroup. If it is set, process 1 becomes systemd and Command is unused.
	Cgroup string
}

// Systemd is the path of the real systemd.
const Systemd = "/lib/systemd/systemd"

// Bind makes a directory of the room visible in the node.
type Bind struct{ From, To string }
