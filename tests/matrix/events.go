package matrix

import (
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
)

// event is a row of the third table. Its name is the family followed by the variant.
type event struct {
	family, variant string
	// inject returns when the fault is over. Its node is the DC, or with onOther another node that runs the daemons.
	inject action
	traits trait
}

type action func(*rig, *lab.Node)

// trait is a set of requirements of an event.
type trait uint

const (
	onOther       trait = 1 << iota // acts on a node that is not the DC
	needsPair                       // needs two nodes that run the daemons
	needsAll                        // needs all nodes to run the daemons
	holdfastOnly                    // has no counterpart in the lab's Pacemaker
	slowBMCs                        // fencing goes through slow Redfish BMCs on the cluster network
	onRemote                        // acts on the remote node
	snapshots                       // needs a snapshot of each state disk
	needsSBD                        // acts on the sbd watcher
	needsArbiter                    // acts on the quorum device
	needsDatabase                   // acts on PostgreSQL
	dataVolume                      // needs the database on a file system of its own
	dataDevice                      // hangs the block device of that file system
	withoutSBD                      // would let every watchdog expire
	needsVM                         // acts on the storage of the virtual machine
	needsBundle                     // acts on a container
	losesPower                      // is the failure that hcs doctor forecasts
)

func (e event) String() string   { return e.family + e.variant }
func (e event) has(t trait) bool { return e.traits&t != 0 }

const (
	blip  = 500 * time.Millisecond
	short = 3 * time.Second
	long  = 15 * time.Second
	// tolerance is the default token and grace period. A shorter interruption justifies no fence.
	tolerance = 8 * time.Second
	offFor    = 8 * time.Second
)

