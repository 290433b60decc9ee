package crmd

import (
	"strings"
	"testing"
)

func TestClock_AfterTheCertificatesIsNamedOnBothNodes(t *testing.T) {
	c, date := aged(t, 2)
	date.set(10 * year)
	c.node("n2").start()
	c.clock = nil
	c.node("n1").start()
	c.views("n1", "n2")
	for _, n := range c.nodes {
		c.until(n.name+" blames the clock of n2", func() bool {
			problems := n.status().ClockProblems
			return len(problems) == 1 && strings.Contains(problems["n1"]+problems["n2"], "the clock of n2")
		})
	}
	date.set(0)
	for _, n := range c.nodes {
		c.until(n.name+" blames no clock", func() bool { return len(n.status().ClockProblems) == 0 })
	}
}

func TestClock_BeforeTheCertificatesKeepsNoNodeOut(t *testing.T) {
	c, date := aged(t, 2)
	date.set(-20 * year)
	c.up()
	if err := c.node("n2").put("\n# replicated\n"); err != nil {
		t.Fatal(err)
	}
	for _, n := range c.nodes {
		c.until(n.name+" has the change", func() bool { return strings.Contains(n.d.file.load().Text, "replicated") })
	}
}
