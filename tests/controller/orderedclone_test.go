package controller_test

import (
	"testing"
	"time"
)

// Agents such as galera and rabbitmq-cluster rely on ordered=true. A new plan must keep it around an operation in
// flight, whichever instance that belongs to.
func TestOrderedClone_InstancesTakeTurnsAcrossPlans(t *testing.T) {
	for task, c := range map[string]struct{ attribute, before, after string }{
		"start":   {"standby", "on", "off"},
		"stop":    {"standby", "off", "on"},
		"promote": {"master-db", "-1", "10"},
		"demote":  {"master-db", "10", "-1"},
	} {
		for _, first := range hypervisorNames {
			for _, second := range hypervisorNames {
				if first == second {
					continue
				}
				t.Run(task+" "+first+" "+second, func(t *testing.T) {
					s := newServices(t)
					s.clones["db"] = true
					s.attribute(first, c.attribute, c.before)
					s.attribute(second, c.attribute, c.before)
					s.configure(`<resources><clone id="db-clone">` + listDummies("db") +
						formatMeta("db", "ordered=true", "promotable=true", "promoted-max=3") +
						`</clone></resources><constraints/>`)
					s.settle(failOnce(""))
					s.attribute(first, c.attribute, c.after)
					s.attribute(second, c.attribute, c.after)
					for _, node := range []string{first, second} {
						s.pass(3 * time.Second)
						if len(s.running) != 1 || s.running[0].node != node || s.running[0].order.Task != task {
							t.Fatalf("want only the %s on %s in flight, got %v", task, node, s.running)
						}
						s.end(s.running[0])
					}
				})
			}
		}
	}
}
