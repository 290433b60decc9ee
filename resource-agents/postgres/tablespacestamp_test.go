package postgres

import (
	"fmt"
	"testing"
)

// A tablespace for temporary files is often on a disk that a reboot wipes. A boot script creates its directory again.
func TestWipedTablespace_IsAcceptedIfItWasEmpty(t *testing.T) {
	const createTable = "create table s tablespace space as select 1"
	for _, test := range []struct {
		name       string
		statements []string // after the last monitor
		isClean    bool
		isAccepted bool
	}{
		{"clean stop", nil, true, true},
		{"table at a clean stop", []string{createTable}, true, false},
		{"table since the checkpoint", []string{createTable}, false, true},
		{"table before an unseen checkpoint", []string{createTable, "checkpoint"}, false, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newCluster(t, "restore_command=''\n", nodeA)
			space := c.dir(nodeA) + "/space"
			c.run("mkdir", space)
			c.ask(nodeA, "create tablespace space location '"+space+"'")
			c.run("sh", "-ec", `cd "$0"/PG_*; mkdir pgsql_tmp 5; touch pgsql_tmp/pgsql_tmp1.0 5/t3_16390`, space)
			c.ask(nodeA, "checkpoint")
			c.must(nodeA, "monitor")
			for _, statement := range test.statements {
				c.ask(nodeA, statement)
			}
			if test.isClean {
				c.must(nodeA, "demote")
				c.must(nodeA, "stop")
			}
			c.powerOff(nodeA)
			c.run("sh", "-ec", `rm -r "$0"/PG_*/*`, space)
			c.online = []string{nodeA}
			if !test.isAccepted {
				wantText(t, "start", fmt.Sprint(c.try(nodeA, "start")), "is older than the checkpoint")
				return
			}
			c.must(nodeA, "start")
			c.powerOff(nodeA) // replay may have filled the tablespace, and no monitor has stamped it
			c.powerOn(nodeA)
			c.promote(nodeA)
			if test.statements != nil {
				c.expect(nodeA, "table s", "1")
			}
		})
	}
}