var events = append(expandTargets([]event{
	{"kill-crmd", "", killDaemon(crmd), 0},
	{"kill-fenced", "", killDaemon(fenced), 0},
	{"kill-corosyncd", "", killDaemon(corosyncd), holdfastOnly},
	{"restart-crmd", "", restartDaemon(crmd), holdfastOnly},
	{"restart-fenced", "", restartDaemon(fenced), holdfastOnly},
	{"restart-corosyncd", "", restartDaemon(corosyncd), holdfastOnly},
	{"restart-corosyncd", "-beside-pause", restartBesidePause, holdfastOnly | needsPair},
	{"power", "-beside-restart", restartBesideCrash, holdfastOnly | needsAll},
	{"power", "-in-turn", cyclePowerInTurn, needsPair},
	{"power", "-cut", cyclePower(offFor), losesPower},
	{"power", "-reset", cyclePower(0), losesPower},
	{"power", "-loss", destroyNode, needsAll | losesPower},
	{"pause", "-0.5s", pauseNode(blip), 0},
	{"pause", "-3s", pauseNode(short), 0},
	{"pause", "-15s", pauseNode(long), 0},
	{"partition", "-0.5s", isolateNode(blip, inbound|outbound), needsPair},
	{"partition", "-3s", isolateNode(short, inbound|outbound), needsPair},
	{"partition", "-15s", isolateNode(long, inbound|outbound), needsPair},
	{"partition", "-inbound", isolateNode(long, inbound), needsPair},
	{"partition", "-outbound", isolateNode(long, outbound), needsPair},
	{"partition", "-gradual", isolateGradually, needsPair},
	{"partition", "-flapping", flapLink, needsPair},
	{"hang", "-corosyncd-3s", hangDaemon(corosyncd, short), holdfastOnly},
	{"hang", "-corosyncd-15s", hangDaemon(corosyncd, long), holdfastOnly},
	{"hang", "-crmd-15s", hangDaemon(crmd, long), 0},
	{"hang", "-crmd-45s", hangDaemon(crmd, 3*long), 0},
	{"hang", "-fenced-45s", hangDaemon(fenced, 3*long), 0},
	{"network", "-loss", degradeNetwork(heavyLoss, 4*long), needsPair},
	{"network", "-latency", degradeNetwork(highLatency, 4*long), needsPair},
	{"network", "-mtu", degradeNetwork(smallMTU, 4*long), needsPair},
	{"network", "-firewall-15s", degradeNetwork(firewall, long), needsPair},
	{"network", "-firewall-60s", blockTCP, needsPair},
	{"network", "-one-path", cutOnePath, needsPair},
	{"network", "-restart", restartNetwork, 0},
	{"link", "-down", degradeLink(inbound|outbound, blackHole), needsPair},
	{"link", "-inbound", degradeLink(inbound, blackHole), needsPair},
	{"link", "-loss", degradeLink(inbound|outbound, heavyLoss), needsPair},
	{"link", "-mtu", degradeLink(inbound|outbound, smallMTU), needsPair},
	{"link", "-firewall", degradeLink(inbound|outbound, firewall), needsPair},
	{"link", "-in-turn-3s", alternateLinks(short), needsPair},
	{"link", "-in-turn-15s", alternateLinks(long), needsPair},
	{"host", "-descriptors", exhaustDescriptors, 0},
	{"host", "-no-pids", exhaustPIDs(0, 2*long), 0},
	{"host", "-no-pids-150s", exhaustPIDs(0, 10*long), 0},
	{"host", "-few-pids", exhaustPIDs(2, 2*long), 0},
	{"host", "-few-pids-start", startWithFewPIDs, 0},
	{"host", "-memory", exhaustMemory, 0},
	{"network", "-stale-flows", dropFlows, needsPair},
	{"host", "-ports", exhaustPorts, needsPair},
	{"host", "-agents", replaceAgents, 0},
	{"host", "-empty-agent", truncateAgent, needsPair},
	{"link", "-cable", pullCable, needsAll},
	{"arbiter", "-path", cutArbiterPath, needsArbiter},
	{"clock", "-back", stepClock(-time.Hour), holdfastOnly},
	{"clock", "-forward", stepClock(time.Hour), holdfastOnly},
	{"restore", "", restoreNode, snapshots | needsPair},
	{"restart-stack", "", restartStack, 0},
	{"stop-units", "", stopUnits, needsSBD},
	{"maintenance-stop", "", stopInMaintenance, needsPair | holdfastOnly},
	{"unmanaged-stop", "", stopAllUnmanaged, needsSBD | needsAll},
	{"database", "-crash", crashDatabase, needsDatabase},
	{"database", "-child-crash", crashChild, needsDatabase},
	{"database", "-hang", hangDatabase, needsDatabase},
	{"database", "-disk-readonly", writeProtectDataDisk, needsDatabase},
	{"database", "-disk-hung", hangDataDisk, needsDatabase | dataVolume},
	{"database", "-disk-path-lost", hangDataDisk, needsDatabase | dataVolume | dataDevice},
	{"database", "-disk-full", fillDataDisk, needsDatabase | dataVolume},
	{"database", "-programs", hidePrograms, needsDatabase},
	{"database", "-user", hideUser, needsDatabase},
	{"database", "-hosts", hideHostNames, needsDatabase},
	{"database", "-firewall", blockReplication, needsDatabase | needsPair},
	{"database", "-socket", breakServer("rm /tmp/.s.PGSQL.*"), needsDatabase},
	{"database", "-ipc", breakServer("rm /dev/shm/PostgreSQL.*; ipcrm -a"), needsDatabase},
	{"database", "-pidfile", breakServer("rm postmaster.pid"), needsDatabase},
	{"database", "-smart-stop", breakServer("kill $(head -1 postmaster.pid)"), needsDatabase},
	{"database", "-renamed", renameDataDirectory, needsDatabase},
	{"database", "-permissions", breakPermissions, needsDatabase},
	{"database", "-replication-hang", hangReplication, needsDatabase | needsPair},
	{"database", "-catalog-lock", lockCatalog, needsDatabase},
	{"database", "-terminate", terminateSessions, needsDatabase},
	{"database", "-replay-paused", pauseReplay, needsDatabase},
	{"database", "-connections", fillConnections, needsDatabase},
	{"container", "-crash", crashContainer, needsBundle},
	{"container", "-hang-3s", hangContainer(short), needsBundle},
	{"container", "-hang-45s", hangContainer(3 * long), needsBundle},
	{"container", "-firewall-3s", blockControlPort(short), needsBundle},
	{"container", "-firewall-150s", blockControlPort(10 * long), needsBundle},
	{"standby", "", enterStandby, 0},
}), []event{
	{"upgrade", "", upgradePackages, holdfastOnly},
	{"upgrade", "-parallel", upgradeInParallel, holdfastOnly | needsPair},
	{"arbiter", "-pause", pauseArbiter, needsArbiter},
	{"blackout", "-together", cycleAllPower(func(_, _ *lab.Node) bool { return true }), 0},
	{"blackout", "-dc-first", cycleAllPower(func(n, dc *lab.Node) bool { return n == dc }), needsPair},
	{"blackout", "-dc-last", cycleAllPower(func(n, dc *lab.Node) bool { return n != dc }), needsPair},
	{"blackout", "-late-agents", bootWithoutAgents, 0},
	{"blackout", "-late-data", bootWithoutData, needsDatabase},
	{"blackout", "-late-programs", bootWithoutPrograms, needsDatabase},
	{"blackout", "-late-log", bootWithoutLog, needsDatabase},
	{"blackout", "-late-memory", bootWithoutMemory, needsDatabase},
	{"bmc", "-partition-0.5s", failSwitch(blip), slowBMCs | holdfastOnly},
	{"bmc", "-partition-3s", failSwitch(short), slowBMCs | holdfastOnly},
	{"bmc", "-partition-15s", failSwitch(long), slowBMCs | holdfastOnly},
	{"bmc", "-partition-self-fence", failSwitchWithSelfFencing, slowBMCs | holdfastOnly | needsAll},
	{"bmc", "-partition-second-level", failSwitchWithSecondLevel, slowBMCs | holdfastOnly | needsAll},
	{"bmc", "-pause-0.5s", pauseNode(blip), slowBMCs | holdfastOnly | onOther},
	{"bmc", "-pause-3s", pauseNode(short), slowBMCs | holdfastOnly | onOther},
	{"bmc", "-pause-15s", pauseNode(long), slowBMCs | holdfastOnly | onOther},
	{"bmc", "-dns-loss", loseNameServer, slowBMCs | holdfastOnly | onOther | needsAll | losesPower},
	{"bmc", "-mutual-fence", fenceMutually, slowBMCs | holdfastOnly | needsPair},
	{"mutual-fence", "", fenceMutually, needsPair},
	{"pause", "-all", pauseAll, withoutSBD},
	{"stop-failure", "", failStop, 0},
	{"restore", "-all-but-dc", restoreOthers, snapshots | needsPair},
	{"remote", "-power-cut", cyclePower(offFor), onRemote | losesPower},
	{"remote", "-pause-3s", pauseNode(short), onRemote},
	{"remote", "-pause-15s", pauseNode(long), onRemote},
	{"remote", "-partition-3s", isolateNode(short, inbound|outbound), onRemote},
	{"remote", "-partition-15s", isolateNode(long, inbound|outbound), onRemote},
	{"remote", "-kill", killRemoteDaemon, onRemote},
	{"connection", "-path", cutPathFromOwner, onRemote},
	{"connection", "-disable", disableConnection, onRemote},
	{"connection", "-delete-blackout", deleteConnectionInBlackout, onRemote},
	{"refresh", "", func(r *rig, n *lab.Node) { r.administer(n, "resource refresh") }, 0},
	{"switchover", "", switchOver, needsDatabase | needsPair},
	{"database", "-disks-hung", hangStorageArray, needsDatabase | dataVolume},
	{"database", "-disks-path-lost", hangStorageArray, needsDatabase | dataVolume | dataDevice},
	{"database", "-disks-full", fillAllDataDisks, needsDatabase | dataVolume},
	{"database", "-restart", restartDatabase, needsDatabase},
	{"database", "-reinit", reinitReplica, needsDatabase | needsPair},
	{"standby", "-revoked", revokeStandby, needsVM},
	{"restart-stack", "-target-in-maintenance", restartTargetInMaintenance, needsVM | holdfastOnly},
	{"container", "-crash-all", crashAllContainers, needsBundle},
	{"cleanup", "", cleanUpFailure, 0},
	{"remove", "", removeOwner, holdfastOnly},
	{"configure", "", changeParameter, 0},
}...)

