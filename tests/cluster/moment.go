package cluster

import (
	"slices"
	"strings"
	"time"
)

// moments are parts of the history's lines. What goes wrong right after one of them is what few tests think of.
var moments = []string{
	" joined: ", " dc: ", " fence-done: ", " op-start: ", " shutdown: ", " crm-restarted: ", " starts the log anew",
	" leads the log", " replaces its log", " moves from ", " is acknowledged by ", " leaves", " boots",
}

// trap waits for a moment.
type trap struct {
	moment string
	do     func(n *node)
}

// surprise has something happen to the node that the next such moment is about.
func (c *Cluster) surprise(moment string, do func(n *node)) {
	c.traps = append(c.traps, trap{moment, do})
}

// spring looks for the traps that a line of the history releases.
func (c *Cluster) spring(text string) {
	for i := 0; i < len(c.traps); i++ {
		t := c.traps[i]
		if n := c.about(text); n != nil && strings.Contains(text, t.moment) {
			c.traps = slices.Delete(slices.Clone(c.traps), i, i+1)
			i--
			c.net.At(c.between(0, 3*time.Millisecond), func() { t.do(n) })
		}
	}
}

// about is the node with which a line begins or ends, nil when there is none.
func (c *Cluster) about(text string) *node {
	words := strings.Fields(text)
	for _, word := range []string{words[0], words[len(words)-1]} {
		for _, n := range c.nodes {
			if n.name == strings.TrimSuffix(word, ":") {
				return n
			}
		}
	}
	return nil
}
