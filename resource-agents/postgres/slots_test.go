package postgres

import "testing"

// The slots of other programs were missing on the new primary, and filled the disk of the former one.
func TestSlots_FollowThePrimary(t *testing.T) {
	c := newCluster(t, "wal_level=logical\nhot_standby_feedback=on\n", nodeA, nodeB)
	const names = "select string_agg(slot_name, ' ' order by slot_name) " +
		"from pg_replication_slots where slot_name !~ 'holdfast'"
	c.ask(nodeA, "select pg_create_logical_replication_slot('changes', 'pgoutput')")
	c.ask(nodeA, "select pg_create_physical_replication_slot('backup', true)")
	c.ask(nodeB, "select pg_create_physical_replication_slot('cascade', true)")
	c.awaitAnswer(nodeB, names, "backup cascade")
	c.run("pg_basebackup", "-D", c.other, "-h", nodeA, "-p", c.port, "-c", "fast", "--no-sync", "-R", "-S", "backup")
	c.startByHand(c.other, "-c restore_command= -c wal_receiver_status_interval=1")
	const holdsRows = "select xmin is not null from pg_replication_slots where slot_name = 'backup'"
	c.awaitAnswer(nodeA, holdsRows, "t")
	c.stop(c.other)
	c.must(nodeA, "demote")
	c.promote(nodeB)
	c.awaitAnswer(nodeA, names, "backup cascade")
	c.awaitAnswer(nodeA, holdsRows, "f") // or hot_standby_feedback would block VACUUM on the primary
	c.switchWAL(nodeB)
	position := c.ask(nodeB, "select end_lsn from pg_replication_slot_advance('backup', pg_current_wal_flush_lsn())")
	c.awaitAnswer(nodeA, "select restart_lsn from pg_replication_slots where slot_name = 'backup'", position)
	c.ask(nodeB, "select pg_drop_replication_slot('backup')")
	c.awaitAnswer(nodeA, names, "cascade")

	if c.readMajorVersion() < 17 {
		return // PostgreSQL has no failover slots
	}
	// A new logical slot would inherit the old xmin until the next feedback, and could not be synchronized.
	c.awaitAnswer(nodeB, "select coalesce(max(age(xmin)), 0) from pg_replication_slots", "0")
	c.params["settings"] = "sync_replication_slots=on"
	c.ask(nodeB, "select pg_create_logical_replication_slot('changes', 'pgoutput', failover => true)")
	c.awaitAnswer(nodeB, "show synchronized_standby_slots", slot(nodeA))
	c.awaitAnswer(nodeA, "select synced and not temporary from pg_replication_slots where slot_name = 'changes'", "t")
	c.powerOff(nodeB)
	c.promote(nodeA)
	c.expect(nodeA, names, "cascade changes")
	c.powerOn(nodeB)
	c.awaitAnswer(nodeB, "select synced from pg_replication_slots where slot_name = 'changes'", "t")
}

// Mirrors had taken a replica's last slots. After its promotion no replica could connect, and commits hung.
func TestMirrors_LeaveSlotsForTheMembers(t *testing.T) {
	c := newCluster(t, "max_replication_slots=4\n", nodeA, nodeB)
	c.ask(nodeB, "select pg_create_physical_replication_slot('cascade', true)")
	c.ask(nodeA, "select pg_create_physical_replication_slot('backup' || n, true) from generate_series(1, 2) n")
	c.must(nodeA, "monitor")
	wantText(t, "monitor", c.must(nodeB, "monitor"), "raise max_replication_slots by 1")
	c.must(nodeA, "demote")
	c.promote(nodeB)
	c.expect(nodeB, "select string_agg(slot_name, ' ' order by slot_name) from pg_replication_slots",
		archiveSlot+" backup1 cascade "+slot(nodeA))
}

// No connection ever uses these slots, so PostgreSQL invalidated them, and they held no WAL from then on.
func TestIdleSlots_AreRecreated(t *testing.T) {
	c := newCluster(t, "", nodeA)
	if c.readMajorVersion() >= 18 {
		c.alterSystem(nodeA, "idle_replication_slot_timeout", "1s")
	} else {
		c.alterSystem(nodeA, "max_slot_wal_keep_size", "0")
	}
	const status = "select wal_status from pg_replication_slots"
	c.awaitAnswer(nodeA, status, "reserved")
	c.awaitUnmonitored("the slot is invalidated", func() bool {
		c.switchWAL(nodeA)
		c.ask(nodeA, "checkpoint")
		return c.ask(nodeA, status) == "lost"
	})
	c.must(nodeA, "monitor")
	c.expect(nodeA, status, "reserved")
}

// A former primary kept this slot, which no session may drop, and its xmin blocked VACUUM on the new primary.
func TestConflictSlot_EndsWithThePrimaryRole(t *testing.T) {
	c := newCluster(t, "hot_standby_feedback=on\nwal_receiver_status_interval=1\n", nodeA, nodeB)
	if c.readMajorVersion() < 19 {
		t.Skip("needs PostgreSQL 19")
	}
	const count = "select count(*) from pg_replication_slots where slot_name = 'pg_conflict_detection'"
	c.ask(nodeA, "create subscription s connection '' publication p with (connect = false, retain_dead_tuples)")
	c.awaitAnswer(nodeA, count, "1")
	c.must(nodeA, "demote")
	c.promote(nodeB)
	c.awaitMembers(nodeA, nodeB)
	c.expect(nodeA, count, "0")
	c.awaitAnswer(nodeB, count, "1")
	c.ask(nodeB, "insert into t values (1)")
	c.awaitAnswer(nodeB, "select age(xmin) from pg_replication_slots where slot_name = "+quote(slot(nodeA)), "0")
}

// The manual asks for one slot for each other server, and one for the archive.
func TestCopy_NeedsNoFreeSlot(t *testing.T) {
	c := newCluster(t, "max_replication_slots=2\n", nodeA, nodeB)
	c.ask(nodeA, "insert into t values (1)")
	c.must(nodeB, "stop")
	c.run("rm", "-r", c.data(nodeB))
	c.must(nodeB, "start")
	c.awaitAnswer(nodeB, "table t", "1")
	c.awaitMembers(nodeA, nodeB)
}