// expandTargets makes two events of each row: one on the DC, and one elsewhere.
func expandTargets(rows []event) []event {
	var all []event
	for _, e := range rows {
		all = append(all, event{e.family, e.variant + "-dc", e.inject, e.traits},
			event{e.family, e.variant + "-other", e.inject, e.traits | onOther})
	}
	return all
}

func killDaemon(d daemon) action {
	return func(r *rig, n *lab.Node) {
		r.harm(n)
		r.replaceDaemon(n, d, syscall.SIGKILL)
	}
}

func restartDaemon(d daemon) action {
	return func(r *rig, n *lab.Node) { r.replaceDaemon(n, d, syscall.SIGTERM) }
}

// restartStack shuts a node down cleanly and starts it again. A degraded cluster may delay that until its repair.
func restartStack(r *rig, n *lab.Node) {
	if !r.isInMaintenance {
		r.disruptByLeaving(n)
	}
	var isDone atomic.Bool
	r.background.Go(func() {
		out, err := r.runScript(n, r.stack.stop+"; "+r.stack.start, setupTimeout)
		r.logf("restarted the stack of %s: %s %v", n.Name, out, err)
		r.remedies.Clear()
		isDone.Store(true)
	})
	r.poll(restartLimit, isDone.Load)
}

// stopUnits ends the daemons and then the sbd watcher, as systemd does when it cannot stop the resources.
func stopUnits(r *rig, n *lab.Node) {
	r.takeOut(n)
	r.terminateDaemons(n)
	r.mustRun(n, "kill $(cat /run/sbd.pid)")
	r.sleep(longDwell)
	cyclePower(0)(r, n)
}

