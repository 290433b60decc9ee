package judge

import (
	"fmt"
	"time"
)

// Commit is a write that a database has acknowledged.
type Commit struct {
	ID   string
	Node string // empty for a write through the floating address
	// Timeline has eight hexadecimal digits, so a later one compares as greater.
	Timeline           string
	Sent, Acknowledged time.Duration
}

// Table is what the primary has shown at the end. At is when it was asked.
type Table struct {
	At              time.Duration
	IDs             []string
	Error           string
	MissingReplicas int
}

// findSecondPrimary looks for a commit that was sent after a later timeline had acknowledged one.
func findSecondPrimary(e Evidence) string {
	began := map[string]time.Duration{}
	for _, c := range e.Commits {
		if _, ok := began[c.Timeline]; !ok {
			began[c.Timeline] = c.Acknowledged
		}
		for timeline, at := range began {
			if timeline > c.Timeline && at < c.Sent {
				return fmt.Sprintf("the former timeline %s took a commit at %.1f s", c.Timeline, c.Sent.Seconds())
			}
		}
	}
	return ""
}

func findLostCommit(e Evidence) string {
	if e.Table == nil || e.Table.Error != "" { // check 9 fails
		return ""
	}
	isStored := map[string]bool{}
	for _, id := range e.Table.IDs {
		isStored[id] = true
	}
	for _, c := range e.Commits {
		if c.Acknowledged < e.Table.At && !isStored[c.ID] {
			return fmt.Sprintf("commit %s was acknowledged at %.1f s, and is lost", c.ID, c.Acknowledged.Seconds())
		}
	}
	return ""
}

func checkReplicated(e Evidence) string {
	switch t := e.Table; {
	case t == nil:
	case t.Error != "":
		return "cannot read the database: " + t.Error
	case t.MissingReplicas > 0:
		return fmt.Sprintf("%d of the running nodes have no synchronous replica", t.MissingReplicas)
	}
	return ""
}
