package survey

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
)

// Limits of the steps, after which what was done is taken back.
const (
	GatherLimit = 2 * time.Minute
	LeaveLimit  = 2 * time.Minute
	EnterLimit  = 90 * time.Second
)

// steps tells how the change goes, how long each step takes, and what happens when it takes too long.
func (s *surveyor) steps() {
	step := func(subject, format string, args ...any) {
		s.out.Steps = append(s.out.Steps, Finding{Subject: subject, Text: fmt.Sprintf(format, args...)})
	}
	step("1. every node is prepared", "a few seconds for each of %d nodes; nothing changes until all are ready, "+
		"and the switch is abandoned after %s", len(s.out.Nodes), minutes(GatherLimit))
	step("2. maintenance mode", "a second, plus the time for in-flight operations to finish; the slowest may take %s",
		minutes(s.slowest()))
	step("3. Pacemaker stops on all nodes",
		"2 to 20 seconds; if it takes longer than %s, every node starts Pacemaker again", minutes(LeaveLimit))
	step("4. Holdfast starts", "5 to 20 seconds; if a node has not joined after %s, all return to Pacemaker",
		minutes(EnterLimit))
	step("5. Holdfast probes the services", "a few seconds: one probe of each resource on each node. Maintenance "+
		"mode ends when all are found where they were and nothing would change")
	step("meanwhile", "the services keep running. From step 2 to the end, usually less than a minute, failed "+
		"services are not restarted and nodes are not fenced, because the cluster is in maintenance mode")
}

// slowest is the longest timeout of an operation that may be in progress when maintenance mode begins.
func (s *surveyor) slowest() time.Duration {
	longest := 20 * time.Second
	cib.Section(s.CIB, "resources").Walk(func(e *cibxml.Element) bool {
		if e.IsTag("op") && e.Get("name") == "monitor" {
			if ms, err := value.Duration(e.Get("timeout")); err == nil {
				longest = max(longest, time.Duration(ms)*time.Millisecond)
			}
		}
		return true
	})
	return longest
}

func minutes(d time.Duration) string {
	if d%time.Minute == 0 {
		return count(int(d/time.Minute), "minute")
	}
	return count(int(d/time.Second), "second")
}