// stopInMaintenance ends maintenance while a node that has left its services running is still stopped.
func stopInMaintenance(r *rig, n *lab.Node) {
	const setMaintenance = "crm_attribute -n maintenance-mode -v "
	r.takeOut(n)
	r.tryRun(n, setMaintenance+"true")
	r.atRecovery(setMaintenance + "false")
	r.stopStack(n)
	r.tryOnAnyNode(func(other *lab.Node) bool { return other != n && r.tryRun(other, setMaintenance+"false") })
	r.sleep(long)
	cyclePower(0)(r, n)
}

// stopAllUnmanaged stops the cluster while its resources are unmanaged, n last. The other nodes reboot, and manage the
// resources again without n.
func stopAllUnmanaged(r *rig, n *lab.Node) {
	const setManaged = "crm_attribute -t rsc_defaults -n is-managed -v "
	others := slices.DeleteFunc(r.listRunning(), func(other *lab.Node) bool { return other == n })
	r.takeOut(r.nodes...)
	r.tryRun(n, setManaged+"false")
	r.atRecovery(setManaged + "true")
	for _, node := range append(others, n) {
		r.stopStack(node)
	}
	r.cutPower(others...)
	r.restorePower(others...)
	r.poll(long, func() bool { return r.tryRun(others[0], setManaged+"true") })
	r.sleep(4 * long) // dc-deadtime, and the startup fence
	cyclePower(0)(r, n)
}

