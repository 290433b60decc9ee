package postgres

import (
	"strings"
	"testing"
)

// PostgreSQL truncates an application_name. These names differ only after that point, and libpq reads them as 127.0.0.2
// and 127.0.0.3.
func TestLongNodeNames_AreSynchronousAndTakeOver(t *testing.T) {
	prefix := "127." + strings.Repeat("0", longestName) + ".0."
	second, third := prefix+"2", prefix+"3"
	c := newCluster(t, "", nodeA, second, third)
	c.ask(nodeA, "insert into t values (1)")
	c.must(nodeA, "monitor")
	if h := c.health(nodeA); len(h.Senders) != 2 || h.Commits != "" {
		t.Errorf("the primary reports the senders %v, and its commits as %q", h.Senders, h.Commits)
	}
	c.powerOff(nodeA)
	c.promote(third)
	c.awaitMembers(second, third)
	c.expect(third, "select count(*) from t", "1")
	c.expect(third, "select sync_state from pg_stat_replication", "quorum")
}
