package postgres

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// A snapshot of a whole machine takes the node's watermark back too. That is harmless while another server has taken
// over. So a primary that stops without a successor stores the members' positions in the cluster's configuration.

// shutdownMarks are the WAL positions that the members had flushed when the primary of a generation stopped.
type shutdownMarks struct {
	Generation int               `json:"generation"`
	Timeline   uint64            `json:"timeline"`
	Positions  map[string]uint64 `json:"positions"` // by node
}

// noShutdownMarks is the value of the property that binds no member.
const noShutdownMarks = "{}"

// shutdownMarksTimeout bounds the delay of a demotion, for example in a partition without quorum.
const shutdownMarksTimeout = 2 * time.Second

// collectShutdownMarks queries a primary that is about to stop. It returns no positions if another server takes over.
func (x watermarks) collectShutdownMarks(ctx context.Context) (marks shutdownMarks) {
	next := strings.Fields(x.call.Meta("notify_promote_uname"))
	if len(next) > 0 && !slices.Contains(next, x.node) || x.engine.standby() || x.diskWatch().unanswered() != 0 {
		return marks
	}
	ctx, cancel := context.WithTimeout(ctx, shutdownMarksTimeout)
	defer cancel()
	own, replicas, err := x.engine.receivers(ctx)
	if err != nil {
		x.call.Logf("cannot read the WAL positions before the shutdown: %v", err)
		return marks
	}
	marks.Timeline, marks.Positions = x.locate(own).Timeline, map[string]uint64{}
	for _, r := range replicas {
		if r.streaming && !x.quorum().isImpostor(r, r.node) {
			marks.Positions[r.node] = r.flushed
		}
	}
	marks.Positions[x.node] = own
	return marks
}

// storeShutdownMarks only logs a failure: the nodes still have their own watermarks.
func (x watermarks) storeShutdownMarks(ctx context.Context, marks shutdownMarks) {
	if len(marks.Positions) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, shutdownMarksTimeout)
	defer cancel()
	c, err := x.peers().configured(ctx)
	if err == nil && c.record.Primary == x.node {
		marks.Generation = c.record.Generation
		text, _ := json.Marshal(marks) // numbers and names cannot fail
		err = x.peers().setShutdownMarks(ctx, c, string(text))
	}
	if err != nil {
		x.call.Logf("cannot store the WAL positions of the shutdown: %v", err)
	}
}

func (x peers) setShutdownMarks(ctx context.Context, c configuration, text string) error {
	return x.property(ctx, arbitration.ShutdownProperty(x.rsc), "", c.shutdownMarks == "", text)
}

// applyShutdownMark raises the watermark of a stopped server to the position that the cluster has for its node.
func (x watermarks) applyShutdownMark(c configuration) error {
	var marks shutdownMarks
	if json.Unmarshal([]byte(c.shutdownMarks), &marks) != nil || marks.Generation != c.record.Generation ||
		marks.Positions[x.node] == 0 || x.dir().empty() {
		return nil
	}
	mark := arbitration.Watermark{Generation: marks.Generation}
	mark.Timeline, mark.Position = marks.Timeline, marks.Positions[x.node]
	if own := x.readWatermark(); own.Unbounded || mark.IsReachedBy(own.Horizon) {
		return nil
	}
	return x.writeWatermark(mark)
}
