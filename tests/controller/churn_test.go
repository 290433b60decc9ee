package controller_test

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// churn aborts every transition from now on, as an agent does that publishes a replication lag.
func (c *crossing) churn(interval time.Duration) {
	c.churns++
	c.attribute(c.dc, "lag", c.now.String())
	c.delay(interval, func() { c.churn(interval) })
}

func TestChurn_SlowNotificationsDoNotStarveAFailover(t *testing.T) {
	for _, workload := range []string{"database", "served"} {
		runCrossings(t, workload, func(c *crossing) {
			c.xml = strings.ReplaceAll(workloads[workload].xml, "{notify}", "true")
			c.reconfigure()
			c.durations["notify"], c.downtime = 8*time.Second, 5*time.Minute
			c.durations["scheduler"] = time.Duration(c.random.IntN(2)) * 3 * time.Second // every plan is stale
			c.churn(2 * time.Second)
			service := map[string]string{"database": "ip", "served": "app"}[workload]
			node := c.where(service)[0]
			c.inject(c.pick("standby", "isolate"), "", node)
			c.run(4 * time.Minute)
			if on := c.where(service); len(on) != 1 || slices.Contains(on, node) {
				c.t.Fatalf("%s is active on %v", service, on)
			}
			c.checkNothingActive(node)
		})
	}
}
