package matrix

import "time"

// daemon is one of the three daemons of a node.
type daemon string

const (
	corosyncd daemon = "corosyncd"
	fenced    daemon = "fenced"
	crmd      daemon = "crmd"
)

// stack has what differs between Holdfast and Pacemaker. Everything else uses the drop-in commands.
type stack struct {
	peer bool
	cli  string
	// supervisor and processes are process names as the kernel truncates them.
	supervisor string
	processes  map[daemon]string
	// membership is the program that makes a node a member.
	membership string
	// start, stop and terminate are scripts. terminate ends the daemons without stopping the resources.
	start, stop, terminate string
	stateDir, logFile      string
	addressAgent           string
	// recoveryLimit is how long the cluster may take to recover after the faults have ended.
	recoveryLimit time.Duration
}

var holdfastStack = stack{
	cli:        "hcs",
	supervisor: "hcs",
	processes:  map[daemon]string{corosyncd: "corosyncd", fenced: "fenced", crmd: "crmd"},
	membership: "corosyncd",
	start:      "hcs cluster start",
	stop:       "hcs cluster stop",
	terminate: `for d in crmd fenced corosyncd; do
		kill $(pidof $d) || exit; while pidof -q $d; do sleep 0.1; done; sleep 0.5; done`,
	stateDir:      "/var/lib/holdfast",
	logFile:       "/var/lib/holdfast/node.log",
	addressAgent:  `provider="holdfast" type="vip"`,
	recoveryLimit: 90 * time.Second,
}

var pacemakerStack = stack{
	peer:          true,
	cli:           "pcs",
	supervisor:    "pacemakerd",
	processes:     map[daemon]string{fenced: "pacemaker-fence", crmd: "pacemaker-contr"},
	membership:    "corosync",
	start:         "lab-stack start",
	stop:          "lab-stack stop",
	terminate:     "kill -9 $(pgrep ^pacemaker); kill $(pidof corosync)",
	stateDir:      "/var/lib/pacemaker",
	logFile:       "/var/log/pacemaker/pacemaker.log",
	addressAgent:  `provider="heartbeat" type="IPaddr2"`,
	recoveryLimit: 150 * time.Second,
}
