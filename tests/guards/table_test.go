// Package guards checks that a test notices the removal of each safety guard of the real daemons.
package guards

// guard is a safety check, the edit that removes it, and the test that must then fail.
type guard struct {
	name string
	// text occurs exactly once in file. Its replacement must compile.
	file, text, replacement string
	// test is a top-level test in the directory pkg, which "make test-all" runs.
	pkg, test string
}

var guards = []guard{
	{"crmd refuses actions with a stale view",
		"crmd/operations.go", "v != nil && v.Stale", "v != nil && false",
		"crmd", "TestActions_AreRefusedWhileTheViewIsStale"},
	{"crmd runs nothing after being fenced",
		"crmd/operations.go", "if o.fenced {", "if false {",
		"crmd", "TestActions_DoNotRunOnAFencedNode"},
	{"crmd acknowledges only recorded reports",
		"crmd/reports.go", "err == nil && !ok", "false && !ok",
		"crmd", "TestReports_AreNotAcknowledgedUnlessRecorded"},
	{"crmd refuses a DC that is not a member",
		"crmd/enlist.go", " || !hasMember(v, in.DC)", "",
		"crmd", "TestJoin_IsRefusedToADCOutsideTheView"},
	{"crmd tells its controller of another DC",
		"crmd/enlist.go", "e.control.step(time.Now(), controller.Enticed(e.node, in.DC))", "_ = time.Now()",
		"crmd", "TestJoin_ADCThatFollowsAnotherDropsItsOwnNode"},
	{"crmd counts a missing unit as stopped only if it is down",
		"crmd/executor/systemd/unit.go", "confirmDown(ctx, conn, unit), err", "err",
		"crmd/executor/systemd", "TestStop_RefusedForAnActiveUnitIsNoSuccess"},
	{"crmd recalls the operations that its restart has interrupted",
		"crmd/wire.go", "d.worker.Recall(resources)", "_ = resources",
		"tests/matrix", "TestCells"},
	{"crmd stops nothing before a related probe",
		"crmd/controller/internal/evidence/evidence.go", "d.orderAfterProbes()", "",
		"crmd", "TestSlowProbe_StopsNothing"},
	{"the store talks raft only within one epoch",
		"crmd/store/handshake.go", "peer.Epoch != own {", "false {",
		"crmd/store", "TestEpoch_ReturningMajorityCannotDeposeTheSurvivor"},
	{"the store notices restored disks",
		"crmd/store/repair.go", "!i.lacksEntry(server.Applied) && !i.reusesPosition(server.Last, term)", "true",
		"crmd/store", "TestRepair_RestoredMajorityTakesTheLaterConfiguration"},
	{"the store keeps applied entries",
		"crmd/store/inbox.go", "i.replacesApplied(cmd.Entries)", "false",
		"crmd/store", "TestInbox_KeepsAppliedEntries"},
	{"the store compares digests",
		"crmd/store/repair.go", "len(differing) == 0", "true",
		"crmd/store", "TestAudit_MajorityRepairsTheOddReplica"},
	{"the store verifies checksums",
		"crmd/store/disk/log.go", "verifyEntry(index, log)", "nil",
		"crmd/store", "TestDamage_NeverBecomesTheConfiguration"},
	{"the store counts no answer of a volatile voter",
		"crmd/store/handshake.go", "peer.Volatile && i.isVoter(peer.Node)", "false",
		"crmd/store", "TestFallback_VolatileVoterCommitsNothing"},

	{"fenced fences nobody with a stale view",
		"fenced/plan/execute.go", "f.view != nil && f.view.Stale", "false",
		"fenced", "TestView_NobodyIsFencedWhileItIsStale"},
	{"fenced confirms only a node that reads off",
		"fenced/plan/device/result.go", "case r.Status == lrm.Done && r.RC == 2:", "case true:",
		"fenced", "TestFence_FailureNamesTheCause"},

	{"corosyncd sends no leave message while resources run",
		"corosyncd/daemon.go", "d.interrupted.Store(true)", "d.interrupted.Store(true); goodbye = true",
		"tests/simnet", "TestDaemon_SaysNoGoodbyeWhileResourcesRun"},
	{"corosyncd sends no leave message after crmd has died",
		"corosyncd/daemon.go", " || d.mayRunResources()", "",
		"tests/simnet", "TestDaemon_SendsNoLeaveMessageAfterCRMDHasDied"},
	{"corosyncd refuses to leave while resources run",
		"corosyncd/api.go", `r.URL.Query().Get("veto") == "1"`, "false",
		"tests/simnet", "TestDaemon_CanBeKeptFromLeaving"},
	{"corosyncd keeps a live member against its clone",
		"corosyncd/engine/packet.go", "!e.admitIncarnation(now, p, in)", "false",
		"corosyncd/engine", "TestClone_DoesNotDisplaceALiveMember"},
	{"corosyncd reclaims its address from a clone",
		"corosyncd/knock.go", "d.announceAddresses(k.from)", "",
		"tests/failover", "TestClonedMachine_FencesNobodyAndStartsNothing"},

	{"sbd distrusts a stale view",
		"sbd/guard/health.go", "case v.Stale:", "case false:",
		"sbd/guard", "TestStack_MembersVerdicts"},
	{"sbd distrusts a member that is being fenced",
		"sbd/guard/health.go", `s.condemned(ctx, &c); by != ""`, "s.condemned(ctx, &c); false",
		"sbd/guard", "TestStack_AMemberThatIsBeingFencedIsNotHealthy"},
	{"sbd obeys a fence message from before its restart",
		"sbd/guard/disk.go", "g.Restarted && box.Message.Ends()", "false",
		"sbd/guard", "TestStart_WithAMessageOfBefore"},
}
