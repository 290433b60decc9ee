package postgres

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

func (x postgreSQL) receivers(ctx context.Context) (own uint64, list []receiver, err error) {
	out, err := x.sql(ctx, "select pg_current_wal_flush_lsn()", `select replace(application_name, '|', ' '), state, flush_lsn,
 replay_lsn, sync_state, pid, (select slot_name from pg_replication_slots where active_pid = pid limit 1), client_addr,
 extract(epoch from now() - backend_start)::int from pg_stat_replication order by 1`)
	if err != nil {
		return 0, nil, err
	}
	own, list = parseReceivers(out)
	return own, list, x.peers().expandStandbyNames(ctx, list)
}

// terminateSenders ends the WAL senders of nodes whose server is about to start. After a power loss, such a sender
// stays until wal_sender_timeout. It would hold the slot, and pass for a replica that can confirm commits.
func (x postgreSQL) terminateSenders(ctx context.Context, nodes []string) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	for _, node := range nodes {
		if _, err := x.sql(ctx, formatTerminateSender(node)); err != nil {
			x.call.Logf("cannot terminate the old WAL sender of %s: %v", node, err)
		}
	}
}

// formatTerminateSender returns the statement that frees a node's slot. It repeats the signal, because a sender with a
// full socket blocks on its error message.
func formatTerminateSender(node string) string {
	return `with recursive attempts(pid, n) as (
 select active_pid, 0 from pg_replication_slots where active and slot_name = ` + quote(slot(node)) + `
 union all select pid, n + 1 from attempts
 where case when n < 100 and pg_terminate_backend(pid) then pg_sleep(0.02) is not null end
 ) select count(*) from attempts`
}

// heeded reports whether commits wait since the rule was changed. Where there was none, they do so only when the checkpointer has seen the new one, and
// it does not look while it waits for disks.
func (x postgreSQL) heeded(ctx context.Context) (bool, error) {
	out, err := x.sql(ctx, "select pid from pg_stat_activity where backend_type = 'checkpointer' and wait_event in ('CheckpointerMain', 'CheckpointWriteDelay')")
	if err != nil || out == "" {
		return false, err
	}
	raw, _ := os.ReadFile("/proc/" + out + "/status")
	_, pending, known := strings.Cut(string(raw), "ShdPnd:")
	pending, _, _ = strings.Cut(strings.TrimSpace(pending), "\n")
	signals, err := strconv.ParseUint(pending, 16, 64)
	return known && signals&(1<<(syscall.SIGHUP-1)) == 0, err
}

// crowded is how full a disk may be without a disk_limit, in percent, before it keeps nothing more for replicas that are gone.
const crowded = 90

func (x diskWatch) isCrowded() bool { return x.full() >= cmp.Or(x.call.Int("disk_limit"), crowded) }

// prune gives up what is kept for nodes that the cluster does not have any more. Where the disk is nearly full, the same goes for a node that is
// gone: it is copied anew when it is back, while a server with a full disk ends.
func (x postgreSQL) prune(ctx context.Context, here []string) error {
	section, err := x.stack.query(ctx, "/cib/configuration/nodes")
	if err != nil {
		return fmt.Errorf("cannot get the cluster's nodes: %w", err)
	}
	nodes, err := cibxml.Parse(section)
	if err != nil {
		return fmt.Errorf("cannot get the cluster's nodes: %w", err)
	}
	names := func(nodes []string) string {
		list := make([]string, len(nodes))
		for i, node := range nodes {
			list[i] = quote(slot(node))
		}
		return "all(array[" + strings.Join(list, ",") + "]::text[])"
	}
	var known []string
	for node := range nodes.Tags("node") {
		known = append(known, node.Get("uname"))
	}
	if !slices.Contains(known, x.node) {
		return nil // this is not the whole list
	}
	known = append(known, here...)
	out, err := x.sql(ctx, fmt.Sprintf(`select slot_name, pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name like 'holdfast\_%%' and not active
 and (slot_name <> %s or %t and slot_name <> %s and pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn) > pg_size_bytes(current_setting('max_wal_size')))`,
		names(known), x.diskWatch().isCrowded(), names(here)))
	if err != nil || out == "" {
		return err
	}
	x.call.Logf("dropped the replication slots of absent nodes: %s",
		strings.Join(strings.Fields(strings.ReplaceAll(out, "|", " ")), " "))
	_, err = x.sql(ctx, "checkpoint") // which deletes it
	return err
}

// admit has a replication slot for every other member that is there, so that what a replica lacks is kept until it has it. A node that
// is gone keeps its slot. How much that may hold back is for max_slot_wal_keep_size to say, and for prune. A slot that has lost its log is of no use any more.
func (x postgreSQL) admit(ctx context.Context, others []string) error {
	if len(others) == 0 {
		return nil
	}
	var names []string
	for _, node := range others {
		names = append(names, quote(slot(node)))
	}
	slices.Sort(names)
	names = slices.Compact(names)
	_, err := x.sql(ctx, `select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name like 'holdfast\_%' and wal_status = 'lost' and not active`,
		"select pg_create_physical_replication_slot(n, true) from unnest(array["+strings.Join(names, ",")+
			"]) n where not exists (select from pg_replication_slots where slot_name = n)")
	if err != nil {
		return fmt.Errorf("cannot create replication slots: %w", err)
	}
	return nil
}
