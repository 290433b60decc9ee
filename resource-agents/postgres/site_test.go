package postgres

import (
	"context"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// The whole application stands at the site of the primary. After a power cut there its server is back within a minute, so the other site waits.
func TestRank_TheOtherSiteWaits(t *testing.T) {
	const properties = `<nvpair name="replication-holdfast-test" value="4 n2 north 7 2 n1,n2 none"/>`
	p := &pair{t: t, own: t.TempDir() + "/a", params: map[string]string{"site_wait": "60s"}}
	known := notes{"properties": properties, "n2 replication-holdfast-test": "primary 0 7 50 - north 0"}
	for _, c := range []struct {
		name, old string
		ago       time.Duration // since the primary was missed
		want      string
	}{
		{"the primary works", "primary 0 7 50 - north 0", 0, "-500000"},
		{"it is lost", "", 0, "-500000"},
		{"for less than site_wait", "", 50 * time.Second, "-500000"},
		{"for longer", "", 70 * time.Second, "480"},
		{"it is back", "primary 0 7 50 - north 0", 0, "-500000"},
		{"it is lost again", "", 0, "-500000"},
		{"it was stopped on purpose", "stopped 0 0 0 - - 0", 0, "480"},
	} {
		known["n2 replication-holdfast-test"] = c.old
		p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
			x.stack = known
			if c.ago != 0 {
				if err := os.WriteFile(x.scores().lostFile(), []byte(strconv.FormatInt(int64(monotonic()-c.ago), 10)),
					0o600); err != nil {
					return err
				}
			}
			conf, err := x.peers().configured(ctx)
			if err != nil {
				return err
			}
			all, err := x.peers().members(ctx)
			if err != nil {
				return err
			}
			return x.scores().rank(ctx, conf, arbitration.Member{Node: "n1", Site: "south", Priority: 2, Term: 7,
				Position: 50}, all)
		})
		if got := known["n1 master-holdfast-test"]; got != c.want {
			t.Errorf("%s: the score is %q, want %q", c.name, got, c.want)
		}
	}
}

func TestMonitor_AppliesSitesWithoutARestart(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	c.sites = map[string]string{nodeA: "north", nodeB: "south"}
	c.params["sites"], c.params["site_wait"] = "north south", "1h"
	c.await("the other site waits", func() bool { return c.record().Site == "north" && c.score(nodeB) <= 0 })
	c.sites[nodeB] = "north"
	c.await("the replica is a candidate", func() bool { return c.score(nodeB) > 0 })
}