// stopStack shuts a node down cleanly, and then ends its sbd watcher, as systemd does.
func (r *rig) stopStack(n *lab.Node) {
	r.tryRun(n, r.stack.stop+" && { [ ! -e /run/sbd.pid ] || kill $(cat /run/sbd.pid); }")
}

// upgradePackages restarts the daemons as the package's postinstall script does, node by node.
func upgradePackages(r *rig, _ *lab.Node) {
	for _, n := range r.listRunning() {
		for _, d := range []daemon{corosyncd, fenced, crmd} {
			restartDaemon(d)(r, n)
		}
	}
}

func cyclePower(span time.Duration) action {
	return func(r *rig, n *lab.Node) {
		r.cutPower(n)
		r.sleep(span)
		r.restorePower(n)
	}
}

func destroyNode(r *rig, n *lab.Node) {
	r.lost.add(n)
	r.cutPower(n)
}

// cycleAllPower cuts the power of all nodes, and restores it in two waves.
func cycleAllPower(returnsFirst func(n, dc *lab.Node) bool) action {
	return func(r *rig, dc *lab.Node) {
		nodes := slices.DeleteFunc(slices.Clone(r.nodes), r.unplugged.has)
		r.cutPower(nodes...)
		for _, n := range nodes {
			if returnsFirst(n, dc) {
				r.restorePower(n)
			}
		}
		r.sleep(offFor)
		r.restorePower(slices.DeleteFunc(nodes, func(n *lab.Node) bool { return returnsFirst(n, dc) })...)
	}
}

// justifiesFence reports whether an interruption may end in a fence. In maintenance, only a watchdog ends a node.
func (r *rig) justifiesFence(span time.Duration) bool {
	return span >= tolerance && (!r.isInMaintenance || r.sbd != noSBD)
}

func pauseNode(span time.Duration) action {
	return func(r *rig, n *lab.Node) {
		if r.justifiesFence(span) {
			r.takeOut(n)
		}
		r.freezeNode(n)
		r.sleep(span)
		r.thawNode(n)
	}
}

// stepClock also crashes the service, because a wrong clock shows only in results that are recorded afterwards.
func stepClock(offset time.Duration) action {
	return func(r *rig, n *lab.Node) {
		r.shiftClock(n, offset)
		r.crashApplication()
	}
}

func restoreNode(r *rig, n *lab.Node) {
	r.cutPower(n)
	r.restoreSnapshot(n)
	r.restorePower(n)
}

// restoreOthers lets the restored nodes start before the DC, which has the newer configuration.
func restoreOthers(r *rig, dc *lab.Node) {
	nodes := r.listRunning()
	r.cutPower(nodes...)
	for _, n := range nodes {
		if n != dc {
			r.restoreSnapshot(n)
			r.restorePower(n)
		}
	}
	r.sleep(offFor)
	r.restorePower(dc)
}

func enterStandby(r *rig, n *lab.Node) {
	r.disrupt(n)
	r.administer(n, "node standby "+n.Name)
	r.atRecovery("crm_attribute -N " + n.Name + " -n standby -v off")
}

// cleanUpFailure first crashes the service, so that there is a failure to clean up.
func cleanUpFailure(r *rig, n *lab.Node) {
	r.crashApplication()
	r.sleep(monitorInterval)
	r.administer(n, "resource cleanup")
}

func changeParameter(r *rig, n *lab.Node) {
	r.disrupt(r.lab.Nodes()...) // including the remote node
	r.administer(n, "resource update app release=2")
}

// removeOwner tries to remove the owner in whatever state it is. The cluster may refuse.
func removeOwner(r *rig, n *lab.Node) {
	r.disrupt(r.owner)
	if r.administer(n, "node remove --yes "+r.owner.Name) {
		r.lost.add(r.owner)
	}
}
