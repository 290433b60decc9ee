package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// A snapshot of a whole machine rolls the node's watermark back too. So the primary also gives the members' positions
// to the cluster: at each monitor as an attribute that all nodes keep on disk, and as a property when it stops without
// a successor. Only the property is committed by a majority, but writing it at each monitor would cause a transition.

// positionMarks are WAL positions that the members have flushed in a generation.
type positionMarks struct {
	Generation int               `json:"generation"`
	Timeline   uint64            `json:"timeline"`
	Positions  map[string]uint64 `json:"positions"` // by node
	// Record is the newest record that the primary has flushed. Older agents and openGauss mark none.
	Record walRecord `json:"record,omitzero"`
	// Backup identifies the base backup from which the primary's data stems (identifyBackup). Older agents mark none.
	Backup string `json:"backup,omitempty"`
}

// noMarks is the text of marks that bind no member.
const noMarks = "{}"

// marksTimeout bounds the delay of a monitor or a demotion, for example in a partition without quorum.
const marksTimeout = 2 * time.Second

// include raises the positions to those in a text, if that is of the same generation.
func (m *positionMarks) include(text string) {
	var other positionMarks
	if json.Unmarshal([]byte(text), &other) != nil || other.Generation != m.Generation {
		return
	}
	if other.Timeline > m.Timeline || other.Timeline == m.Timeline && other.Record.end > m.Record.end {
		m.Timeline, m.Record, m.Backup = other.Timeline, other.Record, other.Backup
	}
	for node, position := range other.Positions {
		m.Positions[node] = max(m.Positions[node], position)
	}
}

func (m positionMarks) encode() string {
	text, _ := json.Marshal(m) // numbers and names cannot fail
	return string(text)
}

// collectMarks queries the primary. It returns no positions if that fails.
func (x watermarks) collectMarks(ctx context.Context) (marks positionMarks) {
	ctx, cancel := context.WithTimeout(ctx, marksTimeout)
	defer cancel()
	own, replicas, err := x.engine.receivers(ctx)
	if err != nil {
		x.call.Logf("cannot read the members' WAL positions: %v", err)
		return marks
	}
	marks.Timeline, marks.Positions = x.locate(own).Timeline, map[string]uint64{}
	for _, r := range replicas {
		if r.streaming && !x.quorum().isImpostor(r, r.node) {
			marks.Positions[r.node] = r.flushed
		}
	}
	marks.Positions[x.node] = own
	if x.isPostgres() {
		marks.Record = x.wal().listWAL().readRecordBefore(marks.Timeline, own)
		marks.Backup = x.dir().identifyBackup()
	}
	return marks
}

// readMarks adds what the cluster has stored to the marks. That keeps the position of a member that is down.
func (x watermarks) readMarks(ctx context.Context, c configuration, marks *positionMarks) error {
	marks.Generation = c.record.Generation
	marks.include(c.shutdownMarks)
	list, err := x.stack.attributes(ctx, arbitration.PositionsAttribute(x.rsc))
	for _, a := range list {
		marks.include(a.value)
	}
	return err
}

// publishMarks runs in each monitor of the primary. It only logs a failure: the nodes still have their own watermarks.
func (x watermarks) publishMarks(ctx context.Context, c configuration) {
	marks := x.collectMarks(ctx)
	if len(marks.Positions) == 0 {
		return
	}
	err := x.readMarks(ctx, c, &marks)
	if err == nil {
		err = x.stack.persist(ctx, arbitration.PositionsAttribute(x.rsc), marks.encode())
	}
	if err != nil {
		x.call.Logf("cannot publish the members' WAL positions: %v", err)
	}
}

// collectShutdownMarks queries a primary that is about to stop. It returns no positions if another server takes over.
func (x watermarks) collectShutdownMarks(ctx context.Context) positionMarks {
	next := strings.Fields(x.call.Meta("notify_promote_uname"))
	if len(next) > 0 && !slices.Contains(next, x.node) || x.engine.standby() {
		return positionMarks{}
	}
	return x.collectMarks(ctx)
}

// storeShutdownMarks only logs a failure, like publishMarks. Data that fails the old marks must not replace them.
func (x watermarks) storeShutdownMarks(ctx context.Context, marks positionMarks) {
	if len(marks.Positions) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, marksTimeout)
	defer cancel()
	c, err := x.peers().configured(ctx)
	if err == nil {
		err = x.applyMarks(ctx, c)
	}
	if err == nil && c.record.Primary == x.node && x.reachesWatermark(c.record, marks.Positions[x.node]) {
		marks.Generation = c.record.Generation
		err = x.peers().setShutdownMarks(ctx, c, marks.encode())
	}
	if err != nil {
		x.call.Logf("cannot store the WAL positions of the shutdown: %v", err)
	}
}

func (x peers) setShutdownMarks(ctx context.Context, c configuration, text string) error {
	return x.property(ctx, arbitration.ShutdownProperty(x.rsc), "", c.shutdownMarks == "", text)
}

// clearMarks precedes a new record, whose generations are counted from 1 again.
func (x peers) clearMarks(ctx context.Context, c configuration) error {
	err := x.stack.persist(ctx, arbitration.PositionsAttribute(x.rsc), "")
	if c.shutdownMarks != "" {
		err = errors.Join(err, x.setShutdownMarks(ctx, c, noMarks))
	}
	return err
}

// applyMarks raises the watermark to the position that the cluster has for this node, and checks the marked record.
func (x watermarks) applyMarks(ctx context.Context, c configuration) error {
	marks := positionMarks{Positions: map[string]uint64{}}
	err := x.readMarks(ctx, c, &marks)
	mark := arbitration.Watermark{Generation: marks.Generation}
	mark.Timeline, mark.Position = marks.Timeline, marks.Positions[x.node]
	return errors.Join(err, x.raiseWatermark(mark), x.checkMarkedRecord(c, marks))
}

// applyReplicaPositions raises the watermark of a restarted primary to what its replicas have received from it.
func (x watermarks) applyReplicaPositions(r arbitration.Record, f facts, all []arbitration.Member) {
	mark := arbitration.Watermark{Generation: r.Generation}
	mark.Timeline, mark.Position = r.Term, r.ReplicatedPosition(all)
	if !x.isPostgres() || r.Primary != x.node || f.primary || mark.Position <= f.position ||
		x.restorer().isRestoring() || x.engine.term(f) != r.Term {
		return
	}
	if err := x.raiseWatermark(mark); err != nil {
		x.call.Logf("%v", err)
	}
}

func (x watermarks) raiseWatermark(mark arbitration.Watermark) error {
	if own := x.readWatermark(); mark.Position == 0 || x.dir().empty() || own.Unbounded ||
		mark.IsReachedBy(own.Horizon) {
		return nil
	}
	return x.writeWatermark(mark)
}
