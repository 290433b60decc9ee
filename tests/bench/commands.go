package main

import (
	"context"
	"fmt"
	"strings"
)

// calls are a usual call of each drop-in command. $dir has two versions of the CIB.
var calls = []string{
	"attrd_updater -n bench -U 1",
	"cibadmin --query",
	"corosync-cfgtool -s",
	"corosync-cmapctl -g totem.cluster_name",
	"corosync-keygen -k $dir/key",
	"corosync-quorumtool -s",
	"crm_attribute -t crm_config -n stonith-enabled -G",
	"crm_diff -o $dir/old.xml -n $dir/new.xml || [ $? = 1 ]",
	"crm_error 105",
	"crm_failcount -G -r d1",
	"crm_master -r d1 -l reboot -v 1",
	"crm_mon -1",
	"crm_node -n",
	"crm_resource -r g1 --locate",
	"crm_rule -c -r until",
	"crm_shadow --batch --force --create bench",
	"crm_simulate -LS",
	"crm_standby -G",
	"crm_ticket -l",
	"crm_verify -L",
	"crmadmin -D",
	"iso8601 -d 2024-02-29 -D P1Y",
	"stonith_admin --list-registered",
}

// callsInARow is how many calls make one sample.
const callsInARow = 20

// commands measures how long a script waits for each drop-in command, on a node that is not the DC.
func commands(ctx context.Context, b *bench) error {
	s := b.stack
	if err := configure(ctx, s, group(s, "10s")); err != nil {
		return err
	}
	dc, err := settled(ctx, s)
	if err != nil {
		return err
	}
	node := pick(s.nodes(), dc)
	const (
		dir  = "set -e; dir=/run/bench; export CIB_shadow_dir=$dir; "
		rule = `<rsc_location id="rule" rsc="g1"><rule id="until" score="0"><date_expression id="end" operation="lt" end="2200-01-01"/></rule></rsc_location>`
	)
	if _, err := run(ctx, s, node, rule, "bash", "-c", dir+"mkdir -p $dir; cibadmin -Q >$dir/old.xml; cibadmin -C -o constraints -p; cibadmin -Q >$dir/new.xml"); err != nil {
		return err
	}
	if _, err := settled(ctx, s); err != nil {
		return err
	}
	for range b.repeats {
		for _, call := range calls {
			out, err := run(ctx, s, node, "", "bash", "-c",
				fmt.Sprintf("%s began=$EPOCHREALTIME; for ((i = 0; i < %d; i++)); do { %s; } >/dev/null; done; echo $began $EPOCHREALTIME", dir, callsInARow, call))
			if err != nil {
				return err
			}
			var began, ended float64
			if _, err := fmt.Sscan(out, &began, &ended); err != nil {
				return fmt.Errorf("time of %s: %w in %q", call, err, out)
			}
			b.add("command-"+strings.Fields(call)[0], "ms", 1000*(ended-began)/callsInARow)
		}
	}
	return nil
}
