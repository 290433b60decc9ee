package crmd

import (
	"strings"
	"testing"
)

func TestClock_BeforeTheCertificateIsNamedOnBothNodes(t *testing.T) {
	c, date := aged(t, 2)
	date.set(-20 * year)
	c.node("n2").start()
	c.clock = nil
	c.node("n1").start()
	c.views("n1", "n2")
	for _, n := range c.nodes {
		c.until(n.name+" blames the clock of n2", func() bool {
			problems := n.status().ClockProblems
			return len(problems) == 1 && strings.HasPrefix(problems["n2"], "the clock of n2 ")
		})
	}
	date.set(0)
	for _, n := range c.nodes {
		c.until(n.name+" blames no clock", func() bool { return len(n.status().ClockProblems) == 0 })
	}
}
