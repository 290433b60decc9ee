package matrix

import (
	"fmt"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// These events are gray failures: a part of a node or of the network fails for a while, and the rest keeps working.

var (
	highLatency = fabric.Impairment{Delay: blip, Jitter: blip / 5}
	heavyLoss   = fabric.Impairment{Loss: 0.4}
	smallMTU    = fabric.Impairment{MTU: 1200}
	firewall    = fabric.Impairment{Loss: 1, OnlyTCP: true}
)

// hangDaemon stops one process, as a deadlock or a page fault on a hung disk does.
func hangDaemon(d daemon, span time.Duration) action {
	return func(r *rig, n *lab.Node) {
		if (d == corosyncd || r.sbd != noSBD) && r.justifiesFence(span) { // the sbd watcher needs all daemons
			r.takeOut(n)
		}
		pid := r.signalProcess(n, r.stack.processes[d], syscall.SIGSTOP)
		r.sleep(span)
		_ = syscall.Kill(pid, syscall.SIGCONT) // its supervisor may have replaced it
	}
}

func degradeNetwork(how fabric.Impairment, span time.Duration) action {
	return func(r *rig, n *lab.Node) {
		r.impairPaths(n, how)
		r.sleep(span)
		r.healNetwork()
	}
}

// blockTCP passes only heartbeats, for longer than a crmd may be silent.
func blockTCP(r *rig, n *lab.Node) {
	if r.takeOut(n); len(r.listRunning()) == 2 { // the fault is symmetric
		r.takeOut(r.nodes...)
	}
	degradeNetwork(firewall, 4*long)(r, n)
}

// cutOnePath separates two nodes that all others still reach. One of the two has to leave.
func cutOnePath(r *rig, n *lab.Node) {
	peer := r.findPeer(n)
	r.takeOut(n)
	r.takeOut(peer)
	if r.remote != nil {
		r.disrupt(r.remote) // a host that loses quorum applies no-quorum-policy there
	}
	r.dropTrafficBetween(n, peer, inbound|outbound)
	r.sleep(2 * long)
	r.healNetwork()
}

// restartNetwork takes the interface down and removes its addresses, including the service's.
func restartNetwork(r *rig, n *lab.Node) {
	r.disrupt(n)
	nic := r.lab.Net.NIC(0)
	r.tryRun(n, fmt.Sprintf("ip addr flush %[1]s; ip link set %[1]s down; sleep 2; "+
		"ip link set %[1]s up; ip addr add %[2]s/%[3]d dev %[1]s", nic, n.Addr(0), r.lab.Net.Bits()))
}

// dropFlows silently drops a node's TCP connections to the other machines for good, as a firewall does that has lost
// its state. New connections work.
func dropFlows(r *rig, n *lab.Node) {
	for _, peer := range r.lab.Nodes() {
		r.tryRun(n, fmt.Sprintf(`ss -Htn state established dst %s | while read _ _ from to; do
			ip rule add to %[1]s ipproto tcp sport ${from##*:} dport ${to##*:} blackhole; done`, peer.Addr(0)))
	}
	r.sleep(4 * long)
}

// exhaustPorts lets a node open no new outgoing connection.
func exhaustPorts(r *rig, n *lab.Node) {
	const setting = "/proc/sys/net/ipv4/ip_local_reserved_ports"
	r.mustRun(n, "echo 32768-60999 >"+setting)
	r.sleep(4 * long)
	r.tryRun(n, "echo >"+setting)
}

// exhaustDescriptors lets a node's daemons open no file or socket, as a full file table does.
func exhaustDescriptors(r *rig, n *lab.Node) { r.limitDaemons(n, unix.RLIMIT_NOFILE, 3) }

// exhaustMemory imitates the commit limit of vm.overcommit_memory=2, which leaves root 8 MiB. Each agent gets that
// much, and the daemons nothing.
func exhaustMemory(r *rig, n *lab.Node) { r.limitDaemons(n, unix.RLIMIT_DATA, 8<<20) }

func (r *rig) limitDaemons(n *lab.Node, resource int, value uint64) {
	for _, name := range r.stack.processes {
		var limit unix.Rlimit
		pid := r.signalProcess(n, name, 0)
		r.must(unix.Prlimit(pid, resource, nil, &limit))
		r.must(unix.Prlimit(pid, resource, &unix.Rlimit{Cur: value, Max: limit.Max}, nil))
		defer func() { _ = unix.Prlimit(pid, resource, &limit, nil) }() // it may have exited
	}
	r.sleep(2 * long)
}

// exhaustPIDs leaves a node room for only so many more processes and threads, as an application's thread leak does.
func exhaustPIDs(spare int, span time.Duration) action {
	return func(r *rig, n *lab.Node) {
		if span > time.Minute {
			r.takeOut(n)
		}
		cgroup, err := room.CreatePidsCgroup()
		r.must(err)
		defer cgroup.Close()
		processes, _ := n.Processes() // fails only while the node is losing power
		for i, p := range processes {
			if i > 0 && p.Name != "matrix-workload" { // like the lab's init, it would crash for lack of a thread
				_ = os.WriteFile(cgroup.Name()+"/cgroup.procs", fmt.Append(nil, p.PID), 0) // it may have exited
			}
		}
		limit := "0" // the leak also takes what others release
		if spare > 0 {
			limit = fmt.Sprintf("$(($(cat pids.current) + %d))", spare)
		}
		r.must(runInRoom(`cd "$1" && echo `+limit+" >pids.max", cgroup.Name()))
		r.sleep(span)
		r.must(os.WriteFile(cgroup.Name()+"/pids.max", []byte("max"), 0))
	}
}

// upgradeInParallel restarts each daemon on all nodes at once, as configuration management does by default.
func upgradeInParallel(r *rig, _ *lab.Node) {
	for _, d := range []daemon{corosyncd, fenced, crmd} {
		old := map[*lab.Node]int{}
		for _, n := range r.listRunning() {
			old[n] = r.signalProcess(n, r.stack.processes[d], syscall.SIGTERM)
		}
		for n, pid := range old {
			r.awaitSuccessor(n, d, pid)
		}
	}
}

// fillRunDirectories lets a runaway writer take all space in /run. The workload keeps its files elsewhere.
func fillRunDirectories(r *rig) {
	for _, n := range r.nodes {
		r.mustRun(n, `set -e; cp -a /run/matrix /var; mount --bind /var/matrix /run/matrix
			mount -o remount,size=16M /run; ! cat /dev/zero >/run/ballast
			setsid sh -c 'while [ -s /run/ballast ]; do cat /dev/zero; sleep 0.1; done' >>/run/ballast 2>&- &`)
		r.atRepair(func() { r.tryRun(n, "rm -f /run/ballast") })
	}
}

// fillAllStorage leaves a node no place for its raft log. It cannot follow a re-bootstrap, and is then fenced.
func fillAllStorage(r *rig, n *lab.Node) {
	r.disrupt(n)
	fillRunDirectories(r)
	r.fillDisk(n)
}

// failRecords makes crmd's records of operations unwritable, as a /run without inodes does. If crmd then exits during
// an operation, only a fence is safe.
func failRecords(r *rig, n *lab.Node) {
	const dir = "/run/holdfast/crmd/started"
	r.harm(n)
	r.mustRun(n, fmt.Sprintf("mkdir -p %s && mount --bind -o ro %[1]s %[1]s", dir))
	r.atRepair(func() { r.tryRun(n, "umount "+dir) })
}

// loseArbiterVote costs quorum if a node is down.
func (r *rig) loseArbiterVote() {
	if len(r.listRunning()) < len(r.nodes) {
		r.disruptByLeaving(r.arbiter)
	}
}

func pauseArbiter(r *rig, _ *lab.Node) {
	r.loseArbiterVote()
	r.must(r.arbiter.Freeze())
	r.sleep(2 * long)
	r.must(r.arbiter.Thaw())
}

func cutArbiterPath(r *rig, n *lab.Node) {
	r.loseArbiterVote()
	r.dropTrafficBetween(n, r.arbiter, inbound|outbound)
	r.sleep(2 * long)
	r.healNetwork()
}

// losePackets drops a fifth of the frames on every path, until the repair or the end of a network event.
func losePackets(r *rig) {
	for _, n := range r.lab.Nodes() {
		r.impairPaths(n, fabric.Impairment{Loss: 0.2})
	}
	r.atRepair(r.healNetwork)
}

// impairPaths impairs both directions between a node and all other machines.
func (r *rig) impairPaths(n *lab.Node, how fabric.Impairment) {
	for _, peer := range r.lab.Nodes() {
		if peer != n {
			r.impairPath(n, peer, how)
			r.impairPath(peer, n, how)
		}
	}
}

// lagNode gives a node's paths a round-trip time just above the token, until the repair or the end of a network event.
func lagNode(r *rig, n *lab.Node) {
	r.impairPaths(n, highLatency)
	r.atRepair(r.healNetwork)
}

// breakClusterFiles leaves a syntax error in each node's cluster file, as a faulty template does. Nobody corrects it.
func breakClusterFiles(r *rig) {
	for _, n := range r.nodes {
		r.mustRun(n, "echo 'token =' >>/etc/holdfast/cluster.toml")
	}
}

// loseNameServer destroys a node together with the name server, as when both are guests of one hypervisor.
func loseNameServer(r *rig, n *lab.Node) {
	r.sleep(short) // each node has checked the fence devices
	for _, node := range r.listRunning() {
		r.tryRun(node, fmt.Sprintf(`echo nameserver %s >/var/resolv.conf; mount --bind /var/resolv.conf /etc/resolv.conf
			grep -vw %s /etc/hosts >/var/hosts; mount --bind /var/hosts /etc/hosts`,
			n.Addr(0), r.lab.Nodes()[len(r.lab.Nodes())-1].Name))
	}
	destroyNode(r, n)
}
